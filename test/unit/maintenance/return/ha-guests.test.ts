import { expect } from 'chai';
import type { HaService } from '../../../../src/balancing/model/high-availability.ts';
import { absentNode, haService } from '../../../support/balancing/cluster-model.ts';
import { type ReturnWorld, returnWorld } from '../../../support/maintenance/return-world.ts';
import { showCluster } from '../../../support/proxmox-cluster/other-responses.ts';

const AFTER_MODE = { status: { nodeInHaMode: 'pve1' } };
const STAYS = '101 vm-101 is on pve3, and was on pve1: HA returns no guest without failback.';

function showMode(site: ReturnWorld, byRequest: boolean): void {
  const home = { ...absentNode('pve1', 'Maintenance'), uptimeSeconds: 86_400, byRequest };
  showCluster(site.proxmox, (cluster) => ({
    ...cluster,
    nodes: [...cluster.nodes.filter(({ name }) => name !== 'pve1'), home],
  }));
}

function addHaGuest(site: ReturnWorld, traits: Partial<HaService>): void {
  site.proxmox.addGuest(101, 'pve3');
  site.shown.set(101, { ha: haService(traits) });
}

describe("a return to a node in HA's maintenance mode", () => {
  for (const [action, byRequest, reason, isStalled] of [
    ['Reboot', true, 'NodeUnavailable', true],
    ['Return', true, 'AwaitingNode', false],
    ['Return', false, 'AwaitingNode', false],
  ] as const)
    it(`${isStalled ? 'stalls' : 'waits'} for the action ${action} if the mode is ${byRequest ? 'requested' : 'ending'}`, async () => {
      const site = returnWorld(action);
      showMode(site, byRequest);
      await site.pass(1);
      const { conditions = [] } = site.world.maintenance().status ?? {};
      expect(site.ready()).to.include(`${reason}: `).and.not.include('five minutes');
      expect(site.ready().includes('node-maintenance disable pve1')).to.equal(byRequest);
      expect(conditions.some(({ type }) => type === 'Stalled')).to.equal(isStalled);
    });

  it('waits for HA if an interrupted reboot finds that the mode is ending', async () => {
    const site = returnWorld('Reboot');
    showMode(site, true);
    await site.pass(1);
    showMode(site, false);
    await site.pass(2);
    expect(site.ready()).to.include('HaBusy: ');
  });
});

describe('a return beside a guest that HA has moved', () => {
  it('names that guest after a reboot if it has no failback, and does not call all guests back', async () => {
    const site = returnWorld('Reboot', AFTER_MODE);
    addHaGuest(site, { maintenanceNode: 'pve1', failback: false });
    await site.finishTurn();
    expect(site.entry()?.message).to.include(STAYS);
    expect(site.entry()?.guestsLeft).to.equal(1);
    expect(site.events()).not.to.include('All guests have returned');
  });

  it('does not name that guest if the maintenance has not met the mode', async () => {
    const site = returnWorld('Return');
    addHaGuest(site, { maintenanceNode: 'pve1', failback: false });
    await site.complete();
    expect(site.result()).to.equal('Every guest is back on its node.');
  });

  it('names that guest once after a drain if it has no failback', async () => {
    const site = returnWorld('Return', AFTER_MODE);
    addHaGuest(site, { maintenanceNode: 'pve1', failback: false });
    await site.complete();
    expect(site.result()?.split(STAYS)).to.have.lengthOf(2);
    expect(site.entry()).not.to.have.any.keys('message', 'guestsLeft');
  });

  for (const [situation, traits, state] of [
    ['is bringing that guest back', { target: 'pve1' }, 'Returning'],
    ['keeps failing to bring that guest back', { target: 'pve1', isMoveFailing: true }, 'Done'],
    ['moves that guest to another node', { target: 'pve2' }, 'Done'],
  ] as const)
    it(`is ${state} while HA ${situation}`, async () => {
      const site = returnWorld('Return');
      addHaGuest(site, { state: 'migrate', ...traits });
      await site.pass(10);
      expect([site.atHome(), site.entry()?.state]).to.deep.equal([[100], state]);
    });
});
