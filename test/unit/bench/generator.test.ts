// @extended: It tests a tool, and not the product.
import { expect } from 'chai';
import { FAMILIES, findFamily } from '../../../bench/planner/families.ts';
import { generateCase } from '../../../bench/planner/generator.ts';
import { evaluatePlan } from '../../../bench/planner/oracle/verdict.ts';
import { planGreedily } from '../../../bench/planner/reference/greedy.ts';

const SIZE = { nodes: 8, guests: 120 };

describe('the generator of planner cases', () => {
  for (const family of FAMILIES) {
    it(`is deterministic for each seed, and yields an imbalanced case (${family.name})`, () => {
      const made = generateCase(family, SIZE, 1);
      expect(generateCase(family, SIZE, 1)).to.deep.equal(made);
      expect(generateCase(family, SIZE, 2)).to.not.deep.equal(made);
      expect(made.reachable).to.equal(true);
      expect(made.cluster.nodes).to.have.lengthOf(SIZE.nodes);
      expect(made.cluster.guests).to.have.lengthOf(SIZE.guests);
      const { spreads, undrained } = evaluatePlan(made.cluster, made.settings, []);
      const isBusy = Math.max(spreads.before.cpu, spreads.before.memory) > made.settings.tolerance;
      expect(isBusy || undrained.before > 0).to.equal(true);
    });

    it(`puts as much on each node as its guests take (${family.name})`, () => {
      const { cluster } = generateCase(family, SIZE, 1);
      for (const node of cluster.nodes) {
        if (node.availability !== 'Online') throw new Error(`${node.name} is away`);
        const guests = cluster.guests.filter((guest) => guest.node === node.name);
        const memory = guests.reduce((sum, guest) => sum + guest.memoryBytes, 2 * 2 ** 30);
        const busy = guests.reduce((sum, guest) => sum + guest.cpuUsedShare * guest.cpuCount, 0.5);
        expect(node.stats.memoryUsedBytes).to.be.closeTo(memory, 2 ** 20);
        expect(node.stats.cpuUsedShare * node.stats.cpuThreads).to.be.closeTo(busy, 1e-6);
        expect(node.stats.memoryUsedBytes).to.be.below(node.stats.memoryTotalBytes);
      }
    });
  }

  it('keeps rules or breaks them, drains a node or fills it, as the family says', () => {
    const violations = (name: string) => {
      const { cluster, settings } = generateCase(findFamily(name), SIZE, 1);
      return evaluatePlan(cluster, settings, []).violations.before;
    };
    expect(violations('rules-kept')).to.equal(0);
    expect(violations('rules-broken')).to.be.above(2);
    const newNode = generateCase(findFamily('new-node'), SIZE, 1).cluster;
    expect(newNode.guests.filter(({ node }) => node === newNode.nodes.at(-1)?.name)).to.deep.equal([]);
    const drain = generateCase(findFamily('tight-drain'), SIZE, 1);
    expect(evaluatePlan(drain.cluster, drain.settings, []).undrained.before).to.be.above(2);
  });

  it('makes cases of 2 to 100 nodes and of 10 to 10,000 guests', () => {
    for (const [nodes, guests] of [
      [2, 10],
      [100, 10_000],
    ] as const) {
      const { cluster } = generateCase(findFamily('equal'), { nodes, guests }, 1);
      expect([cluster.nodes.length, cluster.guests.length]).to.deep.equal([nodes, guests]);
    }
  });

  it('has a greedy baseline that moves each guest once, to an allowed node', () => {
    const made = generateCase(findFamily('rules-broken'), SIZE, 1);
    const { forbidden, violations, again } = evaluatePlan(made.cluster, made.settings, planGreedily(made));
    expect(again).to.equal(0);
    expect(forbidden.filter(({ what }) => !what.includes('keeps it apart'))).to.deep.equal([]);
    expect(violations.after).to.be.below(violations.before);
  });
});
