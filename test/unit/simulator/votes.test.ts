// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';

import { createWorld } from '../../support/simulator/scenarios.ts';

describe('a simulated QDevice', () => {
  it('keeps a cluster quorate with half of an even number of nodes, or with any one of an odd number', () => {
    for (const [count, qdevice, needed] of [
      [2, false, 2],
      [2, true, 1],
      [3, false, 2],
      [3, true, 1],
      [4, true, 2],
    ] as const) {
      const nodes = Array.from({ length: count }, (_, index) => ({
        name: `pve${index + 1}`,
        cpus: 4,
        memory: '8Gi',
      }));
      const cluster = createWorld({ cluster: { qdevice }, nodes, guests: [] });
      const quorate = [...cluster.nodes.values()].map((node) => {
        const { quorate: isQuorate } = cluster;
        cluster.setPower(node, false);
        return isQuorate;
      });
      expect([count, qdevice, quorate.filter(Boolean).length]).to.deep.equal([
        count,
        qdevice,
        count - needed + 1,
      ]);
    }
  });
});
