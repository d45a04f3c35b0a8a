import { expect } from 'chai';
import { withAverageLoads } from '../../../../src/balancing/load/average-load.ts';
import {
  type LoadKey,
  type LoadSample,
  packLoads,
  samplePlacement,
} from '../../../../src/balancing/load/load-history.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';

const NODES = ['pve1', 'pve2'];
const MINUTE = 60_000;
const NOW = 100 * MINUTE;
const WINDOW = { now: NOW, milliseconds: 15 * MINUTE };

/** Returns a past sample with the busy CPUs and GiB of guests and nodes. */
function sample(minutesAgo: number, loads: Readonly<Record<string, readonly [number, number]>>): LoadSample {
  const parties = Object.entries(loads).map(([party, [busyCpus, memoryGib]]): [LoadKey, object] => [
    Number(party) || party,
    { busyCpus, memoryBytes: gib(memoryGib) },
  ]);
  return packLoads(NOW - minutesAgo * MINUTE, new Map(parties) as Parameters<typeof packLoads>[1]);
}

/** The cluster has been known for an hour. */
const LONG_AGO = sample(60, {});

function sharesOf(cluster: Cluster, settings = optimize()) {
  return makePlan(cluster, settings).nodes.map(
    ({ name, cpuUsedShare = 0, memoryUsedShare = 0, present }) => ({
      name,
      cpu: Math.round(cpuUsedShare * 1_000) / 10,
      memory: Math.round(memoryUsedShare * 1_000) / 10,
      ...(present && { presentCpu: Math.round((present.cpuUsedShare ?? 0) * 1_000) / 10 }),
    }),
  );
}

function movesOf({ migrations }: Plan): readonly string[] {
  return migrations.map(({ vmid, source, target }) => `${vmid} ${source} ${target}`);
}

describe('average loads', () => {
  it('are compared instead of the current ones, which are reported beside them', () => {
    const model = loaded(NODES, [vm(101, 'pve1', 10, 16), vm(102, 'pve2', 10, 0)]);
    const history = [LONG_AGO, ...[3, 2, 1].map((ago) => sample(ago, { 101: [0, 10], 102: [0, 10] }))];
    const plan = makePlan(withAverageLoads(model, history, WINDOW), optimize({ tolerance: 0.2 }));

    expect(sharesOf(withAverageLoads(model, history, WINDOW))).to.deep.equal([
      { name: 'pve1', cpu: 12.5, memory: 10, presentCpu: 50 },
      { name: 'pve2', cpu: 0, memory: 10, presentCpu: 0 },
    ]);
    expect(plan.result.kind).to.equal('Balanced');
    expect(makePlan(model, optimize({ tolerance: 0.2 })).result.kind).to.equal('Exhausted');
  });

  it('go with a guest to its new node immediately', () => {
    const there = loaded(NODES, [vm(101, 'pve2', 10, 8, { settling: true }), vm(102, 'pve2', 10, 0)]);
    const history = [LONG_AGO, sample(2, { 101: [8, 10], 102: [0, 10], pve1: [0, 0], pve2: [0, 0] })];

    expect(
      sharesOf(withAverageLoads(there, history, WINDOW)).map(({ cpu, memory }) => [cpu, memory]),
    ).to.deep.equal([
      [0, 0],
      [25, 20],
    ]);
  });

  it("count a VM once in the seconds after it has arrived, although its target's overhead included it on the way", () => {
    const there = loaded(NODES, [vm(101, 'pve2', 10, 8, { settling: true }), vm(102, 'pve2', 10, 0)]);
    const placement = samplePlacement([
      { vmid: 101, node: 'pve1' },
      { vmid: 102, node: 'pve2' },
    ]);
    const onTheWay = [0, 5, 10].map((arrivedGib, minute) => ({
      ...sample(3 - minute, { 101: [8, 10], 102: [0, 10], pve1: [0, 0], pve2: [0, arrivedGib] }),
      placement,
    }));

    expect(sharesOf(withAverageLoads(there, [LONG_AGO, ...onTheWay], WINDOW))[1]).to.include({ memory: 20 });
  });

  it('count a VM once after it has arrived, even if the oldest sample is from its migration', () => {
    const there = loaded(NODES, [vm(101, 'pve2', 10, 8, { settling: true }), vm(102, 'pve2', 10, 0)]);
    const placement = samplePlacement([
      { vmid: 101, node: 'pve1' },
      { vmid: 102, node: 'pve2' },
    ]);
    const onTheWay = { ...sample(1, { 101: [8, 10], 102: [0, 10], pve1: [0, 0], pve2: [0, 9] }), placement };

    expect(sharesOf(withAverageLoads(there, [LONG_AGO, onTheWay], WINDOW))[1]).to.include({ memory: 20 });
  });

  it('forget what was before the window, and are the current ones with a window of 0', () => {
    const model = loaded(NODES, [vm(101, 'pve1', 10, 8), vm(102, 'pve2', 10, 0)]);
    const history = [sample(16, { 101: [0, 10], 102: [0, 10] })];

    expect(sharesOf(withAverageLoads(model, history, WINDOW))[0]).to.include({ cpu: 25 });
    expect(withAverageLoads(model, history, { ...WINDOW, milliseconds: 0 })).to.equal(model);
  });

  it('are the same in whatever order the guests are', () => {
    const guests = Array.from({ length: 30 }, (_, index) =>
      vm(101 + index, 'pve1', index / 7, 1 / (index + 1)),
    );
    const nodesWith = (order: readonly Guest[]) =>
      withAverageLoads(loaded(NODES, order), [LONG_AGO], WINDOW).nodes.map((node) =>
        node.availability === 'Online' ? node.average : undefined,
      );

    expect(nodesWith(guests.toReversed())).to.deep.equal(nodesWith(guests));
  });

  it('include what a node uses itself, and what its guests save by sharing memory', () => {
    const model = loaded(NODES, [vm(101, 'pve1', 10), vm(102, 'pve2', 10)]);
    const history = [LONG_AGO, sample(1, { 101: [0, 10], 102: [0, 10], pve1: [0, 20], pve2: [0, -4] })];

    expect(sharesOf(withAverageLoads(model, history, WINDOW)).map(({ memory }) => memory)).to.deep.equal([
      20, 8,
    ]);
  });

  it('show whether an imbalance has lasted, by the guests that each node has now', () => {
    const isNew = (guests: readonly Guest[], minutesAgo: number, before: Parameters<typeof sample>[1]) => {
      const past = [14, 10, 8, 6].filter((ago) => ago >= minutesAgo).map((ago) => sample(ago, before));
      const model = withAverageLoads(loaded(NODES, guests), [LONG_AGO, ...past], WINDOW);
      return makePlan(model, optimize({ tolerance: 0.2 })).imbalanceIsNew;
    };
    const uneven = [vm(101, 'pve1', 30), vm(102, 'pve1', 30), vm(103, 'pve2', 5)];
    const grown = { 101: [0, 3], 102: [0, 3], 103: [0, 5] } as const;

    expect(isNew(uneven, 14, grown)).to.equal(true);
    expect(isNew(uneven, 15, grown)).to.equal(false);
    expect(isNew(uneven, 6, { 101: [0, 30], 102: [0, 30], 103: [0, 5] })).to.equal(false);
    // A guest that has just started, or came from elsewhere, will stay as large.
    expect(isNew(uneven, 6, { 103: [0, 5] })).to.equal(false);
    expect(isNew([vm(101, 'pve1', 30), vm(102, 'pve2', 25)], 6, grown)).to.equal(false);
  });

  it('show whether a CPU imbalance has lasted on nodes of different speeds', () => {
    const isNew = (earlierBusyCpus: number) => {
      const past = sample(14, { 101: [earlierBusyCpus, 5], 102: [8, 5] });
      const guests = [vm(101, 'pve1', 5, 28), vm(102, 'pve2', 5, 8)];
      const model = withAverageLoads(loaded(NODES, guests), [LONG_AGO, past], WINDOW);
      const cpuSpeeds = [{ nodes: ['pve2'], speed: 0.4 }];
      return makePlan(model, optimize({ tolerance: 0.2, cpuSpeeds })).imbalanceIsNew;
    };

    expect([isNew(8), isNew(20)]).to.deep.equal([true, false]);
  });

  describe('of a few seconds', () => {
    const uneven = loaded(NODES, [vm(101, 'pve1', 30), vm(102, 'pve1', 30), vm(103, 'pve2', 5)]);
    const planFor = (model: Cluster, minutes: number, settings = optimize()) =>
      makePlan(withAverageLoads(model, [sample(minutes, {})], WINDOW), settings);

    it('move nothing to even out the load, and claim no balance', () => {
      expect(planFor(uneven, 1)).to.deep.include({
        migrations: [],
        result: {
          kind: 'Undecided',
          reason: 'The load history covers 1m, and comparing nodes needs 5m',
          awaitsLoadHistory: true,
        },
      });
      expect(planFor(uneven, 5).migrations).to.have.length(1);
    });

    it('relieve a node that is nearly full', () => {
      const full = loaded(NODES, [
        ...[101, 102, 103].map((vmid) => vm(vmid, 'pve1', 32)),
        vm(104, 'pve2', 5),
      ]);

      expect(planFor(full, 1, optimize({ relieveAbove: { cpu: 1, memory: 0.9 } })).migrations).to.have.length(
        1,
      );
    });

    it('drain nodes', () => {
      const drained = optimize({ placement: { drainNodes: ['pve1'] } });

      expect(planFor(uneven, 1, drained).migrations).to.have.length(2);
    });
  });

  it('do not keep a node from being relieved that fills up now', () => {
    const guests: Guest[] = [vm(101, 'pve1', 70), vm(102, 'pve1', 25), vm(103, 'pve2', 30)];
    const model = loaded(NODES, guests);
    const past = [3, 2, 1].map((ago) => sample(ago, { 101: [0, 40], 102: [0, 25], 103: [0, 30] }));
    const settings = optimize({ tolerance: 0.5, relieveAbove: { cpu: 1, memory: 0.92 } });

    expect(movesOf(makePlan(withAverageLoads(model, [LONG_AGO, ...past], WINDOW), settings))).to.deep.equal([
      '102 pve1 pve2',
    ]);
  });
});
