import { expect } from 'chai';
import { systemClock } from '../../../../src/lib/clock.ts';
import { viewPlan } from '../../../../src/presentation/view-migrations.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { byOperator } from '../../../support/guards/balancers.ts';
import { showNode, using } from '../../../support/guards/small-cluster.ts';
import { startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { demoPolicy } from '../../../support/policies/demo-policy.ts';

describe("a policy's plan that awaits approval", () => {
  async function planned() {
    const balancer = byOperator({ mode: 'Approve' });
    await balancer.run(1);
    const outlook = () => viewPlan({ policy: balancer.world.policy(), maintenances: [] })?.outlook;
    const memory = balancer.status().nodes?.find(({ name }) => name === 'pve3')?.plannedMemory;
    const expected = `Strategy: Cslb. The fullest target, pve3, will use ${memory} of its memory.`;
    return { balancer, outlook, expected };
  }

  for (const command of ['plan', 'status']) {
    it(`has its strategy and its fullest target named by kubectl cslb ${command}`, async () => {
      const { balancer, expected } = await planned();
      const server = await startPolicyServer();
      try {
        const policy = demoPolicy(balancer.status());
        server.put(policy);
        const clock = { ...systemClock, now: balancer.world.clock.now };
        const { stdout } = await runKubectlCslb(server, [command, '-n', policy.metadata.namespace], {
          clock,
        });
        expect(stdout).to.include(expected);
      } finally {
        await server.close();
      }
    });
  }

  it('has its strategy and its fullest target named by its Event', async () => {
    const { balancer, expected } = await planned();
    expect(balancer.world.events.find(({ reason }) => reason === 'Planned')?.message).to.include(expected);
  });

  it('predicts its own target from the present load in the web UI when a later evaluation would choose other targets', async () => {
    const { balancer, outlook, expected } = await planned();
    expect(outlook()).to.equal(expected);
    showNode(balancer.proxmox, 'pve3', { ...using(30), memoryTotalBytes: gib(100) });
    await balancer.run(360);
    expect(outlook()).to.equal('Strategy: Cslb. The fullest target, pve3, will use 40.0% of its memory.');
  });
});
