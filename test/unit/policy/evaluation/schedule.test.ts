import { expect } from 'chai';
import type { BalancePolicyStatus, PlanStatus } from '../../../../src/api/generated/balance-policy.ts';
import { APPROVE, REQUESTED_AT } from '../../../../src/api/resource.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import type { LivePlan } from '../../../../src/migrations/plan/plan-migrations.ts';
import {
  endOfWait,
  evaluationDelayMs,
  nextEvaluationAt,
  nextReliefAttempt,
  scheduleEvaluation,
} from '../../../../src/policy/evaluation/schedule.ts';
import { handledRequests } from '../../../../src/policy/policy.ts';
import { specDuration } from '../../../../src/policy/settings.ts';
import { policyOf } from '../../../../src/resources/stored-policy.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

const NOW = Date.UTC(2026, 0, 1);

const PLAN = {
  id: '2-31fe5a8bf287',
  time: '2026-01-01T00:00:00Z',
  strategy: 'Cslb' as const,
  migrationCount: 0,
  migrations: [],
} satisfies PlanStatus;

function policy(status?: BalancePolicyStatus, annotations: Readonly<Record<string, string>> = {}) {
  const metadata = {
    name: 'lab',
    namespace: 'lab',
    uid: 'lab',
    resourceVersion: '1',
    generation: 2,
    annotations,
  };
  const spec = policySpec({ interval: '5m' });
  return policyOf({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata,
    spec,
    ...(status && { status }),
  });
}

describe('evaluationDelayMs', () => {
  const waiting: BalancePolicyStatus = { observedGeneration: 2, nextEvaluationTime: '2026-01-01T00:03:00Z' };
  const cases: readonly (readonly [string, ReturnType<typeof policy>, number])[] = [
    ['a policy that was never evaluated', policy(), 0],
    ['one whose last cycle failed', policy({ observedGeneration: 2 }), 0],
    ['one whose time has not come', policy(waiting), 180_000],
    ['one whose time has come', policy({ ...waiting, nextEvaluationTime: '2025-12-31T23:00:00Z' }), 0],
    ['one whose spec changed', policy({ ...waiting, observedGeneration: 1 }), 0],
    ['one that a person asked for', policy(waiting, { [REQUESTED_AT]: 'now' }), 0],
    [
      'one that did what a person asked for',
      policy({ ...waiting, lastHandledReconcileAt: 'now' }, { [REQUESTED_AT]: 'now' }),
      180_000,
    ],
    [
      'one that is asked again',
      policy({ ...waiting, lastHandledReconcileAt: 'now' }, { [REQUESTED_AT]: 'again' }),
      0,
    ],
    [
      'one whose status says far too late',
      policy({ ...waiting, nextEvaluationTime: '2099-01-01T00:00:00Z' }),
      0,
    ],
    [
      'one that waits as long as it ever does',
      policy({ ...waiting, nextEvaluationTime: '2026-01-01T00:05:31Z' }),
      331_000,
    ],
    ['one whose plan was approved', policy({ ...waiting, plan: PLAN }, { [APPROVE]: PLAN.id }), 0],
    [
      'one whose approved plan was run',
      policy({ ...waiting, plan: PLAN, lastHandledApproval: PLAN.id }, { [APPROVE]: PLAN.id }),
      180_000,
    ],
    ['one whose status makes no sense', policy({ ...waiting, nextEvaluationTime: 'soon' }), 0],
  ];
  for (const [name, each, expected] of cases) {
    it(`for ${name} is ${expected} ms`, () => {
      expect(Math.round(evaluationDelayMs(each, { knownApproval: undefined }, NOW))).to.equal(expected);
    });
  }
});

describe('nextEvaluationAt', () => {
  it('is an interval later, give or take a tenth', () => {
    expect(nextEvaluationAt(policy(), NOW, () => 0.5)).to.equal(NOW + 300_000);
    expect(nextEvaluationAt(policy(), NOW, () => 0)).to.equal(NOW + 270_000);
    expect(nextEvaluationAt(policy(), NOW, () => 0.999_999)).to.be.closeTo(NOW + 330_000, 1);
  });
});

describe('what a user asks for', () => {
  it('is no longer than the status can hold', () => {
    const request = handledRequests(
      policy(undefined, { [REQUESTED_AT]: 'x'.repeat(1_000) }),
    ).lastHandledReconcileAt;
    expect(request).to.have.lengthOf(256);
    expect(handledRequests(policy()).lastHandledReconcileAt).to.equal(undefined);
  });

  it('is found again in a status, whatever it is', () => {
    for (const request of [
      '',
      ' ',
      '\u0000',
      `${'x'.repeat(254)}🦑🦑`,
      `${'x'.repeat(255)}🦑🦑`,
      '🦑'.repeat(500),
    ]) {
      const asked = policy(undefined, { [REQUESTED_AT]: request });
      // The API server replaces lone surrogates when it stores the value.
      const stored = handledRequests(asked).lastHandledReconcileAt?.toWellFormed();
      expect(handledRequests(asked).lastHandledReconcileAt).to.equal(stored);
    }
  });
});

describe('specDuration', () => {
  it('names the field that is wrong', () => {
    expect(specDuration('1h30m', 'spec.interval')).to.equal(5_400_000);
    expect(() => specDuration('1d', 'spec.interval')).to.throw(OperatorError, "`spec.interval` is '1d'");
  });
});

describe("the end of a policy's wait", () => {
  it('is the time that the wait names', () => {
    expect(endOfWait({ kind: 'CoolingDown', until: NOW + 1_000 }, NOW)).to.equal(NOW + 1_000);
  });

  for (const [waitedMinutes, delayMs] of [
    [44, 60_000],
    [46, 300_000],
  ] as const)
    it(`is checked in ${delayMs} ms after ${waitedMinutes} minutes of a Bulk Shutdown`, () => {
      const activity = { kind: 'BulkShutdown', task: { action: 'Bulk Shutdown', node: 'pve1' } } as const;
      expect(endOfWait(activity, NOW, NOW - waitedMinutes * 60_000)).to.equal(NOW + delayMs);
    });

  it("brings no evaluation forward if it has passed on the operator's clock, but not on Proxmox's", () => {
    expect(endOfWait({ kind: 'Watching', until: NOW - 1_000 }, NOW)).to.equal(Number.POSITIVE_INFINITY);
  });
});

describe("the next evaluation of a policy that waits for somebody else's task", () => {
  /** Evaluates at the given minutes, and returns how many minutes after the last evaluation the next is due. */
  function minutesAfter(activities: Readonly<Record<number, string>>): number | undefined {
    const hourly = { ...policy(), spec: policySpec({ interval: '1h' }) };
    const context = { record: { policy: hourly }, scratch: {}, random: () => 0.5 };
    const live = { settings: {}, plan: { result: { kind: 'Imbalanced' } } };
    const delays = Object.entries(activities).map(([minute, kind]) => {
      const now = NOW + Number(minute) * 60_000;
      const found = { proposal: {}, livePlan: live, inventory: {}, activity: { kind } };
      const inputs = [context, found, now] as unknown as Parameters<typeof scheduleEvaluation>;
      return (Date.parse(scheduleEvaluation(...inputs)({}).nextEvaluationTime ?? '') - now) / 60_000;
    });
    return delays.at(-1);
  }

  it('is due in five minutes once the wait has lasted for over 45 minutes', () => {
    expect(minutesAfter({ 0: 'BulkShutdown', 44: 'BulkShutdown', 46: 'BulkShutdown' })).to.equal(5);
  });

  it('is due in a minute if an earlier wait has ended in between', () => {
    expect(minutesAfter({ 0: 'BulkShutdown', 10: 'Acting', 60: 'ForeignMigrations' })).to.equal(1);
  });
});

describe('the next evaluation of a policy with an unfinished exchange', () => {
  for (const [activity, delayMs] of [
    ['Settling', 0],
    ['Idle', 60_000],
  ] as const) {
    it(`is due in ${delayMs} ms while the activity is ${activity}`, () => {
      const status = {
        activity,
        halfwayGuests: [],
        observedGeneration: 2,
        nextEvaluationTime: '2026-01-01T00:01:00Z',
      };
      expect(evaluationDelayMs(policy(status), { knownApproval: undefined }, NOW)).to.equal(delayMs);
    });
  }
});

describe('the next attempt to relieve a node that an exchange has overfilled', () => {
  const HALFWAY = { halfwayGuests: [{ vmid: 101, node: 'pve1' }] };
  const RELIEF = { migrations: [{ vmid: 101 }] };
  const SETTLING = { skipped: [{ vmid: 101, block: 'Settling' }] };

  for (const [when, situation, settings, plan, kind, delayMs] of [
    ['never', 'no exchange is unfinished', {}, {}, 'Acting', Number.POSITIVE_INFINITY],
    [
      'in ten seconds',
      "the statistics do not show the guest's arrival yet",
      HALFWAY,
      SETTLING,
      'Acting',
      10_000,
    ],
    ['in a minute', 'a dry run finds no relief', HALFWAY, {}, 'DryRun', 60_000],
    [
      'in a minute',
      'the relief starts now, because it may not get that far',
      HALFWAY,
      RELIEF,
      'Acting',
      60_000,
    ],
    ['never', 'a dry run shows the relief', HALFWAY, RELIEF, 'DryRun', Number.POSITIVE_INFINITY],
  ] as const) {
    it(`comes ${when} if ${situation}`, () => {
      const found = { migrations: [], skipped: [], fullNodes: [{ name: 'pve1' }], ...plan };
      const live = { settings, plan: found } as unknown as LivePlan;

      expect(nextReliefAttempt(live, { kind }, NOW)).to.equal(NOW + delayMs);
    });
  }
});
