import { expect } from 'chai';
import { findProblems } from '../../../src/presentation/problems/find-problems.ts';
import { createPolicyWorld } from '../../support/policies/policy-world.ts';

describe('the problem list during a drain', () => {
  for (const [situation, node, kinds] of [
    ['also reports a broken rule', 'pve2', ['DrainStuck', 'RuleBroken']],
    ['does not mistake the remaining guests for a broken rule', 'pve3', ['DrainStuck']],
  ] as const) {
    it(situation, async () => {
      const world = createPolicyWorld(3, 2);
      world.proxmox.addGuest(900, 'pve2');
      world.proxmox.addGuest(901, node);
      const rules = [{ name: 'db', type: 'AntiAffinity', guests: { vmids: [900, 901] } }] as const;
      world.apply('lab', {
        spec: { mode: 'DryRun', strategy: 'Optimize', placement: { drainNodes: ['pve1'], rules } },
      });
      await world.run(120_000);
      const problems = findProblems(
        { name: 'lab', policy: world.policy(), maintenances: [] },
        world.clock.now(),
      );
      expect(problems.map(({ kind }) => kind)).to.deep.equal(kinds);
    });
  }
});
