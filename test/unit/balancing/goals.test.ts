import { expect } from 'chai';
import type { Guest } from '../../../src/balancing/model/cluster.ts';
import { ALL_GOALS, type Goal } from '../../../src/balancing/model/goals.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../support/balancing/placement-settings.ts';

const THREE = ['pve1', 'pve2', 'pve3'];

/** For each goal, a cluster that needs a migration for that goal alone. */
const NEEDS: Readonly<Record<Goal, { readonly guests: readonly Guest[]; readonly traits: OptimizeTraits }>> =
  {
    Rules: {
      guests: [vm(101, 'pve1', 1, 0), vm(102, 'pve1', 1, 0)],
      traits: { placement: { rules: [rule('AntiAffinity', [101, 102])] } },
    },
    Drain: { guests: [vm(101, 'pve1', 1, 0)], traits: { placement: { drainNodes: ['pve1'] } } },
    Relief: {
      guests: [vm(101, 'pve1', 88, 0), vm(102, 'pve1', 5, 0), vm(201, 'pve2', 80, 0), vm(301, 'pve3', 80, 0)],
      traits: { relieveAbove: { memory: 0.9, cpu: 1 } },
    },
    Preferences: {
      guests: [vm(101, 'pve1', 1, 0)],
      traits: { placement: { rules: [rule('Pin', [101], { nodes: ['pve2'], enforcement: 'Preferred' })] } },
    },
    Balance: { guests: [101, 102, 103].map((vmid) => vm(vmid, 'pve1', 20, 0)), traits: {} },
  };

describe('the goals of a plan', () => {
  for (const goal of ALL_GOALS) {
    it(`move guests for ${goal} only if they include it`, () => {
      const { guests, traits } = NEEDS[goal];
      const countWith = (goals: readonly Goal[]) =>
        makePlan(loaded(THREE, guests), optimize({ tolerance: 0.2, ...traits, goals })).migrations.length;
      expect(countWith([goal])).to.be.above(0);
      expect(countWith(ALL_GOALS.filter((other) => other !== goal))).to.equal(0);
    });
  }
});

describe('a drain without the goal Balance', () => {
  const drain = (placement: OptimizeTraits['placement'] = {}) =>
    optimize({
      goals: ['Rules', 'Drain'],
      maxMigrations: 100,
      placement: { drainNodes: ['pve1'], ...placement },
    });

  for (const [leaving, ...staying] of [
    [5, 3, 1],
    [6, 5, 0],
    [6, 4, 1, 1],
    [14, 6, 1, 3, 2, 5, 1, 4],
  ] as const) {
    it(`spreads ${leaving} guests over nodes with ${staying.join(', ')} guests, and moves no other guest`, () => {
      const counts = [leaving, ...staying];
      const names = counts.map((_, node) => `pve${node + 1}`);
      const guests = counts.flatMap((count, node) =>
        Array.from({ length: count }, (_, position) =>
          vm(100 * (node + 1) + position, `pve${node + 1}`, 6, 0.8),
        ),
      );
      const { migrations } = makePlan(loaded(names, guests), drain());
      expect(migrations.map(({ source }) => source)).to.deep.equal(Array(leaving).fill('pve1'));
      const after = staying.map(
        (count, node) => count + migrations.filter(({ target }) => target === names[node + 1]).length,
      );
      const targets = after.filter((count, node) => count > (staying[node] ?? 0));
      expect(Math.max(...targets) - Math.min(...after)).to.be.at.most(1);
    });
  }

  it('sends the large guest to the emptier node, and the small one to the fuller', () => {
    const guests = [
      vm(101, 'pve1', 30, 0),
      vm(102, 'pve1', 10, 0),
      vm(201, 'pve2', 40, 0),
      vm(301, 'pve3', 20, 0),
    ];
    const { migrations } = makePlan(loaded(THREE, guests), drain());
    expect(migrations.map(({ vmid, target }) => `${vmid} ${target}`)).to.have.members([
      '101 pve3',
      '102 pve2',
    ]);
  });

  it('follows a preferred rule rather than spreading', () => {
    const guests = [vm(101, 'pve1', 10, 0), vm(201, 'pve2', 40, 0)];
    const rules = [rule('Pin', [101], { nodes: ['pve1', 'pve2'], enforcement: 'Preferred' })];
    const { migrations } = makePlan(loaded(THREE, guests), drain({ rules }));
    expect(migrations.map(({ target }) => target)).to.deep.equal(['pve2']);
  });

  it('chooses the target by a preferred rule that is broken already', () => {
    const guests = [
      vm(101, 'pve1', 10, 0),
      vm(201, 'pve2', 5, 0),
      vm(202, 'pve2', 5, 0),
      vm(301, 'pve3', 40, 0),
    ];
    const rules = [rule('AntiAffinity', [101, 201, 202], { enforcement: 'Preferred' })];
    const { migrations } = makePlan(loaded(THREE, guests), drain({ rules }));
    expect(migrations.map(({ vmid, target }) => `${vmid} ${target}`)).to.deep.equal(['101 pve3']);
  });

  it('leaves stopped guests behind if the node only reboots, and does not count them as unmet', () => {
    const guests = [vm(101, 'pve1', 10, 0), vm(102, 'pve1', 0, 0, { status: 'stopped' })];
    const { migrations, unmet } = makePlan(loaded(THREE, guests), drain({ leavesStoppedGuests: true }));
    expect(migrations.map(({ vmid }) => vmid)).to.deep.equal([101]);
    expect(unmet).to.deep.equal({ before: 1, after: 0 });
  });
});
