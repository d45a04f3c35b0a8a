import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';
import { steadyCpuHistory } from '../../../support/balancing/cpu-histories.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../../support/balancing/placement-settings.ts';

const sized = (size: number) => ({ memoryBytes: gib(size), memoryMaxBytes: gib(size), cpuUsedShare: 0 });

/** Guest 1 is the lightest one on the full node, so both strategies would pick it. */
function plan(traits: OptimizeTraits) {
  const nodes = [node('a', { memoryUsedGib: 95 }), node('b'), node('c')];
  const hard = guest(1, 'a', { ...sized(20), hardToMigrateUntil: '2026-02-01T00:00:00Z' });
  const guests = [hard, guest(2, 'a', sized(25)), guest(3, 'a', sized(50))];
  const made = makePlan(cluster({ nodes, guests }), optimize({ weights: { cpu: 0, memory: 1 }, ...traits }));
  return {
    moved: made.migrations.map(({ vmid }) => vmid),
    block: made.skipped.find(({ vmid }) => vmid === 1)?.block,
  };
}

const FULL = { relieveAbove: { cpu: 1, memory: 0.9 } };
const ALONE = { exclusions: { vmids: [2, 3] } };

describe('a VM that is hard to migrate', () => {
  const stays: Readonly<Record<string, OptimizeTraits>> = {
    'under Cslb': { strategy: 'Cslb' },
    'under Optimize': {},
    'if another guest can relieve its node': FULL,
    'if another guest can repair its rule': { placement: { rules: [rule('AntiAffinity', [1, 3])] } },
  };
  for (const [title, traits] of Object.entries(stays)) {
    it(`stays ${title}`, () => {
      const { moved, block } = plan(traits);
      expect(moved).to.have.length.above(0).and.not.include(1);
      expect(block).to.equal('HardToMigrate');
    });
  }

  it('stays if only the balance needs it, also beside a rule that nothing can repair', () => {
    expect(plan(ALONE).moved).to.deep.equal([]);
    expect(plan({ ...ALONE, placement: { rules: [rule('AntiAffinity', [2, 3])] } }).moved).to.deep.equal([]);
  });

  const moves: Readonly<Record<string, OptimizeTraits>> = {
    'a drain': { placement: { drainNodes: ['a'] } },
    'a required rule': { placement: { rules: [rule('Pin', [1], { nodes: ['b'] })] } },
    'a full node that no other guest can relieve': FULL,
  };
  for (const [title, traits] of Object.entries(moves)) {
    it(`moves for ${title}`, () => {
      expect(plan({ ...ALONE, ...traits })).to.deep.equal({ moved: [1], block: undefined });
    });
  }
});

describe('a guest that has started recently', () => {
  const STARTED = { startCooldownUntil: '2026-02-01T00:00:00Z' };
  const HARD = { hardToMigrateUntil: '2026-03-01T00:00:00Z' };

  /** Guest 1 has started, and is the lightest one on node a, so both strategies would pick it. */
  function planFor(memoryUsedGib: number, traits: OptimizeTraits, others: Partial<Guest> = {}) {
    const nodes = [node('a', { memoryUsedGib }), node('b'), node('c')];
    const guests = [
      guest(1, 'a', { ...sized(15), ...STARTED }),
      guest(2, 'a', { ...sized(20), ...others }),
      guest(3, 'a', { ...sized(40), ...others }),
    ];
    const settings = optimize({ weights: { cpu: 0, memory: 1 }, ...FULL, ...traits });
    return makePlan(cluster({ nodes, guests }), settings);
  }
  const movedBy = ({ migrations }: Plan) => migrations.map(({ vmid }) => vmid);
  const APART = { placement: { rules: [rule('AntiAffinity', [1, 3])] } };

  for (const strategy of ['Cslb', 'Optimize'] as const) {
    it(`does not move for balance under ${strategy}, and the plan says until when`, () => {
      const made = planFor(80, { strategy }, STARTED);

      expect(movedBy(made)).to.deep.equal([]);
      expect(made.skipped.find(({ vmid }) => vmid === 1)).to.include({
        block: 'CoolingDown',
        reason: 'started recently, so it does not move for balance until 2026-02-01T00:00:00Z',
      });
    });

    it(`stays under ${strategy} if an older guest can relieve its full node`, () => {
      expect(movedBy(planFor(95, { strategy })))
        .to.have.length.above(0)
        .and.not.include(1);
    });

    it(`leaves a node that lacks memory under ${strategy} if all guests there have started`, () => {
      expect(movedBy(planFor(95, { strategy }, STARTED))).to.deep.equal([1]);
    });
  }

  it('moves for a required rule, while the other started guests stay', () => {
    const pinned = { placement: { rules: [rule('Pin', [1], { nodes: ['b'] })] } };

    expect(movedBy(planFor(80, pinned, STARTED))).to.deep.equal([1]);
  });

  it('moves for a drain', () => {
    expect(movedBy(planFor(80, { placement: { drainNodes: ['a'] } }, STARTED))).to.have.members([1, 2, 3]);
  });

  it('repairs a rule in place of a smaller VM that is hard to migrate', () => {
    const guests = [guest(1, 'a', { ...sized(20), ...STARTED }), guest(3, 'a', { ...sized(2), ...HARD })];
    const given = cluster({ nodes: [node('a', { memoryUsedGib: 25 }), node('b')], guests });

    expect(movedBy(makePlan(given, optimize(APART)))).to.deep.equal([1]);
  });
});

describe('a VM that is hard to migrate, on a node that lacks CPU', () => {
  const HARD = { hardToMigrateUntil: '2026-02-01T00:00:00Z' };
  const NODES = ['a', 'b', 'c'];
  const THRESHOLDS = { relieveAbove: { cpu: 0.95, memory: 0.92 }, exclusions: { vmids: [9] } };
  const busy = [vm(1, 'a', 16, 4, HARD), vm(9, 'a', 20, 27.5)];
  const movedIn = (given: Cluster, traits: OptimizeTraits = {}) =>
    makePlan(given, optimize({ ...THRESHOLDS, ...traits })).migrations.map(({ vmid }) => vmid);

  it('stays, and the plan reports the node as full', () => {
    const { migrations, fullNodes, skipped } = makePlan(loaded(NODES, busy), optimize(THRESHOLDS));

    expect(migrations).to.deep.equal([]);
    expect(fullNodes.map(({ name, resource }) => `${name} ${resource}`)).to.deep.equal(['a cpu']);
    expect(skipped.find(({ vmid }) => vmid === 1)?.block).to.equal('HardToMigrate');
  });

  it('stays although the CPU history says that its migration would pay off', () => {
    const withHistory = (given: Cluster) => ({ ...given, cpuHistory: steadyCpuHistory(given) });
    const ordinary = [vm(1, 'a', 16, 4), vm(9, 'a', 20, 27.5)];

    expect(movedIn(withHistory(loaded(NODES, ordinary)), { contentionThreshold: 0.85 })).to.deep.equal([1]);
    expect(movedIn(withHistory(loaded(NODES, busy)), { contentionThreshold: 0.85 })).to.deep.equal([]);
  });

  it('stays while another such VM moves for a required rule', () => {
    const placement = { rules: [rule('Pin', [2], { nodes: ['c'] })] };
    expect(movedIn(loaded(NODES, [...busy, vm(2, 'b', 4, 0, HARD)]), { placement })).to.deep.equal([2]);
  });

  it('stays while another such VM ends the lack of memory on the same node', () => {
    const guests = [vm(1, 'a', 1, 4, HARD), vm(2, 'a', 10, 0, HARD), vm(9, 'a', 85, 27.5)];
    const { migrations, fullNodes } = makePlan(loaded(NODES, guests), optimize(THRESHOLDS));

    expect(migrations.map(({ vmid }) => vmid)).to.deep.equal([2]);
    expect(fullNodes.map(({ resource }) => resource)).to.have.members(['cpu', 'memory']);
  });
});

describe('VMs that are hard to migrate, on a node that lacks memory', () => {
  it('move only as far as the node needs, and to the emptiest node', () => {
    const hard = [1, 2, 3].map((vmid) =>
      vm(vmid, 'a', 15, 0, { hardToMigrateUntil: '2026-02-01T00:00:00Z' }),
    );
    const guests = [...hard, vm(8, 'a', 50), vm(9, 'b', 60)];
    const settings = optimize({ ...FULL, exclusions: { vmids: [8, 9] } });
    const { migrations } = makePlan(loaded(['a', 'b', 'c'], guests), settings);

    expect(migrations.map(({ target }) => target)).to.deep.equal(['c']);
  });
});
