import { expect } from 'chai';
import fc from 'fast-check';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import type { EndedMove } from '../../../../src/migrations/migration-scratch.ts';
import type { GuestMove } from '../../../../src/migrations/record/companions.ts';
import type { GuestRelations } from '../../../../src/migrations/run/run-order.ts';
import {
  guestRelations,
  mayStillBecomePossible,
  migrationReadiness,
  NO_RELATIONS,
  type Readiness,
  type RunState,
  readinessOf,
} from '../../../../src/migrations/run/run-order.ts';
import { cluster, NO_HA, settings } from '../../../support/balancing/cluster-model.ts';
import { planned } from '../../../support/migrations/migration-owner.ts';

const NOW = 1_000_000;

/** Parses a move such as `101 pve1 pve2`. */
function move(text: string): GuestMove {
  const [vmid = '', source = '', target = ''] = text.split(' ');
  return { vmid: Number(vmid), source, target };
}

function ended(text: string, succeeded = true, secondsAgo = 0): EndedMove {
  return { ...move(text), succeeded, endTime: NOW - secondsAgo * 1_000 };
}

function stateOf(traits: Partial<RunState>): RunState {
  return { before: [], inFlight: [], ended: [], relations: NO_RELATIONS, ...traits };
}

const BOUND: GuestRelations = { ...NO_RELATIONS, shareRule: () => true };
const TOGETHER: GuestRelations = { ...BOUND, concurrencyConflict: () => ' of the same Affinity rule' };
const APART: GuestRelations = {
  ...BOUND,
  concurrencyConflict: () => ' of the same AntiAffinity or Spread rule',
};

const step = move('101 pve1 pve2');

const RESULTS: Readonly<Record<Readiness['kind'], string>> = {
  Now: 'may start',
  Waits: 'waits',
  Never: 'is given up',
};

describe('a planned migration', () => {
  const cases: readonly (readonly [string, Partial<RunState>, Readiness['kind'], RegExp?])[] = [
    ['nothing else is planned or running', {}, 'Now'],
    ['an earlier one concerns other nodes', { before: [move('201 pve3 pve4')] }, 'Now'],
    [
      'an earlier one will move a guest off the target',
      { before: [move('201 pve2 pve3')] },
      'Waits',
      /guest 201 has started to leave pve2/,
    ],
    ['a running migration takes a guest off the target', { inFlight: [move('201 pve2 pve3')] }, 'Now'],
    [
      'an earlier one has the same target',
      { before: [move('201 pve3 pve2')] },
      'Waits',
      /guest 201 has started to migrate to pve2/,
    ],
    ['a running migration has the same target', { inFlight: [move('201 pve3 pve2')] }, 'Now'],
    [
      'the plan moves its guest twice, and the first migration has not ended',
      { before: [move('101 pve3 pve1')] },
      'Waits',
      /it has moved to pve1/,
    ],
    [
      'the guest is still migrating to the source',
      { inFlight: [move('101 pve3 pve1')] },
      'Waits',
      /has arrived on pve1/,
    ],
    ['the guest has arrived on the source', { ended: [ended('101 pve3 pve1')] }, 'Now'],
    [
      "the guest's migration to the source failed",
      { ended: [ended('101 pve3 pve1', false)] },
      'Never',
      /to pve1 did not succeed/,
    ],
    [
      'an earlier attempt of the same migration did not start',
      { ended: [ended('101 pve1 pve2', false)] },
      'Now',
    ],
    [
      'an earlier one moves a guest that shares a placement rule with its guest',
      { before: [move('201 pve3 pve4')], relations: TOGETHER },
      'Waits',
      /201 of the same rule/,
    ],
    [
      'a guest of the same Affinity rule is migrating',
      { inFlight: [move('201 pve3 pve4')], relations: TOGETHER },
      'Waits',
      /201 of the same Affinity/,
    ],
    [
      'a migrating guest shares a rule that allows concurrent migrations',
      { inFlight: [move('201 pve3 pve4')], relations: BOUND },
      'Now',
    ],
    [
      'a guest of the same AntiAffinity rule is migrating',
      { inFlight: [move('201 pve3 pve4')], relations: APART },
      'Waits',
      /201 of the same AntiAffinity/,
    ],
  ];
  for (const [when, course, kind, why] of cases) {
    it(`${RESULTS[kind]} if ${when}`, () => {
      const turn = readinessOf(step, stateOf(course));
      expect(turn.kind).to.equal(kind);
      if (why) expect(turn).to.have.property('reason').that.matches(why);
    });
  }
});

describe('a blocked migration', () => {
  const cases: readonly (readonly [string, Partial<RunState>, boolean])[] = [
    ['nothing else is planned or running', {}, false],
    ['the only earlier one is unrelated', { before: [move('201 pve3 pve4')] }, false],
    ['an earlier one will move a guest off its target', { before: [move('201 pve2 pve3')] }, true],
    ['a guest is leaving its target', { inFlight: [move('201 pve2 pve3')] }, true],
    ['a guest left its target 59 s ago', { ended: [ended('201 pve2 pve3', true, 59)] }, true],
    [
      'a guest left its target 60 s ago, which the statistics already show',
      { ended: [ended('201 pve2 pve3', true, 60)] },
      false,
    ],
    [
      'a guest is arriving on its target and may be counted twice',
      { inFlight: [move('201 pve3 pve2')] },
      true,
    ],
    [
      'an earlier one moves a guest that shares a placement rule with its guest',
      { before: [move('201 pve3 pve4')], relations: BOUND },
      true,
    ],
    ['its guest has only just arrived on the source', { ended: [ended('101 pve3 pve1', true, 10)] }, true],
    ['another client is migrating its guest', { inFlight: [move('101 pve1 pve4')] }, false],
  ];
  for (const [when, course, may] of cases) {
    it(`${may ? 'stays in the plan' : 'is given up'} if ${when}`, () => {
      expect(mayStillBecomePossible(step, stateOf(course), NOW)).to.equal(may);
    });
  }
});

describe('a run of a plan', () => {
  const anyLeg = fc.record({
    vmid: fc.integer({ min: 1, max: 5 }),
    source: fc.constantFrom('a', 'b', 'c'),
    target: fc.constantFrom('a', 'b', 'c'),
  });
  const anyBonds = fc.constantFrom(NO_RELATIONS, BOUND, TOGETHER, APART);

  it('always ends, whichever migrations are blocked or fail, and never moves two guests of an affinity or anti-affinity rule at once', () => {
    fc.assert(
      fc.property(
        fc.array(anyLeg, { maxLength: 8 }),
        anyBonds,
        fc.infiniteStream(fc.constantFrom('Clear', 'Prevented', 'Fails')),
        fc.integer({ min: 1, max: 3 }),
        (plan, relations, luck, limit) => {
          let remaining = [...plan];
          let inFlight: readonly GuestMove[] = [];
          const done: EndedMove[] = [];
          let time = NOW;
          // In each round a migration ends or a minute passes, which is the longest wait for statistics.
          for (let round = 0; round < 4 * plan.length + 4; round += 1) {
            for (const each of [...remaining]) {
              const before = remaining.slice(0, remaining.indexOf(each));
              const course = { before, inFlight, ended: done, relations };
              const turn = readinessOf(each, course);
              if (turn.kind === 'Waits' || (turn.kind === 'Now' && inFlight.length >= limit)) continue;
              const fate = luck.next().value;
              if (turn.kind === 'Now' && fate === 'Prevented' && mayStillBecomePossible(each, course, time))
                continue;
              if (turn.kind === 'Now' && fate !== 'Prevented') {
                if (relations === APART || relations === TOGETHER)
                  expect(inFlight.filter(({ vmid }) => vmid !== each.vmid)).to.deep.equal([]);
                inFlight = [...inFlight, each];
              }
              remaining = remaining.filter((other) => other !== each);
            }
            if (remaining.length === 0) return;
            time += 60_000;
            const [first, ...rest] = inFlight;
            inFlight = rest;
            if (first)
              done.push({ ...first, succeeded: luck.next().value !== 'Fails', endTime: time - 60_000 });
          }
          expect(remaining).to.deep.equal([]);
        },
      ),
      { numRuns: 500 },
    );
  });
});

describe('the readiness of guests that HA moves together', () => {
  for (const [situation, state, kind] of [
    ['another guest is on its way to their node', { inFlight: [move('103 pve3 pve1')] }, 'Now'],
    ['a companion is on its way to their node', { inFlight: [move('102 pve3 pve1')] }, 'Waits'],
    ['a companion has failed to reach their node', { ended: [ended('102 pve3 pve1', false)] }, 'Never'],
  ] as const) {
    it(`is ${kind} if ${situation}`, () => {
      expect(migrationReadiness(planned('101 pve1 pve2 102'), stateOf(state)).kind).to.equal(kind);
    });
  }
});

describe('two guests in HA rules', () => {
  const rule = { kind: 'ResourceAffinity', name: 'rule', vmids: [101, 102], affinity: 'Positive' } as const;
  const relationsOf = (rules: typeof NO_HA.rules) =>
    guestRelations(indexCluster(cluster({ ha: { ...NO_HA, rules } }), settings()));

  it('share no rule if they only prefer the same nodes', () => {
    const relations = relationsOf([{ ...rule, kind: 'NodeAffinity', nodes: [], strict: false }]);
    expect(relations.shareRule(101, 102)).to.equal(false);
  });

  it('may not migrate at once if any of their rules keeps them apart', () => {
    const relations = relationsOf([rule, { ...rule, affinity: 'Negative' }]);
    expect(relations.concurrencyConflict(101, 102)).to.include('AntiAffinity');
  });
});
