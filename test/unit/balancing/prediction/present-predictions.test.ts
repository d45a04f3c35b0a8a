import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import { withPresentPredictions } from '../../../../src/balancing/prediction/present-predictions.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`the present predictions of an earlier plan of ${strategy}`, () => {
    const OTHERS = [ballast(101, 45), ballast(200, 45), ballast(300, 20)];
    const { plan, settings, cluster } = planWith(steadyNodes([vm(100, 25), ...OTHERS]), { strategy });
    const hostPercent = Math.round(100 * (plan.nodes[2]?.memoryUsedShare ?? 0)) - 20;

    /** Returns the predicted imbalance, and the GiB that the guests of each node are predicted to use. */
    function predict(present: Cluster) {
      const { predicted, nodes } = withPresentPredictions(plan, { cluster: present, settings });
      const gib = nodes.map(
        ({ planned }) => planned && Math.round(100 * (planned.memoryUsedShare ?? 0)) - hostPercent,
      );
      return { imbalance: predicted.value, gib };
    }

    it("equal the plan's own while nothing has changed", () => {
      expect(predict(cluster)).to.deep.equal({ imbalance: plan.predicted.value, gib: [45, undefined, 45] });
    });

    it('count what the guest and its target use now', () => {
      const grown = [...OTHERS, ballast(301, 10)];
      const result = planWith(steadyNodes([vm(100, 30, 0, { node: 'pve3' }), ...grown]), { strategy }).plan;
      expect(predict(steadyNodes([vm(100, 30), ...grown]))).to.deep.equal({
        imbalance: result.imbalance.value,
        gib: [45, undefined, 60],
      });
    });

    it('leave out a guest that somebody has deleted, or moved elsewhere', () => {
      for (const guests of [OTHERS, [vm(100, 25, 0, { node: 'pve2' }), ...OTHERS]])
        expect(predict(steadyNodes(guests)).gib).to.deep.equal([45, undefined, 20]);
    });

    it('leave out a guest that has been excluded, but not a guest that a backup holds', () => {
      expect(predict(steadyNodes([ballast(100, 25), ...OTHERS])).gib).to.deep.equal([70, undefined, 20]);
      expect(predict(steadyNodes([vm(100, 25, 0, { lock: 'backup' }), ...OTHERS])).gib).to.deep.equal([
        45,
        undefined,
        45,
      ]);
    });

    it('count a guest whose configuration cannot be read for the moment', () => {
      const unread = vm(100, 25, 0, { examination: { kind: 'Unread', detail: 'timed out' } });
      expect(predict(steadyNodes([unread, ...OTHERS])).gib).to.deep.equal([45, undefined, 45]);
    });

    it('are absent while the target cannot be read, but not for a node that the plan does not use', () => {
      const without = (name: string) => ({
        ...cluster,
        nodes: cluster.nodes.map((node) =>
          node.name === name
            ? ({ name, availability: 'Unknown', detail: 'timed out', uptimeSeconds: 0 } as const)
            : node,
        ),
      });
      expect(predict(without('pve3'))).to.deep.equal({
        imbalance: undefined,
        gib: [undefined, undefined, undefined],
      });
      expect(predict(without('pve2'))).to.deep.equal({ imbalance: 0, gib: [45, undefined, 45] });
    });
  });
}

describe('the present predictions of an earlier plan with minimumGain: 0%', () => {
  for (const [scores, busyCpus] of [
    ["pve-cslb's scores", 8],
    ['the scores of real use, while a load average exceeds the cores', 15],
  ] as const) {
    it(`use ${scores}, as the present imbalance does`, () => {
      const guests = [vm(100, 10, 3), ballast(101, 50, busyCpus), ballast(200, 20), ballast(300, 20)];
      const present = planWith(steadyNodes(guests), { stabilization: { minimumGain: '0%' } });

      expect(present.moves).to.deep.equal(['100 pve2']);
      expect(withPresentPredictions(present.plan, present).predicted).to.deep.equal(present.plan.predicted);
    });
  }
});
