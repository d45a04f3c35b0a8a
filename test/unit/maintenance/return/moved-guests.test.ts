import { expect } from 'chai';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import { isMovedSinceFailure } from '../../../../src/maintenance/return/moved-guests.ts';
import { returnStateOf } from '../../../../src/maintenance/return/return-state.ts';
import type { MaintenanceContext } from '../../../../src/maintenance/state/maintenance-context.ts';
import type { Inventory } from '../../../../src/proxmox/inventory/inventory.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';

function move(source: string, target: string, outcome: HistoryEntry['outcome'], vmid = 100): HistoryEntry {
  const times = { startTime: '2027-01-01T00:00:00Z', endTime: '2027-01-01T00:01:00Z' };
  return { id: `${source}-${target}`, vmid, type: 'qemu', name: 'vm', source, target, outcome, ...times };
}

describe('a guest that is away from its home pve1', () => {
  const departure = move('pve1', 'pve2', 'Succeeded');
  const failedReturn = move('pve2', 'pve1', 'Failed');
  const cases: readonly (readonly [string, string | undefined, readonly HistoryEntry[], boolean])[] = [
    ['it has left the node on which its return failed', 'pve3', [failedReturn, departure], true],
    ['it is still where its return failed', 'pve2', [failedReturn, departure], false],
    ['its node is unknown', undefined, [failedReturn, departure], false],
    ['it was moved before the first attempt', 'pve3', [departure], false],
    ['it was moved after its departure had failed', 'pve3', [move('pve1', 'pve2', 'Failed')], false],
    ['its return has never started', 'pve3', [move('pve2', 'pve1', 'NotStarted'), departure], false],
    [
      "only another guest's return has failed",
      'pve3',
      [move('pve2', 'pve1', 'Failed', 101), departure],
      false,
    ],
    ['a later drain has moved it', 'pve3', [move('pve2', 'pve3', 'Succeeded'), failedReturn], false],
    ['it has left the node of its retreat', 'pve3', [departure, failedReturn], true],
  ];
  for (const [situation, node, history, isSkipped] of cases)
    it(`is ${isSkipped ? 'skipped' : 'not skipped'} by a return if ${situation}`, () => {
      expect(isMovedSinceFailure({ vmid: 100, home: 'pve1', node }, history)).to.equal(isSkipped);
    });

  it('is not skipped once a user has asked for a retry', () => {
    const guest = { vmid: 100, home: 'pve1', node: 'pve3' };
    expect(isMovedSinceFailure(guest, [failedReturn], [failedReturn.id])).to.equal(false);
  });
});

describe('a return in which somebody has moved one of two guests since its first attempt', () => {
  it('is due only for the other guest, and awaits no window for the moved guest', () => {
    const status = {
      homes: [{ node: 'pve1', guests: [100, 101] }],
      history: [move('pve2', 'pve1', 'Failed')],
    };
    const record = { status, object: { spec: { action: 'Return', windows: [] }, status } };
    const context = { record, scratch: {}, clock: { now: () => 0 } } as unknown as MaintenanceContext;
    const guests = [guest(100, 'pve3'), guest(101, 'pve2')];
    const inventory = { cluster: cluster({ nodes: [node('pve1')], guests }) } as Inventory;
    const state = returnStateOf(
      context,
      { name: 'pve1', state: 'Returning', since: '' },
      inventory,
      'Request',
    );
    const vmids = [state.absent, state.movedGuests].map((list) => list.map(({ vmid }) => vmid));
    expect([vmids, state.awaitsWindow]).to.deep.equal([[[101], [100]], false]);
  });
});
