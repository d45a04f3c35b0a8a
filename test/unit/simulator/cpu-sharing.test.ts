// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import type { NodeDocument } from '../../../simulator/scenario/document.ts';
import { createWorld } from '../../support/simulator/scenarios.ts';

/** Starts a node of 8 CPUs, whose VMs and containers have 6 vCPUs and want so many cores. */
function nodeWith(wants: { qemu: number[]; lxc?: number[] }, settings: Partial<NodeDocument> = {}) {
  const guests = (['qemu', 'lxc'] as const)
    .flatMap((type) => (wants[type] ?? []).map((cpu) => ({ type, demand: { cpu } })))
    .map((guest, at) => ({ ...guest, vmid: 100 + at, node: 'pve1', cpus: 6, memory: '1Gi' }));
  const nodes = [{ name: 'pve1', cpus: 8, memory: '64Gi', base: { cpu: 0 }, ...settings }];
  const cluster = createWorld({ nodes, guests });
  const reportedCores = [...cluster.guests.values()].map(({ statistics }) => 6 * Number(statistics?.cpu));
  return { node: cluster.node('pve1'), reportedCores };
}

describe('a saturated simulated node', () => {
  it('cuts its busiest guests to equal parts, and serves the others in full', () => {
    expect(nodeWith({ qemu: [6, 4, 1.5, 0.5] }).reportedCores).to.deep.equal([3, 3, 1.5, 0.5]);
  });

  it('gives all containers together as much as all VMs', () => {
    expect(nodeWith({ qemu: [6], lxc: [3, 3, 3, 3] }).reportedCores).to.deep.equal([4, 1, 1, 1, 1]);
  });

  it('reports full CPU pressure from two runnable threads a CPU', () => {
    const pressureAt = (cores: number) =>
      nodeWith({ qemu: Array(4).fill(cores) }).node.history[0]?.cpuPressure;
    expect([2, 3, 4, 5].map(pressureAt)).to.deep.equal([0, 0.5, 1, 1]);
  });

  for (const [title, qemu, settings, loadAverage] of [
    ['the demand by default', [4, 4, 1], {}, 9],
    ['all vCPUs of each guest that is cut, with `backlogs`', [4, 4, 1], { backlogs: true }, 13],
    ['no backlog while every guest is served', [4, 3, 1], { backlogs: true }, 8],
    ['`tasksInIoWait` beside the demand', [4, 4, 1], { tasksInIoWait: 5 }, 14],
  ] as const) {
    it(`has a load average that counts ${title}`, () => {
      expect(nodeWith({ qemu: [...qemu] }, settings).node.loadAverage[0]).to.equal(loadAverage);
    });
  }
});
