import { expect } from 'chai';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { showOtherPolicy } from '../../../support/guards/balancers.ts';
import { holdByCommand, inFlight } from '../../../support/guards/earlier-work.ts';
import { changeGuest, showNode } from '../../../support/guards/small-cluster.ts';
import { killableReboot } from '../../../support/maintenance/killable-command.ts';
import {
  type Change,
  HARD_TO_MIGRATE,
  returnWorld,
  withOffline,
} from '../../../support/maintenance/return-world.ts';
import { showCluster } from '../../../support/proxmox-cluster/other-responses.ts';

describe('cslb reboot --end --return', () => {
  it('brings the guests home although the reboot had --no-return @extended', async () => {
    const reboot = killableReboot();
    const hasReturned = () => reboot.proxmox.guests.get(302)?.node === 'pve5';
    await reboot.run({ 'before-reboot': 'fail', 'no-return': true });
    expect(hasReturned()).to.equal(false);
    await reboot.endWithReturn();
    expect(hasReturned(), reboot.output()).to.equal(true);
  });

  it('says why a guest stays away from a defective home, instead of promising its return', async () => {
    const reboot = killableReboot();
    await reboot.run({ 'before-reboot': 'fail', return: true });
    const state = JSON.parse((await reboot.store.read()) ?? '');
    for (const node of state.maintenance.status.nodes)
      node.defect = { kind: 'Reset', time: formatTime(reboot.clock.now()) };
    await reboot.store.write(JSON.stringify(state));
    await reboot.endWithReturn();
    expect(reboot.output().replaceAll(/\s+/g, ' ')).to.match(/30\d \S+ stays? on pve\d: /);
  });
});

describe('the action Return', () => {
  it('ends the drain, brings all guests home, and says so once', async () => {
    const site = returnWorld('Return');
    await site.complete();
    expect(site.atHome()).to.deep.equal([100]);
    expect(site.result()).to.include('Every guest is back');
    expect(site.events().match(/Guests return to pve1\./g)).to.have.lengthOf(1);
  });

  it('moves a stopped guest, and one that is hard to migrate', async () => {
    const hardToMigrate = [HARD_TO_MIGRATE];
    const site = returnWorld('Return', {
      status: { hardToMigrate, homes: [{ node: 'pve1', guests: [100, 101] }] },
    });
    site.proxmox.addGuest(101, 'pve3', { status: 'stopped' });
    await site.complete();
    expect(site.atHome()).to.deep.equal([100, 101]);
    expect(site.entry()).to.not.have.property('message');
  });

  for (const [record, status] of [
    ['no homes', { homes: [] }],
    ['only the homes of an earlier object', { nodes: undefined }],
  ] as const) {
    it(`moves nothing, and says so, if its status has ${record}`, async () => {
      const site = returnWorld('Return', { status });
      await site.complete();
      expect(site.atHome()).to.deep.equal([]);
      expect(site.result()).to.include(record === 'no homes' ? 'moves nothing' : '100');
    });
  }

  it('names a guest that stays away with its reason, until a user has moved it', async () => {
    const site = returnWorld('Return');
    site.proxmox.prevents.set(100, 'it has a device');
    await site.complete();
    await site.pass(11);
    expect(site.result()).to.match(/100 vm-100 did not return: .*it has a device.*To move back: .*pve1/);
    expect(site.entry()?.message).to.include('stays on pve2');
    changeGuest(site.proxmox, 100, { node: 'pve1' });
    await site.pass(11);
    expect(site.result()).to.include('Every guest is back');
  });

  it('counts only the guests that are still away after a user has moved one home', async () => {
    const site = returnWorld('Return', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    site.proxmox.addGuest(101, 'pve3');
    for (const vmid of [100, 101]) site.proxmox.prevents.set(vmid, 'it has a device');
    await site.complete();
    expect(site.entry()?.guestsLeft).to.equal(2);
    changeGuest(site.proxmox, 100, { node: 'pve1' });
    await site.pass(11);
    expect(site.entry()?.guestsLeft).to.equal(1);
  });

  it('has no count of absent guests after all have returned', async () => {
    const site = returnWorld('Return');
    await site.complete();
    const counts = [];
    for (let minute = 0; minute < 12; minute += 1) {
      await site.pass(1);
      counts.push(site.entry()?.guestsLeft);
    }
    expect(new Set(counts)).to.deep.equal(new Set([undefined]));
  });

  it('waits for its node while that is offline, even if it has no guest to move', async () => {
    const site = returnWorld('Return', { status: { homes: [] } });
    showCluster(site.proxmox, withOffline('pve1'));
    await site.pass(3);
    expect(site.ready()).to.match(/^AwaitingNode: pve1 is not available/);
  });

  it('does not wait for a node that is online but accepts no guests, if it has no guest to move', async () => {
    const site = returnWorld('Return', { status: { homes: [] } });
    showCluster(site.proxmox, withOffline('pve3'));
    showNode(site.proxmox, 'pve1', {}, { noGuestsReason: 'receives no guests' });
    await site.complete();
    expect(site.result()).to.include('moves nothing');
  });

  it('calls every guest back if a user has moved the last one home during the return', async () => {
    const site = returnWorld('Return');
    site.shown.set(100, { lock: 'snapshot' });
    await site.pass(1);
    changeGuest(site.proxmox, 100, { node: 'pve1' });
    await site.complete();
    expect(site.result()).to.include('Every guest is back');
  });

  it('calls every guest back after a revert that had no guest to move', async () => {
    const site = returnWorld('Return');
    await site.complete();
    site.edit({ action: 'Drain', suspend: true });
    await site.pass(1);
    expect(site.entry()?.state).to.equal('Waiting');
    site.edit({});
    await site.pass(1);
    expect([site.atHome(), site.result()]).to.deep.equal([[100], 'Every guest is back on its node.']);
  });

  it('is a complete drain again if it is reverted while it awaits its node', async () => {
    const site = returnWorld('Return');
    showCluster(site.proxmox, withOffline('pve1'));
    await site.pass(1);
    site.edit({ action: 'Drain' });
    await site.pass(1);
    expect(site.ready()).to.match(/^Drained: /);
  });

  it('forgets the failures of an earlier return on its node, but not those on other nodes', async () => {
    const since = formatTime(Date.UTC(2026, 0, 1));
    const failingTargets = ['pve1', 'pve3'].map((node) => ({ node, since, failures: 2 }));
    const site = returnWorld('Return', { spec: { suspend: true }, status: { failingTargets } });
    await site.pass(1);
    expect(site.world.maintenance().status?.failingTargets).to.deep.equal(failingTargets.slice(1));
  });

  const makeHomeUnavailable: Change = ({ proxmox }) =>
    showNode(proxmox, 'pve1', {}, { noGuestsReason: 'receives no guests' });
  for (const [situation, change, ready] of [
    [
      'its node is offline',
      ({ proxmox }) => showCluster(proxmox, withOffline('pve1')),
      /^AwaitingNode: pve1 is not available.*five minutes\.$/,
    ],
    [
      'its node has just booted',
      ({ proxmox }) => showNode(proxmox, 'pve1', {}, { uptimeSeconds: 60 }),
      /^AwaitingNode: pve1 has just booted/,
    ],
    ['its node accepts no guests', makeHomeUnavailable, /^AwaitingNode: pve1 receives no guests/],
    [
      'it is suspended, although its node has a guest',
      ({ proxmox, edit }) => {
        proxmox.addGuest(101, 'pve1');
        edit({ suspend: true });
      },
      /^Suspended/,
    ],
    [
      'a command holds its node',
      ({ proxmox }) => holdByCommand(proxmox, 'pve1'),
      /^ClusterHeld: .* has pve1/,
    ],
    [
      'a policy still migrates',
      ({ world, proxmox }) => showOtherPolicy(world, { migrations: [inFlight(proxmox)] }),
      /^ClusterHeld: .* still migrates/,
    ],
    ['a guest is harmed', ({ harm }) => harm(), /^GuestHarmed/],
    [
      'a person holds the lock',
      ({ proxmox }) => Object.assign(proxmox.power, { lock: 'not tonight' }),
      /^ClusterHeld/,
    ],
    [
      'the lock cannot be written',
      ({ proxmox }) =>
        Object.assign(proxmox.power, { lockAnswer: { kind: 'Failed', message: 'cfs lock timeout' } }),
      /cfs lock timeout/,
    ],
  ] as const satisfies readonly (readonly [string, Change, RegExp])[]) {
    it(`waits if ${situation}`, async () => {
      const site = returnWorld('Return');
      change(site);
      await site.pass(3);
      expect(site.ready()).to.match(ready);
      expect([site.entry()?.state, site.proxmox.requests]).to.deep.equal(['Waiting', []]);
      expect(site.ready()).to.match(new RegExp(`^${site.entry()?.reason}: `));
    });
  }

  for (const [holds, template, reason] of [
    ['a guest', false, 'NodeUnavailable'],
    ['only a template', true, 'AwaitingNode'],
  ] as const) {
    it(`gives its node the reason ${reason} if that is offline and has ${holds}`, async () => {
      const site = returnWorld('Return');
      site.proxmox.addGuest(101, 'pve1', { template, status: 'stopped' });
      showCluster(site.proxmox, withOffline('pve1'));
      await site.pass(1);
      expect(site.entry()?.reason).to.equal(reason);
    });
  }

  it('does not wait for another node that has just booted, and that a command holds', async () => {
    const site = returnWorld('Return');
    holdByCommand(site.proxmox, 'pve3');
    showNode(site.proxmox, 'pve3', {}, { uptimeSeconds: 60 });
    await site.complete();
    expect(site.atHome()).to.deep.equal([100]);
  });

  for (const [wait, change, isQuick] of [
    ['a boot', ({ proxmox }) => showNode(proxmox, 'pve1', {}, { uptimeSeconds: 60 }), true],
    ['a suspension', ({ edit }) => edit({ suspend: true }), false],
  ] as const satisfies readonly (readonly [string, Change, boolean])[]) {
    it(`reads the cluster ${isQuick ? 'several times' : 'about once'} a minute during ${wait}`, async () => {
      const site = returnWorld('Return');
      change(site);
      await site.pass(1);
      expect(site.proxmox.calls.filter((call) => call === 'readInventory').length > 3).to.equal(isQuick);
    });
  }

  it('gets no more time for a locked guest from a migration that has failed', async () => {
    const site = returnWorld('Return', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    site.proxmox.addGuest(101, 'pve3');
    site.proxmox.course(101, { exitStatus: 'migration aborted', milliseconds: 600_000 });
    site.shown.set(100, { lock: 'snapshot' });
    expect(await site.complete()).to.be.below(32);
  });

  it('gives up on a locked guest after timeouts.drain', async () => {
    const site = returnWorld('Return');
    site.shown.set(100, { lock: 'snapshot' });
    expect(await site.complete()).to.be.within(20, 23);
  });

  it('waits for a locked guest for timeouts.drain after the last arrival @extended', async () => {
    const site = returnWorld('Return', { status: { homes: [{ node: 'pve1', guests: [100, 101] }] } });
    site.proxmox.addGuest(101, 'pve3');
    site.proxmox.aheadMs = 0;
    site.proxmox.course(101, { milliseconds: 600_000 });
    site.shown.set(100, { lock: 'snapshot' });
    expect(await site.complete()).to.be.within(30, 34);
    expect(site.events().match(/Guests return to pve1\./g)).to.have.lengthOf(1);
  });

  it('waits anew for a locked guest after the operator has been down', async () => {
    const site = returnWorld('Return');
    site.shown.set(100, { lock: 'snapshot' });
    await site.pass(2);
    site.world.restart();
    await site.world.clock.advance(3_600_000);
    expect(await site.complete()).to.be.within(20, 23);
  });
});
