// @extended: It is slow.
import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { havingLeft } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../../support/balancing/placement-settings.ts';

const NODES = Array.from({ length: 20 }, (_, index) => `pve${index}`);

/** Fills each node but pve0 with `count` guests, to `usedGib` of its 100 GiB. Their VMIDs start at 1000. */
function others(
  usedGib: (node: number) => number,
  count = 20,
  traits: Partial<Guest> = {},
): readonly Guest[] {
  return NODES.slice(1).flatMap((name, node) =>
    Array.from({ length: count }, (_, each) =>
      vm(1_000 + count * node + each, name, usedGib(node) / count, 0, traits),
    ),
  );
}

/** Plans the drain of pve0 as a maintenance does. */
function drain(guests: readonly Guest[], { placement, ...traits }: OptimizeTraits = {}) {
  const settings = optimize({
    goals: ['Rules', 'Drain', 'Preferences'],
    relieveAbove: { cpu: 0.95, memory: 0.92 },
    placement: { drainNodes: ['pve0'], waitsForCapacity: true, ...placement },
    ...traits,
  });
  return makePlan(loaded(NODES, guests), settings);
}

describe('the drain of a node in a large cluster', () => {
  const container = vm(2, 'pve0', 4, 0, { type: 'lxc' });

  it('gives reasons only for the guests of that node, however uneven the others are', () => {
    const bystanders = [...others((node) => (node < 10 ? 80 : 20)), vm(3, 'pve1', 1, 0, { type: 'lxc' })];
    const { migrations, skipped } = drain([vm(1, 'pve0', 4), container, ...bystanders]);

    expect(migrations.map(({ vmid }) => vmid)).to.deep.equal([1]);
    expect(skipped.map(({ vmid }) => vmid)).to.deep.equal([2]);
  });

  it('moves guests of other nodes if only that makes room', () => {
    const { migrations, unmet } = drain([vm(1, 'pve0', 14), ...others(() => 84)]);

    expect(unmet.after).to.equal(0);
    expect(migrations.at(-1)).to.include({ vmid: 1 });
    expect(migrations).to.have.lengthOf(3);
  });

  it('repairs a required rule among other nodes too', () => {
    const placement = { rules: [rule('AntiAffinity', [1_000, 1_001])] };
    const { migrations, unmet } = drain([vm(1, 'pve0', 4), ...others(() => 40)], { placement });

    expect(unmet).to.deep.equal({ before: 2, after: 0 });
    expect(migrations).to.have.lengthOf(2);
  });

  it('moves no other guest if it may overfill and the nodes lack room in sum', () => {
    const leaving = Array.from({ length: 10 }, (_, each) => vm(1 + each, 'pve0', 5));
    const { migrations } = drain([...leaving, ...others(() => 91, 200)], {
      placement: { waitsForCapacity: false },
    });

    expect(migrations.map(({ source }) => source)).to.deep.equal(leaving.map(({ node }) => node));
  });

  it('explains its own guest first if more guests stay than a policy explains @extended', () => {
    const huge = vm(9_000, 'pve0', 95);
    const guests = [huge, ...others((node) => (node === 0 ? 10 : 80), 60, havingLeft(...NODES))];
    const { skipped } = drain(guests, { goals: ['Drain', 'Balance'] });

    expect(skipped.find(({ vmid }) => vmid === 9_000)?.block).to.equal('NoRoom');
  });
});

describe("the work for a maintenance's drain of six full nodes", () => {
  const SIX = NODES.slice(0, 6);

  /** Counts how often the search asks for the time, which annealing does once per 100 random changes. */
  function countedDrain(leaving: readonly Guest[], usedGib: number) {
    const residents = others(() => usedGib, 30).filter(({ node }) => SIX.includes(node));
    const settings = optimize({
      goals: ['Rules', 'Drain', 'Preferences'],
      relieveAbove: { cpu: 0.95, memory: 0.92 },
      placement: { drainNodes: ['pve0'] },
    });
    let checks = 0;
    const plan = makePlan(loaded(SIX, [...leaving, ...residents]), settings, () => {
      checks += 1;
      return false;
    });
    return { plan, checks };
  }

  it('ends soon after other guests have made room', () => {
    const { plan, checks } = countedDrain([vm(1, 'pve0', 14)], 84);

    expect(plan.unmet.after).to.equal(0);
    expect(checks).to.be.below(1_000);
  });

  it('has no annealing if the other nodes lack the memory in sum', () => {
    const { plan, checks } = countedDrain(
      Array.from({ length: 30 }, (_, each) => vm(1 + each, 'pve0', 3)),
      90,
    );

    expect(plan.migrations).not.to.deep.equal([]);
    expect(checks).to.be.below(1_000);
  });
});
