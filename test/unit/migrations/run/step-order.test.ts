import { expect } from 'chai';
import fc from 'fast-check';
import type { EndedMove } from '../../../../src/migrations/migration-memory.ts';
import type { GuestMove } from '../../../../src/migrations/record/companions.ts';
import type { GuestRelations } from '../../../../src/migrations/run/step-order.ts';
import {
  mayStillBecomePossible,
  NO_RELATIONS,
  type Readiness,
  type RunState,
  readinessOf,
} from '../../../../src/migrations/run/step-order.ts';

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

describe('the turn of a migration', () => {
  const cases: readonly (readonly [string, Partial<RunState>, Readiness['kind'], RegExp?])[] = [
    ['with nothing else to do', {}, 'Now'],
    ['beside one before it between other nodes', { before: [move('201 pve3 pve4')] }, 'Now'],
    ['behind one that makes room for it: the room shows', { before: [move('201 pve2 pve3')] }, 'Now'],
    [
      'behind one that takes room of its target',
      { before: [move('201 pve3 pve2')] },
      'Waits',
      /guest 201 comes to pve2/,
    ],
    ['while one takes room of its target', { inFlight: [move('201 pve3 pve2')] }, 'Now'],
    [
      'behind the first half of the way of its guest',
      { before: [move('101 pve3 pve1')] },
      'Waits',
      /goes to pve1 first/,
    ],
    ['during the first half of it', { inFlight: [move('101 pve3 pve1')] }, 'Waits', /on its way to pve1/],
    ['after it', { ended: [ended('101 pve3 pve1')] }, 'Now'],
    [
      'after a first half that failed',
      { ended: [ended('101 pve3 pve1', false)] },
      'Never',
      /to pve1 did not succeed/,
    ],
    ['after it was tried itself, and not begun', { ended: [ended('101 pve1 pve2', false)] }, 'Now'],
    [
      'behind a guest of one of its rules',
      { before: [move('201 pve3 pve4')], relations: TOGETHER },
      'Waits',
      /201 of the same rule/,
    ],
    [
      'while a guest moves that it is to be with',
      { inFlight: [move('201 pve3 pve4')], relations: TOGETHER },
      'Waits',
      /201 of the same Affinity/,
    ],
    [
      'while a guest of another of its rules moves',
      { inFlight: [move('201 pve3 pve4')], relations: BOUND },
      'Now',
    ],
    [
      'while a guest moves that it must not be with',
      { inFlight: [move('201 pve3 pve4')], relations: APART },
      'Waits',
      /201 of the same AntiAffinity/,
    ],
  ];
  for (const [when, course, kind, why] of cases) {
    it(`comes ${when}: ${kind}`, () => {
      const turn = readinessOf(step, stateOf(course));
      expect(turn.kind).to.equal(kind);
      if (why) expect(turn).to.have.property('reason').that.matches(why);
    });
  }
});

describe('an obstacle to a migration', () => {
  const cases: readonly (readonly [string, Partial<RunState>, boolean])[] = [
    ['when nothing else happens', {}, false],
    ['behind one that has nothing to do with it', { before: [move('201 pve3 pve4')] }, false],
    ['behind one that leaves its target', { before: [move('201 pve2 pve3')] }, true],
    ['while one leaves its target', { inFlight: [move('201 pve2 pve3')] }, true],
    ['just after one has left its target', { ended: [ended('201 pve2 pve3', true, 59)] }, true],
    ['once the figures show that it has', { ended: [ended('201 pve2 pve3', true, 60)] }, false],
    ['while one arrives that is counted twice', { inFlight: [move('201 pve3 pve2')] }, true],
    ['behind a guest of one of its rules', { before: [move('201 pve3 pve4')], relations: BOUND }, true],
    ['just after the first half of its way', { ended: [ended('101 pve3 pve1', true, 10)] }, true],
    ['while somebody else migrates its guest', { inFlight: [move('101 pve1 pve4')] }, false],
  ];
  for (const [when, course, may] of cases) {
    it(`${may ? 'may pass' : 'stays'} ${when}`, () => {
      expect(mayStillBecomePossible(step, stateOf(course), NOW)).to.equal(may);
    });
  }
});

describe('a run', () => {
  const anyLeg = fc.record({
    vmid: fc.integer({ min: 1, max: 5 }),
    source: fc.constantFrom('a', 'b', 'c'),
    target: fc.constantFrom('a', 'b', 'c'),
  });
  const anyBonds = fc.constantFrom(NO_RELATIONS, BOUND, TOGETHER, APART);

  it('comes to its end, whatever is prevented, and never moves two at a time that are to be apart, or are brought together', () => {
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
