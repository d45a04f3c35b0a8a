import { expect } from 'chai';
import type { NodeMaintenanceStatus } from '../../../src/api/generated/node-maintenance.ts';
import { recoverHold } from '../../../src/maintenance/hold/hold.ts';
import type { Maintenance } from '../../../src/maintenance/state/maintenance.ts';

describe('recoverHold after a user has removed the status', () => {
  const metadata = { name: 'kernel', uid: 'the-same' };
  const LOCK_ONLY = { node: 'pve1', lockId: 'lock-1' };

  function recovered(hold: NonNullable<NodeMaintenanceStatus['hold']>) {
    const remembered = { metadata, status: { nodes: [], hold } } as unknown as Maintenance;
    return recoverHold({ metadata: remembered.metadata }, { remembered }).hold;
  }

  it('does not restore a hold with only the lock, because the lock itself says whether it is still held', () =>
    expect(recovered(LOCK_ONLY)).to.equal(undefined));

  it('restores a hold that records cordons, because nothing else may name them', () => {
    const hold = { ...LOCK_ONLY, cordoned: [{ cluster: 'prod', name: 'worker-1', uncordon: true }] };
    expect(recovered(hold)).to.deep.equal(hold);
  });
});
