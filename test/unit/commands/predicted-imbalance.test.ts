import { expect } from 'chai';
import { makePlan } from '../../../src/balancing/planner.ts';
import { verdict } from '../../../src/commands/plan/plan-table.ts';
import { plainStyle } from '../../../src/commands/terminal/style.ts';
import { summarize } from '../../../src/policy/status/policy-conditions.ts';
import { cluster, gib, guest, node, settings } from '../../support/balancing/cluster-model.ts';

describe('the summary of a plan that relieves a full node', () => {
  const full = cluster({
    nodes: [node('pve1', { memoryUsedGib: 124 }), node('pve2', { memoryUsedGib: 20 })],
    guests: [101, 102, 103].map((vmid) => guest(vmid, 'pve1', { memoryBytes: gib(30) })),
  });

  for (const strategy of ['Cslb', 'Optimize'] as const) {
    const plan = () => makePlan(full, settings({ strategy, relieveAbove: { cpu: 0.95, memory: 0.92 } }));

    it(`names the node's use and then the predicted imbalance in cslb plan, with ${strategy}`, () => {
      expect(verdict(plan(), plainStyle)).to.match(/pve1 uses .* would bring the imbalance to /);
    });

    it(`names the node's use and then the predicted imbalance in the policy's conditions, with ${strategy}`, () => {
      expect(summarize(plan())).to.match(/pve1 uses .* planned, to bring the imbalance to [\d.]+%\./);
    });
  }
});
