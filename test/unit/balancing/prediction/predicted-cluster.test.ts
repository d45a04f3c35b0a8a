import { expect } from 'chai';
import { predictAfterRun } from '../../../../src/balancing/prediction/predicted-cluster.ts';
import { ballast, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

describe('the cluster that is predicted after a drain', () => {
  it('reverses a disabled replication job, and keeps it disabled', () => {
    const jobTo = (node: string) => ({ replicationTargets: [node], disabledReplicationTargets: [node] });
    const cluster = steadyNodes([vm(100, 4, 0, jobTo('pve2')), ballast(200, 4)]);

    expect(predictAfterRun(cluster, new Map([[100, 'pve2']])).guests[0]).to.deep.include(jobTo('pve1'));
  });
});
