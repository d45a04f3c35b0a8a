import { expect } from 'chai';
import { basisOf } from '../../../../src/balancing/review/preflight-settings.ts';
import { storedMigrationsOf } from '../../../../src/policy/evaluation/approval.ts';
import { continueBalancing } from '../../../../src/policy/evaluation/continuation.ts';
import type { EvaluationContext } from '../../../../src/policy/evaluation/evaluation-context.ts';
import {
  describeWindowRelief,
  readCpuShortages,
  startCondition,
  whyWindowWasMissed,
} from '../../../../src/policy/evaluation/kept-relief.ts';
import { replayPlan } from '../../../../src/policy/evaluation/replay-plan.ts';
import type { Findings } from '../../../../src/policy/evaluation/verdict.ts';
import {
  describeDip,
  describeHiddenRelief,
  isSamePlan,
  presentBasis,
  withBasis,
  withPredictionsFor,
  withStoredMigrations,
  withUnavailableNames,
} from '../../../../src/policy/evaluation/waiting-plan.ts';
import type { Policy } from '../../../../src/policy/policy.ts';
import { planStatusFields } from '../../../../src/policy/status/plan-status.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { ballast, steadyNodes } from '../../../support/balancing/steady-nodes.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import {
  livePlan,
  PLAN_TIME,
  storedPlan,
  vmsOn,
  withGuest,
} from '../../../support/policies/waiting-plans.ts';

const HOUR_MS = 3_600_000;
const OTHERS = [...vmsOn(2, 8, 1), ...vmsOn(3, 8, 1)];
const UNEVEN = livePlan(steadyNodes([...vmsOn(1, 8, 10), ...OTHERS]));
const OVERLOADED = livePlan(steadyNodes([...vmsOn(1, 8, 10, 4), ...OTHERS]));
const EVEN = livePlan(steadyNodes([...vmsOn(1, 8, 1), ...OTHERS]));
const RELIEF = { node: 'pve1', resource: 'cpu', isAboveLimit: true };

describe('a stored plan', () => {
  const stored = storedPlan(UNEVEN);

  for (const change of [{ vmid: 999 }, { source: 'pve9' }, { target: 'pve9' }]) {
    it(`differs from a plan with another ${Object.keys(change)}`, () => {
      expect(isSamePlan(storedMigrationsOf(stored), stored)).to.equal(true);
      const changed = storedMigrationsOf(stored).map((migration) => ({ ...migration, ...change }));
      expect(isSamePlan(changed, stored)).to.equal(false);
    });
  }

  it('has no basis without migrations', () => {
    const { basis: _, ...empty } = { ...stored, migrations: [], migrationCount: 0 };
    expect(withBasis(empty, basisOf(UNEVEN))).to.deep.equal(empty);
  });
});

describe('the basis of a stored plan', () => {
  const shortFor = (node: string, lastedMs: number) => new Map([[node, { lastedMs, saturatedMs: 0 }]]);
  const busyVmids = [100, 101, 102, 103, 104, 105, 106, 107];

  it('keeps the busy guests of a relieved node while it is quiet, and renews them while it is short', () => {
    const stored = storedPlan(OVERLOADED);
    expect(presentBasis(stored, EVEN, new Map()).relieves).to.deep.equal([{ ...RELIEF, busyVmids }]);
    const fewer = livePlan(steadyNodes([...vmsOn(1, 4, 10, 8), ballast(150, 1), ...OTHERS]));
    expect(presentBasis(stored, fewer, shortFor('pve1', HOUR_MS)).relieves).to.deep.equal([
      { ...RELIEF, busyVmids: busyVmids.slice(0, 4) },
    ]);
  });

  it('becomes a relief of CPU once a source has been short for an hour', () => {
    const stored = storedPlan(UNEVEN);
    expect(presentBasis(stored, OVERLOADED, shortFor('pve1', HOUR_MS / 2)).relieves).to.deep.equal([]);
    expect(presentBasis(stored, OVERLOADED, shortFor('pve1', HOUR_MS)).relieves).to.deep.equal([
      { ...RELIEF, busyVmids },
    ]);
  });

  it('gains no relief of memory that way, and notes no busy guests for one', () => {
    const both = livePlan(steadyNodes([...vmsOn(1, 8, 12, 4), ...OTHERS]));
    const gained = presentBasis(storedPlan(UNEVEN), both, shortFor('pve1', HOUR_MS)).relieves;
    expect(gained.map(({ resource }) => resource)).to.deep.equal(['cpu']);
    expect(storedPlan(both).basis?.relieves[0]).to.deep.equal({ ...RELIEF, resource: 'memory' });
  });

  it('does not become the relief of a node that the plan takes no guest from', () => {
    const live = livePlan(steadyNodes([...UNEVEN.cluster.guests, ...vmsOn(4, 8, 1, 4)]));
    expect(presentBasis(storedPlan(UNEVEN), live, shortFor('pve4', HOUR_MS)).relieves).to.deep.equal([]);
  });

  it('names the nodes that can take no guests, unless the policy excludes them', () => {
    const nodes = [
      ...UNEVEN.cluster.nodes,
      { name: 'pve4', availability: 'Offline', detail: '', uptimeSeconds: 0 } as const,
    ];
    const basisWith = (spec: object) => {
      const live = livePlan({ ...UNEVEN.cluster, nodes }, spec);
      return withUnavailableNames(basisOf(live), live);
    };
    expect(basisWith({}).closedNodes).to.deep.equal(['pve4']);
    expect(basisWith({ exclusions: { nodes: ['pve4'] } })).to.not.have.property('closedNodes');
  });

  describe('that an older operator has stored without one', () => {
    const { basis: _, ...old } = storedPlan(UNEVEN);
    const [out = expect.fail('There is no plan.')] = old.migrations;
    const exchange = { ...old, migrations: [out, { ...out, source: out.target, target: out.source }] };

    it('relieves only those short nodes that it takes guests from', () => {
      const live = livePlan(steadyNodes([...OVERLOADED.cluster.guests, ...vmsOn(4, 8, 1, 4)]));
      expect(presentBasis(old, live, new Map()).relieves.map(({ node }) => node)).to.deep.equal(['pve1']);
    });

    it('is a shared relief if Cslb exchanges guests, or if the latest plan is one', () => {
      const isShared = (plan: typeof old, live = UNEVEN) =>
        presentBasis(plan, live, new Map()).isSharedRelief;
      const sharing = { ...UNEVEN, plan: { ...UNEVEN.plan, relief: UNEVEN.plan } };
      expect([isShared(exchange), isShared(old, sharing)]).to.deep.equal([true, true]);
      expect([isShared(old), isShared({ ...exchange, strategy: 'Optimize' })]).to.deep.equal([false, false]);
    });
  });
});

describe('what the status shows of a stored plan', () => {
  const stored = storedPlan(UNEVEN);
  const shown = (latest: typeof UNEVEN.plan) => withStoredMigrations(latest, stored, basisOf(UNEVEN));
  const advice = { message: 'Choose Optimize.' };

  it('is the latest plan with all its findings if that is the same', () => {
    const latest = { ...UNEVEN.plan, cutShort: true, advice };
    expect(shown(latest)).to.deep.equal({ ...latest, leavesWork: undefined });
  });

  it('lists the guests that stay, and no timeout that has not happened', () => {
    const { plan } = livePlan(withGuest(UNEVEN.cluster, 107, { lock: 'backup' }));
    expect(shown(plan).skipped.map(({ vmid }) => vmid)).to.deep.equal([107]);
    expect(shown(UNEVEN.plan).cutShort).to.equal(false);
  });

  it('has the predictions of its own migrations if the latest plan is another', () => {
    const live = livePlan(UNEVEN.cluster, { maxMigrations: 1 });
    const { predicted, nodes } = withPredictionsFor(stored, live);
    expect(live.plan.predicted).to.not.deep.equal(UNEVEN.plan.predicted);
    expect(predicted).to.deep.equal(UNEVEN.plan.predicted);
    expect(nodes.map(({ planned }) => planned)).to.deep.equal(
      UNEVEN.plan.nodes.map(({ planned }) => planned),
    );
  });

  it('has a predicted rise of the imbalance only if the plan waits', () => {
    const rising = { ...UNEVEN.plan, predicted: { ...UNEVEN.plan.predicted, value: 2 } };
    const predictionIf = (isWaiting: boolean) =>
      planStatusFields(rising, stored.id, stored.time, { isWaiting }).plan?.predictedImbalance;
    expect([predictionIf(true), predictionIf(false)]).to.deep.equal(['200.0%', undefined]);
  });

  it('takes the predictions of the latest plan if that is the same', () => {
    expect(withPredictionsFor(stored, UNEVEN)).to.equal(UNEVEN.plan);
  });

  it('has its own migrations and none of the conclusions of another plan', () => {
    const { plan } = livePlan(withGuest(UNEVEN.cluster, 100, { lock: 'backup' }));
    const { migrations, skipped, cutShort } = shown({ ...plan, cutShort: true });
    expect(migrations).to.deep.equal(storedMigrationsOf(stored));
    expect([skipped, cutShort]).to.deep.equal([[], false]);
  });

  it('is an imbalance without advice if the latest plan is empty', () => {
    const plan = shown({ ...EVEN.plan, advice });
    expect(plan)
      .to.deep.include({ result: { kind: 'Imbalanced' } })
      .and.not.have.property('advice');
  });

  it('keeps the verdict of a latest plan with migrations', () => {
    expect(shown({ ...UNEVEN.plan, result: { kind: 'Balanced' } }).result.kind).to.equal('Balanced');
  });

  it('is the latest plan if that is undecided', () => {
    const latest = { ...EVEN.plan, result: { kind: 'Undecided', reason: 'No data' } } as const;
    expect(shown(latest)).to.equal(latest);
  });

  it('names the relief only while its node is not short', () => {
    const relief = basisOf(OVERLOADED);
    expect(describeDip(relief, EVEN)).to.include('The plan relieves the CPU of pve1');
    expect([describeDip(relief, OVERLOADED), describeDip(basisOf(UNEVEN), EVEN)]).to.deep.equal([
      undefined,
      undefined,
    ]);
  });
});

describe('the replay of a stored plan with two migrations to one target', () => {
  const before = livePlan(steadyNodes([...vmsOn(1, 9, 10), ballast(200, 10)]), { maxMigrations: 2 });
  const plan = { migrations: before.plan.migrations, basis: basisOf(before) };

  for (const [limit, target] of [
    ['memory', ballast(200, 75)],
    ['overcommit limit', { ...ballast(200, 10), memoryMaxBytes: gib(85) }],
  ] as const) {
    const after = steadyNodes([...vmsOn(1, 9, 10), target]);

    it(`finds that the target's ${limit} suffices for only one`, () => {
      expect(replayPlan({ ...plan, maySkip: false }, livePlan(after))?.kind).to.equal('Lasting');
    });

    it(`leaves the target's ${limit} to the second if the first is skipped`, () => {
      const live = livePlan(withGuest(after, 100, { name: 'wiki' }));
      expect(replayPlan({ ...plan, maySkip: true }, live)).to.equal(undefined);
    });
  }
});

describe('a relief that waits for a window', () => {
  const policy = {
    spec: policySpec({ mode: 'Automatic', windows: [{ schedule: '0 22 * * *', duration: '1h' }] }),
  };
  const FULL = livePlan(steadyNodes([...vmsOn(1, 10, 9.5), ...OTHERS]));
  const described = (live: typeof FULL) =>
    describeWindowRelief(policy as Policy, storedPlan(live), basisOf(live), new Map());

  it('is described as outlasting its load only if it relieves a CPU', () => {
    expect(described(OVERLOADED)).to.match(
      /^pve1 ran short of CPU\. Once that has lasted .* ends while it waits\.$/,
    );
    expect(described(FULL)).to.equal(undefined);
    expect(startCondition(basisOf(FULL))).to.equal('still needed and harmless');
  });

  it('costs a request only for a node that is short of CPU and sends a guest', async () => {
    const stuck = [ballast(400, 1, 16), ballast(401, 1, 16)];
    const live = livePlan(steadyNodes([...OVERLOADED.cluster.guests, ...stuck, ...vmsOn(5, 10, 9.5)]));
    const context = {
      record: { policy: { ...policy, status: {} } },
      proxmox: { readCpuMinutes: async () => [] },
      clock: { now: () => PLAN_TIME },
    } as unknown as EvaluationContext;
    expect(live.plan.migrations.map(({ source }) => source)).to.include.members(['pve1', 'pve5']);
    expect([...(await readCpuShortages(context, live, PLAN_TIME)).keys()]).to.deep.equal(['pve1']);
  });
});

describe('while the latest plan would even out the load in part, a run', () => {
  for (const isKept of [false, true]) {
    it(`${isKept ? 'of a kept relief does not begin' : 'of that plan begins'} the balancing below the tolerance`, () => {
      const policy = { spec: policySpec({ mode: 'Automatic' }), status: {} } as Policy;
      const live = { ...UNEVEN, plan: { ...UNEVEN.plan, evensOut: 'InPart' } };
      const proposal = { migrations: live.plan.migrations, isKept };
      const findings = { livePlan: live, proposal, activity: { kind: 'Acting' } } as Findings;
      expect('balancingSince' in continueBalancing(policy, findings, PLAN_TIME)({})).to.equal(!isKept);
    });
  }
});

describe('the note on a relief that a waiting plan holds up', () => {
  const live = livePlan(steadyNodes([...vmsOn(1, 8, 1, 4), ...vmsOn(2, 8, 1), ...vmsOn(3, 8, 1)]));
  const relief = basisOf(live);
  function note(kind: string, mode: string, short = 'pve1', relieves = relief.relieves.slice(0, 0)) {
    const context = { runner: { kind }, record: { policy: { spec: { mode } } } } as EvaluationContext;
    const proposal = { basis: { ...relief, relieves }, latestPlan: live.plan };
    return describeHiddenRelief(
      context,
      proposal,
      new Map([[short, { lastedMs: 3_600_000, saturatedMs: 0 }]]),
    );
  }

  it('has the advice for its runner and its mode', () => {
    expect(note('Operator', 'Approve')).to.include('back to false').and.include('approve the new plan');
    expect(note('Command', 'Automatic')).to.include('run this command once').and.not.include('approve');
  });

  it('is absent if the waiting plan relieves that node, or the latest plan does not', () => {
    expect(note('Operator', 'Approve', 'pve1', [...relief.relieves])).to.equal(undefined);
    expect(note('Operator', 'Approve', 'pve2')).to.equal(undefined);
  });
});

describe('a plan that is approved for a window', () => {
  it('is not said to have missed a window that is still ahead', () => {
    const policy = { spec: { windows: [] }, status: { plan: { approvedUntil: '2026-01-02T00:00:00Z' } } };
    expect(whyWindowWasMissed(policy as unknown as Policy, Date.UTC(2026, 0, 1))).to.equal(undefined);
  });
});
