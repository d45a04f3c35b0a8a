import { expect } from 'chai';
import { createClusterDirectory } from '../../../../src/operator/coordination/cluster-directory.ts';
import { findCluster } from '../../../../src/operator/coordination/find-cluster.ts';
import { drainingMaintenance, policyWith } from '../../../support/policies/cluster-states.ts';

describe('findCluster', () => {
  it("says whether to recreate a policy or a maintenance if the object's PveCluster is missing", () => {
    const source = {
      cluster: () => undefined,
      policies: () => [],
      maintenances: () => [],
      directory: createClusterDirectory(),
    };
    expect(() => findCluster(policyWith(), source)).to.throw('create the policy again');
    expect(() => findCluster(drainingMaintenance(), source)).to.throw('create the maintenance again');
  });
});
