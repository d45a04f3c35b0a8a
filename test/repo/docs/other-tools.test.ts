import { expect } from 'chai';
import { validatePolicy } from '../../../src/api/validation/validate-manifest.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import { DOCUMENTED_MANIFESTS } from '../../support/documentation/documented-manifests.ts';

const PAGE = 'docs/guides/other-tools.md';

/** A guest as each tool creates it, in the order of the page's policies. */
const GUESTS = Object.entries({
  Terraform: { type: 'lxc', tags: ['terraform-fixed'] },
  'Cluster API': { pool: 'autoscaled' },
  Karpenter: { tags: ['karpenter-worker'] },
  Omni: { tags: ['machine-request.talos-default-workers'] },
  kubemox: { tags: ['kubemox'] },
  'a CI controller': { pool: 'ci-runners' },
  Veeam: { name: 'veeam-worker-pve1' },
  'a hosting panel': { pool: 'customers' },
} as const);

describe(PAGE, () => {
  const policies = DOCUMENTED_MANIFESTS.filter(({ page }) => page === PAGE).flatMap(({ objects }) => objects);

  for (const [position, [tool, traits]] of GUESTS.entries()) {
    it(`has a policy that excludes the guests of ${tool}, and no other guest`, () => {
      const validation = validatePolicy(policies[position]);
      if (validation.kind !== 'Valid') expect.fail(JSON.stringify(validation.problems));
      const cluster = loaded(['pve1', 'pve2'], [vm(101, 'pve1', 4, 0, traits), vm(102, 'pve1', 4)]);
      const { skipped } = makePlan(cluster, balanceSettings(validation.object.spec));
      expect(skipped.filter(({ block }) => block === 'Excluded').map(({ vmid }) => vmid)).to.deep.equal([
        101,
      ]);
    });
  }
});
