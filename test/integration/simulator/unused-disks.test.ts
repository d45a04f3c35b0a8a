// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import { withOldDisk } from '../../support/maintenance/old-storage.ts';
import { pveGet, pvePost, pveRequest } from '../../support/simulator/pve-request.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';

describe('the simulator, for a guest with an unused disk on an old storage,', () => {
  const running = runningSimulators();

  function start(...lab: Parameters<typeof withOldDisk>) {
    const { users: _, ...scenario } = withOldDisk(...lab);
    return running.start(scenario);
  }

  const ERRORS = [
    [{ disabled: true }, 'is disabled'],
    [{ deleted: true }, 'does not exist'],
    [{ nodes: ['pve1'] }, "is not available on node 'pve2'"],
    [{ nodes: ['pve2'] }, "is not available on node 'pve1'"],
  ] as const;

  for (const type of ['qemu', 'lxc'] as const) {
    const path = `/nodes/pve1/${type}/100/migrate`;
    const form = { target: 'pve2', ...(type === 'qemu' ? { online: '1' } : { restart: '1' }) };

    for (const [storage, error] of ERRORS) {
      it(`accepts the request, and aborts the task because the storage ${error} (${type})`, async () => {
        const simulator = await start({ storage, guest: { type } });
        const upid = await pvePost(simulator, path, form);
        await running.clock.advance(60_000);
        const log = await pveGet(simulator, `/nodes/pve1/tasks/${encodeURIComponent(upid)}/log`);
        expect(JSON.stringify(log)).to.include(`storage 'old' ${error}`);
        expect(simulator.cluster.guests()[0]).to.include({ node: 'pve1', status: 'running' });
      });
    }
  }

  it("allows every node in a VM's preconditions if the storage is disabled, and fails them if it is deleted", async () => {
    const simulator = await start({ storage: { disabled: true } });
    const path = '/nodes/pve1/qemu/100/migrate';
    expect(await pveGet(simulator, path))
      .to.have.property('allowed_nodes')
      .with.members(['pve2', 'pve3']);
    simulator.control.configureStorage('old', { deleted: true });
    expect(await pveRequest(simulator, path)).to.include({
      status: 500,
      reason: "storage 'old' does not exist",
    });
  });
});
