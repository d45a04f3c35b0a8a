import { expect } from 'chai';
import { clusterResponses } from '../../../support/proxmox-api/proxmox-fixture.ts';
import { guest, inventoryOf, node, type Responses } from '../../../support/proxmox-api/recorded-inventory.ts';

/** Returns a cluster whose admin has requested the mode for pve1, and whose only HA guest is VM 100 there. */
function withRequest(nodeState: string, service: object): Responses {
  const responses = clusterResponses();
  const manager = responses['/cluster/ha/status/manager_status'].manager_status;
  manager.node_request = { pve1: { maintenance: 1 } };
  manager.node_status.pve1 = nodeState;
  manager.service_status = { 'vm:100': { node: 'pve1', state: 'started', ...service } };
  return responses;
}

describe("a node with guests in an admin's maintenance mode", () => {
  for (const [situation, nodeState, service, isHaMoving] of [
    ['has not noted the request', 'online', {}, true],
    ['has queued a migration', 'maintenance', { state: 'migrate', target: 'pve2' }, true],
    ['has queued a relocation', 'maintenance', { state: 'relocate', target: 'pve2' }, true],
    ['has found no other node for its guest', 'maintenance', {}, undefined],
    ['has only a stopped guest there', 'online', { state: 'stopped' }, undefined],
  ] as const)
    it(`${isHaMoving ? 'waits' : 'does not wait'} for HA if HA ${situation}`, async () => {
      const host = node(await inventoryOf(withRequest(nodeState, service)), 'pve1');
      expect(host).to.include({ availability: 'Maintenance', byRequest: true }).and.have.property('stats');
      expect(host?.isHaMoving).to.equal(isHaMoving);
    });

  for (const [situation, entry, isHaMoving] of [
    ['has yet to start on its target', { status: 'stopped' }, true],
    ['has just started on its target', { uptime: 1 }, true],
    ['has run on its target for a while', {}, undefined],
  ] as const)
    it(`${isHaMoving ? 'waits' : 'does not wait'} for HA if its guest ${situation}`, async () => {
      const responses = withRequest('maintenance', { node: 'pve2', maintenance_node: 'pve1' });
      const listed = responses['/cluster/resources'].find(({ vmid }: { vmid?: number }) => vmid === 100);
      Object.assign(listed, { node: 'pve2', ...entry });
      expect(node(await inventoryOf(responses), 'pve1')?.isHaMoving).to.equal(isHaMoving);
    });

  it('stays in that mode, without statistics, if its status cannot be read', async () => {
    const responses = withRequest('maintenance', {});
    responses['/nodes/pve1/status'] = {};
    const host = node(await inventoryOf(responses), 'pve1');
    expect(host).to.include({ availability: 'Maintenance', byRequest: true }).and.not.have.property('stats');
  });
});

describe('a guest that HA is moving', () => {
  const FAILURE = 'qmigrate failed';
  const THREE = [FAILURE, FAILURE, FAILURE];
  for (const [situation, tasks, isFailing, ageSeconds = 10] of [
    ['four failures', [...THREE, FAILURE], true],
    ['four failures and the start of a further attempt', [...THREE, FAILURE, 'qmigrate'], true],
    ['three failures', THREE, undefined],
    ['failures and a success', [...THREE, FAILURE, 'qmigrate OK'], undefined],
    ['the failures of two requests', [...THREE, 'hamigrate OK', FAILURE], undefined],
    ['failures and an attempt that outlasts them', [...THREE, FAILURE, 'qmigrate'], undefined, 120],
    ['failures during a backup that still runs', ['vzdump', ...THREE, FAILURE], undefined],
    ['failures during a backup that has ended', [...THREE, FAILURE, 'vzdump OK'], undefined],
  ] as const)
    it(`${isFailing ? 'counts' : 'does not count'} as failing after ${situation}`, async () => {
      const responses = withRequest('maintenance', { state: 'migrate', target: 'pve2' });
      const now = Math.floor((await inventoryOf(responses)).proxmoxTime / 1_000);
      responses['/cluster/tasks'] = tasks.map((task, at) => {
        const [type, status] = task.split(' ');
        const starttime = now - ageSeconds - 20 * (tasks.length - 1 - at);
        const upid = `UPID:pve1:00000001:00000001:${starttime.toString(16).toUpperCase()}:${type}:100:root@pam:`;
        return {
          upid,
          node: 'pve1',
          type,
          id: '100',
          user: 'root@pam',
          starttime,
          ...(status && { endtime: starttime + 5, status }),
        };
      });
      expect(guest(await inventoryOf(responses), 100)?.ha?.isMoveFailing).to.equal(isFailing);
    });
});
