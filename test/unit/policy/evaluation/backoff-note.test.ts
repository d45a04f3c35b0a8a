import { expect } from 'chai';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { node } from '../../../support/balancing/cluster-model.ts';
import {
  type Evaluated,
  EXHAUSTED,
  MOVING,
  NOW,
  reported,
} from '../../../support/policies/reported-findings.ts';

const FAILURE = 'The migration of web (100) to pve2 has failed: No space left on device.';
const NO_GUESTS = 'pve2 receives no guests until later.';
const RETRY = 'Once the cause is fixed, run `retry`.';
const PAUSE = '3 migrations in a row have failed, so the policy pauses until 2026-01-04T00:10:00Z.';

const endTime = formatTime(NOW);
const until = NOW + 600_000;
const before = {
  history: [
    {
      vmid: 100,
      name: 'web',
      target: 'pve2',
      outcome: 'Failed',
      message: 'No space left on device',
      endTime,
    },
  ],
  failingTargets: [{ node: 'pve2', failures: 2, since: endTime }],
};
const RESTING = { ...before, cooldowns: [{ vmid: 100, until: formatTime(until), failures: 1 }] };
const PAUSED = { kind: 'MigrationsFailing', failures: 3, until } as const;
const OTHER_IMPASSE = { impasse: { cause: 'Guest 101 has a device.', remedy: 'Remove it.' } };

/** Reports an exhausted plan that lacks only pve2, which is in its backoff. */
const afterFailures = (given: Evaluated = {}) =>
  reported({
    made: EXHAUSTED,
    plan: { impasse: { cause: 'Guests could leave pve1.', remedy: 'Wait.', awaitedTarget: 'pve2' } },
    cluster: { nodes: [node('pve1'), { ...node('pve2'), noGuestsReason: 'receives no guests until later' }] },
    activity: { kind: 'Acting' },
    before,
    ...given,
  });

describe('Ready after failed migrations', () => {
  it('has the failure, the end of the wait and the retry if only a target is in its backoff', () => {
    expect(afterFailures().ready).to.equal(`${FAILURE} ${NO_GUESTS} ${RETRY}`);
  });

  it("has neither a target's deadline nor another remedy while the policy pauses", () => {
    const { ready } = afterFailures({ activity: PAUSED, plan: OTHER_IMPASSE });
    expect(ready).to.equal(`${FAILURE} ${PAUSE} ${RETRY}`);
  });

  it("has no target's deadline beside that of the guests", () => {
    const { ready } = afterFailures({ activity: { kind: 'CoolingDown', until }, before: RESTING });
    expect(ready)
      .to.include(`The first cooldown ends at ${formatTime(until)}. ${RETRY}`)
      .and.not.include(NO_GUESTS);
  });

  describe('if the guest that could help is in its backoff,', () => {
    const impasse = {
      cause: 'Guest 100 waits.',
      remedy: 'That is its backoff.',
      awaitsBackoff: true,
    } as const;
    const guestWait = { plan: { impasse }, before: { ...RESTING, failingTargets: [] } };

    it('has the failure, that wait and the retry', () => {
      expect(afterFailures(guestWait).ready).to.include(
        `${FAILURE} Guest 100 waits. That is its backoff. ${RETRY}`,
      );
    });

    it('leaves out that wait while the policy pauses', () => {
      const { ready } = afterFailures({ ...guestWait, activity: PAUSED });
      expect(ready).to.include(`${FAILURE} ${PAUSE} ${RETRY}`).and.not.include('Guest 100 waits');
    });
  });

  it('still names a full node and an unfinished drain', () => {
    const fullNodes = [{ name: 'pve1', resource: 'memory', usedShare: 0.96, relieveAbove: 0.92 }] as const;
    const unmet = { ...EXHAUSTED.plan.unmet, before: 1, after: 1 };
    const { ready } = afterFailures({ activity: PAUSED, plan: { fullNodes, unmet } });
    expect(ready).to.equal(
      `${FAILURE} ${PAUSE} ${RETRY} pve1 uses 96.0% of its memory (limit: 92.0%, set by relieveAbove.memory). 1 guest must move because of a required rule, and the plan leaves 1 in the wrong place.`,
    );
  });

  it('names the retry if a guest and its only target are both in a backoff', () => {
    expect(afterFailures({ plan: OTHER_IMPASSE, before: RESTING }).ready).to.equal(
      `${FAILURE} ${NO_GUESTS} ${RETRY}`,
    );
  });

  it("names another owner's failure that holds up the plan, but no retry, which would not end that backoff", () => {
    const { ready } = afterFailures({ before: {}, others: before });
    expect(ready).to.include(FAILURE).and.not.include(RETRY);
  });

  it('names the retry if the backoff lasts into the next window', () => {
    const { ready } = afterFailures({ activity: { kind: 'OutsideWindow', opens: until - 1 } });
    expect(ready).to.include(`${FAILURE} No window is open.`).and.include(RETRY);
  });

  for (const [situation, given, opening] of [
    [
      'no guest could go to the unavailable target',
      { plan: OTHER_IMPASSE },
      'Guest 101 has a device. Remove it.',
    ],
    [
      'the backoffs end before the next window',
      { activity: { kind: 'OutsideWindow', opens: until + 1 }, before: RESTING },
      'No window is open',
    ],
    ['the policy is suspended', { activity: { kind: 'Suspended' } }, 'The policy is suspended'],
    [
      'the cluster is unreadable',
      { activity: PAUSED, plan: { result: { kind: 'Undecided', reason: 'No node responds' } } },
      'No node responds',
    ],
  ] as const) {
    it(`opens with its own cause, and names no retry, if ${situation}`, () => {
      expect(afterFailures(given).ready)
        .to.match(new RegExp(`^${opening}`))
        .and.not.include(RETRY);
    });
  }
});

describe('the backoffs that hold up a plan', () => {
  const YOURSELF = 'you can migrate it yourself';
  const GUEST_ONLY = { ...RESTING, failingTargets: [] };
  const IMBALANCED = { result: { kind: 'Imbalanced' }, migrations: [] } as const;
  const unrelievedNodes = [{ name: 'pve1', resource: 'cpu' }] as never;
  const UNRELIEVED = { ...IMBALANCED, unrelievedNodes };
  const avoiding = (vmid: number, target: string) => ({
    plan: { ...OTHER_IMPASSE, avoidedMigration: { vmid, target, untilMs: until } },
    before: { history: before.history },
  });
  const COOLING = { plan: OTHER_IMPASSE, coolingUntil: until, before: GUEST_ONLY };
  const CASES: readonly (readonly [string, Evaluated, readonly string[]])[] = [
    ['the failed guest is the one that could help', COOLING, [FAILURE, RETRY]],
    ['a command waits for the failed guest', { ...COOLING, runner: 'Command' }, [FAILURE, YOURSELF]],
    ['a command waits only for a target', { runner: 'Command' }, [FAILURE, NO_GUESTS, '--retry-nodes']],
    [
      'the guest that could help cools down after a success',
      {
        ...COOLING,
        before: { ...GUEST_ONLY, cooldowns: [{ vmid: 100, until: formatTime(until), failures: 0 }] },
      },
      [],
    ],
    [
      'the guests that could help cool down, and a target accepts no guests',
      { ...COOLING, before },
      [FAILURE, NO_GUESTS, RETRY],
    ],
    ['a guest has failed, but could not help anyway', { plan: OTHER_IMPASSE, before: GUEST_ONLY }, []],
    ['a full node gets no relief', { plan: UNRELIEVED, before: GUEST_ONLY }, [FAILURE, RETRY]],
    ['an empty plan leaves no node full', { plan: IMBALANCED, before: RESTING }, []],
    ['other guests move', { made: MOVING, plan: { unrelievedNodes }, before: GUEST_ONLY }, []],
    [
      'an exhausted plan names another cause for a full node',
      { plan: { ...OTHER_IMPASSE, unrelievedNodes }, before: GUEST_ONLY },
      [],
    ],
    ['an exchange is avoided for the failed guest', avoiding(100, 'pve3'), [FAILURE, RETRY]],
    ['an exchange is avoided for the failed target', avoiding(101, 'pve2'), [FAILURE, RETRY]],
    ["an exchange is avoided for another owner's failure", avoiding(101, 'pve3'), []],
    [
      'the unavailable target is needed, and only a guest with another target has failed',
      { before: { ...RESTING, history: [{ ...before.history[0], target: 'pve3' }] } },
      ['to pve3 has failed', NO_GUESTS, RETRY],
    ],
  ];
  for (const [situation, given, parts] of CASES) {
    it(`${parts.length === 0 ? 'are not named' : 'are named with their way out'} if ${situation}`, () => {
      const { ready = '' } = afterFailures(given);
      const ways = [FAILURE, RETRY, YOURSELF, '--retry-nodes'];
      for (const part of parts) expect(ready).to.include(part);
      for (const way of ways.filter((each) => !parts.includes(each))) expect(ready).to.not.include(way);
    });
  }

  it('do not take the warning about a node that is often powered off into the way out', () => {
    const nodes = [{ ...node('pve1'), noGuestsReason: 'is often off' }];
    expect(afterFailures({ cluster: { nodes } }).status.evaluation?.summary).to.equal(`${FAILURE} ${RETRY}`);
  });
});

describe('the texts for the views, after failed migrations,', () => {
  it('have the failure and the retry in the summary, and not among the warnings', () => {
    const nodes = [{ ...node('pve1'), noGuestsReason: 'is often off' }];
    expect(afterFailures({ activity: PAUSED, cluster: { nodes } }).status.evaluation).to.deep.include({
      summary: `${FAILURE} ${PAUSE} ${RETRY}`,
      warnings: ['pve1 is often off.'],
    });
  });

  it('have the failure and the retry in the remarks on a plan that waits', () => {
    const { evaluation } = reported({ activity: PAUSED, before }).status;
    expect(evaluation?.remarks).to.equal(`${FAILURE} ${PAUSE} ${RETRY}`);
  });
});
