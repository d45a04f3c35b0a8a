// @extended: It is slow.
import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import { chooseNodes } from '../../../../src/balancing/new-guest/choose-node.ts';
import { modelNewGuest } from '../../../../src/balancing/new-guest/new-guest.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { gib, settings } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';

/** Three nodes, of which `small` has 4 CPUs, with idle guests of 4 CPUs each. */
function idleCluster(guests: Readonly<Record<string, number>>, memoryGib: number): Cluster {
  const all = Object.entries(guests).flatMap(([name, count], node) =>
    Array.from({ length: count }, (_, guest) => vm(100 * (node + 1) + guest, name, memoryGib)),
  );
  const { nodes, ...cluster } = loaded(Object.keys(guests), all);
  return {
    ...cluster,
    nodes: nodes.map((node) =>
      node.availability === 'Online' && node.name === 'small'
        ? { ...node, stats: { ...node.stats, cpuThreads: 4 } }
        : node,
    ),
  };
}

describe('the CPUs that guests are configured with', () => {
  const uneven = idleCluster({ large: 8, other: 8, small: 2 }, 10);

  it('limit what a plan for balance gives a node', () => {
    const comingWith = (cpuOvercommitShare?: number) => {
      const placement = cpuOvercommitShare === undefined ? {} : { cpuOvercommitRatio: cpuOvercommitShare };
      const { migrations } = makePlan(uneven, optimize({ placement }));
      return migrations.filter(({ target }) => target === 'small').length;
    };

    expect(comingWith()).to.be.above(1);
    expect(comingWith(3)).to.equal(1);
    // The node already exceeds the ratio, and keeps its guests.
    expect(comingWith(1)).to.equal(0);
    expect(makePlan(uneven, optimize({ placement: { cpuOvercommitRatio: 1 } })).migrations).to.deep.equal([]);
  });

  it('limit what Cslb gives a node', () => {
    const placement = { rules: [], drainNodes: [], memoryReserveFraction: 0, cpuOvercommitRatio: 1 };
    const { migrations } = makePlan(uneven, settings({ placement }));

    expect(migrations.filter(({ target }) => target === 'small')).to.deep.equal([]);
  });

  it('keep idle new guests from filling the smallest node', () => {
    const cluster = idleCluster({ large: 4, other: 4, small: 1 }, 10);
    const request = {
      ...{ memoryBytes: gib(2), cpuCount: 4, disk: undefined, tags: undefined, pool: undefined },
      like: undefined,
    };
    const chosen = (cpuOvercommitShare?: number) => {
      const placement = cpuOvercommitShare === undefined ? {} : { cpuOvercommitRatio: cpuOvercommitShare };
      const given = optimize({ tolerance: 0.5, placement });
      const choices = chooseNodes(modelNewGuest(cluster, request, given), 4, given);
      return choices.filter(({ best }) => best?.name === 'small').length;
    };

    expect(chosen()).to.equal(4);
    expect(chosen(2)).to.equal(1);
    expect(chosen(1)).to.equal(0);
  });
});
