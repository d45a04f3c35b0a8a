// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import { GIB } from '../../../src/lib/bytes.ts';
import { createWorld } from '../../support/simulator/scenarios.ts';

describe("a simulated node's history", () => {
  it("has the mean of a minute's reports in each row", () => {
    const base = { memory: '2Gi' };
    const cluster = createWorld({ nodes: [{ name: 'pve1', cpus: 16, memory: '64Gi', base }], guests: [] });
    const node = cluster.node('pve1');
    const minuteStart = Math.ceil(cluster.now() / 60_000) * 60_000 + 60_000;
    cluster.timeline.advanceTo(minuteStart + 35_000);
    Object.assign(node, { base: { ...node.base, memoryBytes: 14 * GIB } });
    cluster.timeline.advanceTo(minuteStart + 130_000);
    expect(node.history.slice(-3).map(({ memoryUsedBytes }) => memoryUsedBytes / GIB)).to.deep.equal([
      2, 8, 14,
    ]);
  });
});
