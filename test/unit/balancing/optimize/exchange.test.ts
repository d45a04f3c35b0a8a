import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { steadyCpuHistory } from '../../../support/balancing/cpu-histories.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

function planFor(guests: readonly Guest[], spec: object = {}) {
  const cluster = steadyNodes(guests);
  return planWith({ ...cluster, cpuHistory: steadyCpuHistory(cluster) }, spec);
}

const sized = (firstVmid: number, sizes: readonly number[]) =>
  sizes.map((gib, position) => vm(firstVmid + position, gib));

describe('the search for an exchange under the default policy', () => {
  /** pve1 is out of CPU, and uses 85% of its memory. */
  const busy = [ballast(100, 73, 16), vm(101, 12, 16)];

  it('makes room with small guests, although swaps with large ones that cannot begin are cheaper', () => {
    const { moves } = planFor([...busy, ballast(200, 39), ...sized(201, [12, 12, 12, 6, 4])]);
    expect(moves).to.deep.equal(['204 pve1', '101 pve2', '205 pve1']);
  });

  it('moves an idle guest off the busy node if that lets a swap begin, and says that it makes room', () => {
    const source = [ballast(100, 67.5, 16), vm(101, 12, 16), vm(102, 5.5)];
    const { moves, plan } = planFor([...source, ballast(200, 73), vm(201, 12), ballast(300, 83)]);
    expect(moves).to.deep.equal(['102 pve3', '201 pve1', '101 pve2']);
    expect(plan.migrations[0]?.purpose).to.match(/makes room on pve1/i);
    expect(plan.migrations[2]?.purpose).to.match(/relieves pve1/i);
  });

  it('uses five migrations, but begins no exchange that exceeds maxMigrations', () => {
    const guests = [...busy, ballast(200, 76.2), ...sized(201, [2.2, 2.2, 2.2, 2.2])];
    expect(planFor(guests).moves).to.have.lengthOf(5).and.include('101 pve2');
    expect(planFor(guests, { maxMigrations: 4 }).moves).to.deep.equal([]);
  });

  it('adds no migration to a swap that cures the node', () => {
    const { moves } = planFor([...busy, ballast(200, 73), ...sized(201, [6.5, 1.5, 1, 1])]);
    expect(moves).to.deep.equal(['201 pve1', '101 pve2']);
  });
});
