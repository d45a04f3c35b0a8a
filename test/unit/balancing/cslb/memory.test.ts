import { expect } from 'chai';
import { whyNoLongerPossible } from '../../../../src/balancing/constraints/recheck.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../../../../src/balancing/model/plan.ts';
import { isUrgentPlan } from '../../../../src/balancing/model/urgency.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { cluster, gib, guest, type NodeTraits, node } from '../../../support/balancing/cluster-model.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

/** A VM whose weight grows with its memory. A VMID's first digit is the guest's node, and a node has 100 GiB. */
function vm(vmid: number, memoryGib: number, traits: Partial<Guest> = {}): Guest {
  const sizes = { memoryBytes: gib(memoryGib), memoryMaxBytes: gib(20), cpuUsedShare: 0.25 };
  return guest(vmid, `pve${String(vmid)[0]}`, { ...sizes, ...traits });
}

function lab(nodes: readonly NodeTraits[], guests: readonly Guest[], traits: Partial<Cluster> = {}): Cluster {
  return cluster({ nodes: nodes.map((each, at) => node(`pve${at + 1}`, each)), guests, ...traits });
}

function policy(spec: object = {}, more: Partial<BalanceSettings> = {}): BalanceSettings {
  return { ...balanceSettings(policySpec(spec)), ...more };
}

function movesOf({ migrations }: Plan): readonly string[] {
  return migrations.map(({ vmid, target }) => `${vmid} ${target}`);
}

const LIFTED = { relieveAbove: { memory: '100%' } };
/** A node that is out of CPU. */
const busy = (memoryUsedGib: number): NodeTraits => ({ load: 36, memoryUsedGib });
/** Moving the first of these guests gains most. */
const OF_BUSY = [vm(101, 5, { cpuCount: 8, cpuUsedShare: 1 }), vm(102, 6)];

describe('the headroom of Cslb', () => {
  /** The busy pve1 would send 5 GiB to pve2. pve3 is no target. */
  const withTarget = (target: NodeTraits, sourceGib = 80, traits: Partial<Cluster> = {}) =>
    lab([busy(sourceGib), target, { uptimeSeconds: 10 }], [...OF_BUSY, vm(301, 4)], traits);
  const incoming = { incoming: [{ node: 'pve2', vmid: 301, bytes: gib(4) }] };

  const CASES: Readonly<Record<string, readonly [Cluster, boolean, object?]>> = {
    'that ends at 90 %': [withTarget({ memoryUsedGib: 85 }), true],
    'that would end at 91 %': [withTarget({ memoryUsedGib: 86 }), false],
    'that ends as full as the source stays': [withTarget({ memoryUsedGib: 86 }, 96.1), true],
    'that would end fuller than the source stays': [withTarget({ memoryUsedGib: 88 }, 97.1), false],
    'whose ZFS cache makes it look full': [withTarget({ memoryUsedGib: 94, zfsCacheBytes: gib(30) }), true],
    'that an incoming guest would take above 90 %': [withTarget({ memoryUsedGib: 82 }, 80, incoming), false],
    'that swaps': [withTarget({ memoryUsedGib: 82, swappedBytes: gib(4) }), false],
    'that would exceed a lower relieveAbove.memory': [
      withTarget({ memoryUsedGib: 81 }),
      false,
      { relieveAbove: { memory: '85%' } },
    ],
    'that exceeds relieveAbove.memory: 85%, but ends less full than the source stays': [
      withTarget({ memoryUsedGib: 82 }, 96),
      true,
      { relieveAbove: { memory: '85%' } },
    ],
    'that stays within relieveAbove.memory: 92%': [
      withTarget({ memoryUsedGib: 86.5 }),
      true,
      { relieveAbove: { memory: '92%' } },
    ],
    'that ends at 93 % under relieveAbove.memory: 100%': [withTarget({ memoryUsedGib: 88 }), true, LIFTED],
    'that would end at 91 % although memory has no weight': [
      withTarget({ memoryUsedGib: 86 }),
      false,
      { weights: { cpu: 1, memory: 0 } },
    ],
  };
  const [migration] = makePlan(withTarget({ memoryUsedGib: 50 }), policy()).migrations;

  for (const [situation, [given, isAllowed, spec]] of Object.entries(CASES)) {
    it(`${isAllowed ? 'allows' : 'rules out'} a target ${situation}, in the plan and in the preflight check`, () => {
      expect(movesOf(makePlan(given, policy(spec)))).to.deep.equal(isAllowed ? ['101 pve2'] : []);
      const reason = whyNoLongerPossible(migration ?? expect.fail('no plan'), given, policy(spec));
      expect(reason ?? 'allowed').to.match(isAllowed ? /^allowed$/ : /^it would take pve2 above \d+\.0% of/);
    });
  }

  it('takes the next lightest target if the lightest would become too full', () => {
    const given = lab(
      [busy(80), { memoryUsedGib: 86 }, { memoryUsedGib: 84, load: 19.2, cpuUsedShare: 0.6 }],
      OF_BUSY,
    );
    expect(movesOf(makePlan(given, policy(LIFTED)))).to.deep.equal(['101 pve2']);
    expect(movesOf(makePlan(given, policy()))).to.deep.equal(['101 pve3']);
  });

  it('does not apply to the preflight check of Optimize, whose exchanges fill a node further', () => {
    const given = withTarget({ memoryUsedGib: 90 });
    const settings = policy({ strategy: 'Optimize' });
    expect(whyNoLongerPossible(migration ?? expect.fail('no plan'), given, settings)).to.equal(undefined);
  });

  it('predicts the memory of a target with the guests on their way, and with the pages that KSM has merged', () => {
    const given = withTarget({ memoryUsedGib: 50 }, 80, incoming);
    const merged = { memoryHostBytes: gib(7), memoryRetainedBytes: gib(2) };
    const guests = given.guests.map((each) => (each.vmid === 101 ? { ...each, ...merged } : each));
    const { nodes } = makePlan({ ...given, guests }, policy());
    expect(nodes[1]?.planned?.memoryUsedShare).to.be.closeTo(0.61, 1e-6);
  });
});

describe('Cslb beside a full node', () => {
  /** The busy pve1 outweighs pve2, which is nearly out of memory. */
  const hidden = (guests: readonly Guest[], fullGib = 96, pve3: NodeTraits = { memoryUsedGib: 60 }) =>
    lab([busy(70), { memoryUsedGib: fullGib }, pve3], [...OF_BUSY, ...guests]);
  const planned = (given: Cluster, spec?: object, more?: Partial<BalanceSettings>) =>
    movesOf(makePlan(given, policy(spec, more)));

  it("sends the full node's lightest guest to the emptiest node, and lets the busy node wait", () => {
    const plan = makePlan(hidden([vm(201, 4), vm(202, 3)]), policy());
    expect(plan.migrations).to.have.lengthOf(1);
    expect(plan.migrations[0]).to.include({
      vmid: 202,
      target: 'pve3',
      purpose: 'pve2 is nearly out of memory.',
      evidence: 'pve2 uses 96.0% of its memory.',
    });
    expect(plan.nodes.map(({ role }) => role)).to.deep.equal(['Overloaded', 'Source', 'Target']);
    expect(plan.nodes[1]?.planned?.memoryUsedShare).to.be.closeTo(0.93, 1e-6);
    expect(plan.predicted.value).not.to.equal(plan.imbalance.value);
  });

  it('relieves no node at 92 %, and none under relieveAbove.memory: 100%', () => {
    expect(planned(hidden([vm(201, 3)], 92))).to.deep.equal(['101 pve3']);
    expect(planned(hidden([vm(201, 3)]), LIFTED)).to.deep.equal(['101 pve3']);
  });

  it('relieves a node above a lower relieveAbove.memory', () => {
    const spec = { relieveAbove: { memory: '80%' } };
    expect(planned(hidden([vm(201, 3)], 81), spec)).to.deep.equal(['201 pve3']);
  });

  it('relieves a node of a cluster within its tolerance, but not with minimumGain: 0%', () => {
    const given = lab([{ memoryUsedGib: 93 }, { memoryUsedGib: 85 }, { memoryUsedGib: 85 }], OF_BUSY);
    expect(planned(given, { tolerance: '60%' })).to.deep.equal(['101 pve2']);
    expect(
      makePlan(given, policy({ tolerance: '60%', stabilization: { minimumGain: '0%' } })),
    ).to.deep.include({ migrations: [], fullNodes: [] });
  });

  it('passes over a guest that frees one point or less, and a guest that fits nowhere', () => {
    const large = vm(202, 45, { memoryMaxBytes: gib(100), cpuUsedShare: 0 });
    expect(planned(hidden([vm(201, 1), large, vm(203, 12)]))).to.deep.equal(['203 pve3']);
  });

  it('sends a guest to a node that is short of CPU, if only that node has room', () => {
    expect(planned(hidden([vm(201, 8)], 96, { memoryUsedGib: 88 }))).to.deep.equal(['201 pve1']);
  });

  it('exceeds the overcommit limit of a target only if no guest can leave the full node within it', () => {
    const sized = (vmid: number, sizeGib: number) => vm(vmid, 3, { memoryMaxBytes: gib(sizeGib) });
    expect(planned(hidden([sized(201, 70), sized(301, 90)]))).to.deep.equal(['201 pve3']);
    expect(planned(hidden([sized(201, 70), sized(202, 20), sized(301, 90)]))).to.deep.equal(['202 pve1']);
  });

  it('balances as usual if no guest of the full node can leave, and names that node', () => {
    const plan = makePlan(hidden([vm(201, 3, { lock: 'backup' })]), policy());
    expect(movesOf(plan)).to.deep.equal(['101 pve3']);
    expect(plan.fullNodes.map(({ name }) => name)).to.deep.equal(['pve2']);
    expect(isUrgentPlan(plan)).to.equal(false);
  });

  it('does not relieve a node again that a running migration is relieving', () => {
    const given = hidden([vm(201, 6, { activeTask: 'qmigrate' }), vm(202, 3)]);
    const incoming = [{ node: 'pve3', vmid: 201, bytes: gib(6) }];
    expect(planned({ ...given, incoming })).to.deep.equal(['101 pve3']);
  });

  it('relieves one of only two nodes', () => {
    const given = lab([{ memoryUsedGib: 97 }, { memoryUsedGib: 17 }], OF_BUSY);
    expect(planned(given)).to.deep.equal(['102 pve2']);
  });

  it('relieves the fullest node first, and gives each full node a target of its own', () => {
    const given = lab(
      [busy(70), { memoryUsedGib: 93 }, { memoryUsedGib: 96 }, { memoryUsedGib: 60 }],
      [...OF_BUSY, vm(201, 3), vm(301, 3)],
    );
    expect(planned(given)).to.deep.equal(['301 pve4', '201 pve1']);
    expect(planned(given, { maxMigrations: 1 })).to.deep.equal(['301 pve4']);
  });

  it('moves a guest that has just started if no other guest can relieve the node', () => {
    const started = vm(201, 3, { startCooldownUntil: '2026-01-05T13:00:00Z' });
    expect(planned(hidden([started]))).to.deep.equal(['201 pve3']);
    expect(planned(hidden([started, vm(202, 4)]))).to.deep.equal(['202 pve3']);
  });

  it('relieves the node without a stabilization window, and beyond maxMigrationsPerDay', () => {
    const plan = makePlan(hidden([vm(201, 3)]), policy({}, { remainingDailyMigrations: 0 }));
    expect(movesOf(plan)).to.deep.equal(['201 pve3']);
    expect(plan.countsTowardsDailyLimit).to.equal(false);
    expect(isUrgentPlan(plan)).to.equal(true);
  });
});
