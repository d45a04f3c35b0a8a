import { expect } from 'chai';
import { predictAfterRun } from '../../../../src/balancing/prediction/predicted-cluster.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

describe('the cluster that is predicted after a drain', () => {
  it('reverses a disabled replication job, and keeps it disabled', () => {
    const jobTo = (node: string) => ({ replicationTargets: [node], disabledReplicationTargets: [node] });
    const cluster = steadyNodes([vm(100, 4, 0, jobTo('pve2')), ballast(200, 4)]);

    expect(predictAfterRun(cluster, new Map([[100, 'pve2']])).guests[0]).to.deep.include(jobTo('pve1'));
  });

  it('has an HA guest only on its target, so that its rule does not explain why another guest stays', () => {
    const cluster = steadyNodes([vm(100, 60), vm(200, 4), ballast(201, 50), ballast(300, 70)]);
    const ha = { ...cluster.ha, services: [{ vmid: 200, node: 'pve2' }] };
    const rules = [
      { name: 'apart', type: 'AntiAffinity', guests: { vmids: [100, 200] } },
      { name: 'pin', type: 'Pin', guests: { vmids: [200] }, nodes: ['pve3'] },
    ];
    const spec = { strategy: 'Optimize', placement: { drainNodes: ['pve1'], rules } };

    expect(planWith({ ...cluster, ha }, spec).plan.skipped[0]).to.include({ vmid: 100, block: 'NoRoom' });
  });
});
