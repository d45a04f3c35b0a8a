import { expect } from 'chai';
import { makePlan } from '../../../../../src/balancing/planner.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../../support/balancing/placement-settings.ts';

/**
 * Plans the drain of pve1 as a maintenance does, and counts how often the search looks at the clock.
 *
 * @param sizes For each node of 100 GiB, the GiB of its guests.
 */
function drain(sizes: readonly (readonly number[])[], overfill: 'Allow' | 'Never') {
  const nodes = sizes.map((_, at) => `pve${at + 1}`);
  const guests = sizes.flatMap((ofNode, node) =>
    ofNode.map((gib, at) => vm(100 + 10 * at + node, `pve${node + 1}`, gib)),
  );
  const settings = optimize({
    goals: ['Rules', 'Drain', 'Preferences'],
    relieveAbove: { cpu: 0.95, memory: 0.92 },
    placement: { drainNodes: ['pve1'], waitsForCapacity: overfill === 'Never' },
  });
  let looks = 0;
  const plan = makePlan(loaded(nodes, guests), settings, () => {
    looks += 1;
    return false;
  });
  return { plan, looks };
}

/** Annealing any of these clusters takes several times as many looks. */
const FEW_LOOKS = 200;

describe('the search for a drain of a small cluster', () => {
  const full = [4, 8, 16, 16, 8, 4, 8, 12, 4];
  /** The guests fit only if they fill the other nodes to 99%, and the greedy search misses that packing. */
  const tight = [
    [21, 21, 21, 12, 14],
    [14, 14, 12, 14, 21],
    [14, 14, 14, 21, 12],
    [12, 21, 12, 12],
  ];

  it('is short, and moves no guest, if the other nodes lack memory in sum', () => {
    const { plan, looks } = drain([full, full, full], 'Never');

    expect(plan.migrations).to.deep.equal([]);
    expect(looks).to.be.below(FEW_LOOKS);
  });

  it('is short if the other nodes lack memory in sum, even if they may be overfilled', () => {
    const { plan, looks } = drain([full, full, full], 'Allow');

    expect(plan.unmet.after).to.be.above(0);
    expect(looks).to.be.below(FEW_LOOKS);
  });

  it('is short, and moves no guest, if the guests fit only above relieveAbove', () => {
    const { plan, looks } = drain(tight, 'Never');

    expect(plan.migrations).to.deep.equal([]);
    expect(looks).to.be.below(FEW_LOOKS);
  });

  it('finds a tight packing above relieveAbove if the other nodes may be overfilled', () => {
    expect(drain(tight, 'Allow').plan.unmet.after).to.equal(0);
  });
});
