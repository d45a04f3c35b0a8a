// @extended: It is slow.
import { expect } from 'chai';
import type { Cluster, OnlineNode, Pressure } from '../../../../src/balancing/model/cluster.ts';
import { withoutGoal } from '../../../../src/balancing/model/goals.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { planOptimize } from '../../../../src/balancing/optimize/optimize.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';
import { whyExhausted } from '../../../support/balancing/plan-result.ts';

const MINUTE = 60_000;
const NOW = Date.UTC(2026, 0, 1);
const NAMES = ['pve1', 'pve2', 'pve3'];
const EVEN = NAMES.flatMap((name, node) =>
  [1, 2, 3, 4, 5].map((each) => vm(100 * (node + 1) + each, name, each === 1 ? 9 : 10, 2)),
);
const SETTINGS = optimize({ tolerance: 0.25, minimumGain: 0.5, pressureAbove: { memory: 0.1 } });

/** Builds an hour of per-minute pressure samples. `latest` is newest first, and its last entry repeats. */
function waiting(
  latest: readonly Partial<Pressure>[],
  traits: Partial<OnlineNode> = {},
): Partial<OnlineNode> {
  const pressures = Array.from({ length: 60 }, (_, ago) => ({
    time: NOW - ago * MINUTE,
    cpu: 0,
    memory: 0,
    ...(latest[ago] ?? latest.at(-1)),
  })).reverse();
  return { pressures, ...traits };
}

function withNodes(changed: Readonly<Record<string, Partial<OnlineNode>>>, guests = EVEN): Cluster {
  const model = loaded(NAMES, guests);
  const nodes = model.nodes.map((node) => ({ ...node, ...changed[node.name] }) as OnlineNode);
  return { ...model, nodes };
}

function movesOf({ migrations }: Plan): string[] {
  return migrations.map(({ vmid, source }) => `${vmid} ${source}`);
}

describe('a node with more pressure than relieveAbove allows', () => {
  it('is relieved though the loads are even', () => {
    const plan = planOptimize(withNodes({ pve1: waiting([{ memory: 0.14 }]) }), SETTINGS);

    expect(movesOf(plan)).to.deep.equal(['101 pve1']);
    expect(plan.result.kind).to.equal('Imbalanced');
    expect(plan.fullNodes[0]?.pressure?.limit).to.equal(0.1);
    expect(plan.migrations[0]?.reason).to.match(
      /^relieves pve1, which has a memory pressure stall of 14\.0%: /,
    );
    expect(plan.nodes[0]?.pressure?.memory).to.be.closeTo(0.14, 1e-9);
  });

  it('is relieved with a small tolerance, and with one of 100 %', () => {
    const model = withNodes({ pve1: waiting([{ memory: 0.14 }]) });
    for (const tolerance of [0.02, 1]) {
      const plan = planOptimize(model, { ...SETTINGS, tolerance, targetSpread: tolerance / 2 });
      expect(movesOf(plan)[0], String(tolerance)).to.equal('101 pve1');
      expect(plan.migrations.map(({ target }) => target)).to.not.include('pve1');
    }
  });

  it('sheds the guests that use most of the contended resource', () => {
    const guests = [...EVEN, vm(106, 'pve1', 1, 3), vm(206, 'pve2', 1, 3), vm(306, 'pve3', 1, 3)];
    const model = withNodes({ pve1: waiting([{ cpu: 0.5 }]) }, guests);

    expect(movesOf(planOptimize(model, SETTINGS))).to.deep.equal([]);
    const limited = { ...SETTINGS, pressureAbove: { cpu: 0.4 } };
    expect(movesOf(planOptimize(model, limited))).to.deep.equal(['106 pve1']);
  });

  it('gets no guest, neither for balance nor in exchange', () => {
    const crowded = [...EVEN, ...[6, 7, 8].map((each) => vm(200 + each, 'pve2', 10, 2))];
    const targetsWhere = (pve1: Partial<OnlineNode>) => {
      const { migrations } = planOptimize(withNodes({ pve1 }, crowded), { ...SETTINGS, minimumGain: 0 });
      return new Set(migrations.map(({ target }) => target));
    };
    expect([...targetsWhere({})]).to.include('pve1');
    expect([...targetsWhere(waiting([{ memory: 0.14 }]))]).to.deep.equal(['pve3']);
    const half = Array.from({ length: 30 }, () => ({ memory: 0 }));
    expect([...targetsWhere(waiting([...half, { memory: 0.14 }]))], 'within the hour').to.deep.equal([
      'pve3',
    ]);
  });

  it('keeps its guests while another plan only asks for capacity, as a maintenance does', () => {
    const small = EVEN.map((each) => ({ ...each, memoryBytes: each.memoryBytes / 2 }));
    const model = withNodes({ pve1: waiting([{ memory: 0.14 }]) }, small);
    const drain = withoutGoal(SETTINGS, 'Relief');

    expect(planOptimize(model, drain).migrations).to.deep.equal([]);
    const placement = { ...drain.placement, drainNodes: ['pve2'] };
    const targets = planOptimize(model, { ...drain, placement }).migrations.map(({ target }) => target);
    expect([...new Set(targets)]).to.deep.equal(['pve3']);
  });

  it('is the reason why guests stay that fit nowhere else', () => {
    const guests = [1, 2, 3, 4].map((each) => vm(200 + each, 'pve2', 15));
    const model = withNodes({ pve1: waiting([{ memory: 0.14 }]), pve3: waiting([{ memory: 0.2 }]) }, guests);

    const plan = planOptimize(model, { ...SETTINGS, minimumGain: 0 });

    expect(whyExhausted(plan)).to.include('memory is 60.0% apart');
    expect(plan.skipped.map(({ reason }) => reason)).to.deep.equal(
      Array(4).fill(
        'every node with capacity for it is under memory or CPU pressure, or was within the last hour',
      ),
    );
  });

  it('may get guests if a node is drained and no other has capacity', () => {
    const model = withNodes({ pve1: waiting([{ memory: 0.14 }]), pve3: waiting([{ memory: 0.14 }]) });
    const plan = planOptimize(model, {
      ...SETTINGS,
      placement: { ...SETTINGS.placement, drainNodes: ['pve2'] },
    });

    expect(plan.migrations.filter(({ source }) => source === 'pve2')).to.have.length(5);
  });

  it('is detected by its average, so a short backup moves nothing', () => {
    const backup = [...Array.from({ length: 5 }, () => ({ memory: 0.25 })), { memory: 0 }];
    const model = withNodes({ pve1: waiting(backup) });

    expect(planOptimize(model, SETTINGS)).to.deep.include({ result: { kind: 'Balanced' }, migrations: [] });
    const present = planOptimize(model, { ...SETTINGS, pressureWindowMs: 0 });
    expect(present.migrations).to.have.length(1);
  });

  it('is not evaluated before it has reported for the whole window', () => {
    const { pressures = [] } = waiting([{ memory: 0.5 }]);
    for (const known of [pressures.slice(-5), [...pressures.slice(0, 30), ...pressures.slice(-5)]]) {
      const booted = withNodes({ pve1: { pressures: known } });
      expect(planOptimize(booted, SETTINGS)).to.deep.include({
        result: { kind: 'Balanced' },
        migrations: [],
      });
    }
  });

  it('gives away no more until the average shows what the last departure has changed', () => {
    const planAfter = (minutes: number) => {
      const lastLeftTime = NOW - minutes * MINUTE;
      return planOptimize(withNodes({ pve1: waiting([{ memory: 0.14 }], { lastLeftTime }) }), SETTINGS);
    };
    expect(planAfter(10)).to.deep.include({ result: { kind: 'Balanced' }, migrations: [] });
    expect(planAfter(16).migrations).to.have.length(1);
  });

  it('is not known if nodes do not report it, and the plan says so', () => {
    const silent = withNodes({ pve1: { pressures: [] }, pve2: { pressures: [] } });

    expect(planOptimize(silent, SETTINGS).problems).to.deep.equal([
      {
        subject: 'memoryPressure',
        kind: 'Unreported',
        reason: 'cannot apply to pve1, pve2: only Proxmox VE 9 and later report it',
      },
    ]);
    expect(planOptimize(silent, optimize()).problems).to.deep.equal([]);
  });
});
