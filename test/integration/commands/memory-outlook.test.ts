import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

describe('the strategy and the fullest target', () => {
  const labs = liveLabs();

  /** Runs a command on nodes of 32 GiB that use 2 GiB themselves. pve1 has three busy VMs, which each hold 6.14 GiB. */
  async function outputOf(command: readonly string[], spec: object): Promise<string> {
    const busy = [100, 101, 102].map((vmid) => vm(vmid, 'pve1', 8, { demand: { cpu: 1.2, memory: '6Gi' } }));
    const { users: _, ...scenario } = ordinaryCluster(busy, { nodes: nodes(3, 8, '32Gi') });
    const lab = await labs.start(scenario);
    const policy = {
      apiVersion: 'pve-cslb.io/v1alpha1',
      kind: 'BalancePolicy',
      metadata: { name: 'lab' },
      spec: { clusterRef: { name: 'lab' }, ...spec },
    };
    const file = labs.save('policy.json', JSON.stringify(policy));
    const { stdout } = await runCslb([...command, '--policy', file], { env: lab.env, clock: lab.clock() });
    return stdout;
  }

  const FULLEST = 'The fullest target, pve2, will use 25.4% of its memory.';

  it('are named by cslb balance', async () => {
    expect(await outputOf(['balance', '--dry-run'], {})).to.include(`Strategy: Cslb. ${FULLEST}`);
  });

  it('are named by cslb plan with Optimize, although memory has no weight', async () => {
    const spec = { strategy: 'Optimize', weights: { cpu: 1, memory: 0 } };
    expect(await outputOf(['plan'], spec)).to.include(`Strategy: Optimize. ${FULLEST}`);
  });

  for (const output of ['table', 'markdown']) {
    it(`are reduced to the strategy in the ${output} of a plan without migrations`, async () => {
      const text = await outputOf(['plan', '--output', output], { exclusions: { types: ['qemu'] } });
      expect(text).to.include('Strategy: Cslb.\n');
    });
  }
});
