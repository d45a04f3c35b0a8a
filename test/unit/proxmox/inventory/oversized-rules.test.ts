// @extended: It is slow.
import { expect } from 'chai';
import { readInventory } from '../../../../src/proxmox/inventory/inventory.ts';
import { createSnapshotReader } from '../../../../src/proxmox/snapshots/snapshot.ts';
import { largeClusterResponses } from '../../../support/proxmox-api/large-cluster.ts';
import { operatorError } from '../../../support/proxmox-api/proxmox-client.ts';

/** A cluster of 5,000 guests, all in HA, with rules that each keep `members` guests apart. */
function inventoryWith(rules: number, members: number) {
  const responses = largeClusterResponses(100, 5_000);
  const sids = Array.from({ length: 5_000 }, (_, index) => `${index % 4 === 0 ? 'ct' : 'vm'}:${100 + index}`);
  const resourcesOf = (rule: number) => sids.slice((rule * members) % 5_000).slice(0, members);
  return readInventory(
    createSnapshotReader({
      responses: {
        ...responses,
        '/cluster/ha/resources': sids.map((sid) => ({ sid, state: 'started' })),
        '/cluster/ha/rules': Array.from({ length: rules }, (_, rule) => ({
          rule: `apart-${rule}`,
          type: 'resource-affinity',
          affinity: 'negative',
          resources: resourcesOf(rule).join(','),
        })),
      },
    }),
  );
}

describe('the size of a cluster that can be planned for', () => {
  it('has room for a thousand rules', async () => {
    expect((await inventoryWith(1_000, 5)).cluster.guests).to.have.lengthOf(5_000);
  });

  it('is limited so that one plan cannot starve the others', async () => {
    const error = await operatorError(inventoryWith(20, 5_000));
    expect(error.code).to.equal('UnexpectedAnswer');
    expect(error.message).to.contain('keep 5000 guests apart').and.to.contain('split them');
  });

  it('ends at 250 nodes', async () => {
    const responses = largeClusterResponses(251, 1_000);
    expect((await operatorError(readInventory(createSnapshotReader({ responses })))).message).to.contain(
      'The cluster has 251 nodes, which is too large to be balanced: cslb supports at most 250.',
    );
  });
});
