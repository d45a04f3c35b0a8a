// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { RETRY_NODES, STOPPED } from '../../../src/api/resource.ts';
import { badBootSites } from '../../support/maintenance/bad-boot-site.ts';
import {
  container,
  HA,
  MAINTENANCE_PRIVILEGES,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { sampled, searchUnless } from '../../support/properties/searches.ts';

const RESTART = { migration: { containers: 'Restart', localDisks: true } };
const REBOOT = { action: 'Reboot', nodes: ['pve1'], onlyIf: 'Always', ...RESTART };
const DRAIN = { action: 'Drain', nodes: ['pve1'], ...RESTART };
const OTHERS = [vm(201, 'pve2', 4), vm(301, 'pve3', 8)];

type Site = Awaited<ReturnType<ReturnType<typeof badBootSites>>>;

const movesOf = (site: Site, vmid: number) =>
  site.migrations.filter((move) => move.vmid === vmid).map(({ source, target }) => `${source}>${target}`);
const untilDownOn = (site: Site, vmid: number, node: string) =>
  site.until(() => site.nodeOf(vmid) === node && site.failedStarts(vmid) > 0);

describe('a container that does not start at home after a reboot', () => {
  const open = badBootSites();

  async function failAtHome(guests = [container(101, 'pve1', 2)], changes: Partial<ScenarioDocument> = {}) {
    const site = await open([...guests, ...OTHERS], changes);
    site.control.addBootFault({ node: 'pve1', failContainerStarts: true });
    site.maintain(REBOOT);
    await untilDownOn(site, 101, 'pve1');
    return site;
  }

  for (const [lab, guests] of Object.entries({
    'only containers return': [container(101, 'pve1', 2), container(102, 'pve1', 1)],
    'it has a tie, and a VM returns too': [
      container(101, 'pve1', 2, { tags: ['opentofu'] }),
      vm(103, 'pve1', 2),
    ],
    'it has a local disk': [container(101, 'pve1', 2, ON_ZFS)],
  }))
    it(`runs on its last node within two minutes if ${lab}, and returns after a repair and a retry${searchUnless(lab === 'it has a tie, and a VM returns too')}`, async () => {
      const site = await open([...guests, ...OTHERS]);
      site.control.addBootFault({ node: 'pve1', failContainerStarts: true });
      site.maintain(REBOOT);
      await site.until(() => site.failedStarts(101) + site.failedStarts(102) > 0);
      const [vmid = 0] = site.down();
      const { source } = site.migrations.at(-1) ?? {};
      await site.pass(2);
      expect(site.down()).to.deep.equal([]);
      await site.pass(120);
      expect(movesOf(site, vmid)).to.deep.equal([`pve1>${source}`, `${source}>pve1`, `pve1>${source}`]);
      expect(site.condition('Stalled')?.message).to.contain(
        `failed to start on pve1 (startup for container '${vmid}' failed) after its migration from ${source} to pve1, but started on another node. It is now on ${source}.`,
      );
      expect(
        site
          .maintenance()
          .history?.slice(0, 2)
          .map(({ outcome, purpose }) => [outcome, purpose])[0],
      ).to.deep.equal(['Succeeded', 'It did not start on pve1, so it goes back to where it ran.']);
      const tiedVmids = guests.flatMap((guest) => (guest.tags ? guest.vmid : []));
      expect(site.maintenance().displaced?.map((guest) => guest.vmid) ?? []).to.deep.equal(tiedVmids);

      site.control.repairNode('pve1');
      site.change({}, { [RETRY_NODES]: 'once' });
      await site.complete();
      expect(guests.map((guest) => site.nodeOf(guest.vmid))).to.deep.equal(guests.map(() => 'pve1'));
      expect(site.down()).to.deep.equal([]);
    });

  it('is not sent home again by an acceptance alone @search', async () => {
    const site = await failAtHome();
    await site.pass(5);
    site.accept();
    await site.pass(60);
    expect(site.condition('Stalled')).to.include({ reason: 'NodeDegraded' });
    expect(site.failedStarts(101)).to.equal(1);
    expect(site.down()).to.deep.equal([]);
  });

  it('stays where it is during a stop, keeps its tie, and goes back once the stop ends', async () => {
    const site = await failAtHome([container(101, 'pve1', 2, { tags: ['opentofu'] })]);
    site.change({}, { [STOPPED]: 'now' });
    await site.pass(60);
    expect(movesOf(site, 101)).to.have.lengthOf(2);
    expect(site.warnings('GuestHarmed').join()).to.contain('`pct migrate 101 pve2` on pve1');
    site.change({}, {});
    await site.pass(2);
    expect([site.nodeOf(101), site.down()]).to.deep.equal(['pve2', []]);
    expect(site.maintenance().displaced).to.have.lengthOf(1);
    site.control.repairNode('pve1');
    site.change({}, { [RETRY_NODES]: 'once' });
    await site.complete();
    expect(site.nodeOf(101)).to.equal('pve1');
  });

  it('waits while its last node is offline, and says so', async () => {
    const site = await failAtHome();
    site.control.setNodeOffline('pve2');
    await site.pass(10);
    expect(movesOf(site, 101)).to.have.lengthOf(2);
    expect(site.condition('Stalled')?.message).to.contain(
      'It is migrated back if, within three hours of its arrival, pve2 is online',
    );
    site.control.setNodeOnline('pve2');
    await site.pass(6);
    expect(site.nodeOf(101)).to.equal('pve2');
    expect(site.down()).not.to.include(101);
  });

  it('waits while its configuration cannot be read, and names that cause too', async () => {
    const site = await failAtHome();
    site.failingPaths.push(/\/lxc\/101\/(config|pending|migrate)/);
    await site.pass(10);
    expect(movesOf(site, 101)).to.have.lengthOf(2);
    expect(site.condition('Stalled')?.message).to.contain('and Proxmox reports its configuration');
    site.failingPaths.length = 0;
    await site.pass(12);
    expect(site.down()).not.to.include(101);
  });

  it('is not copied to a pool that has no room for it any more', async () => {
    const { storages = [] } = ordinaryCluster([]);
    const small = storages.map((storage) =>
      storage.name === 'zfs' ? { ...storage, size: '60Gi' } : storage,
    );
    const filler = vm(302, 'pve3', 1, { status: 'stopped', ...ON_ZFS });
    const site = await failAtHome([container(101, 'pve1', 2, ON_ZFS), filler], { storages: small });
    site.change({}, { [STOPPED]: 'now' });
    site.control.bulkMigrate('pve3', [302], 'pve2');
    await site.pass(3);
    site.change({}, {});
    await site.pass(10);
    expect(site.nodeOf(302)).to.equal('pve2');
    expect(movesOf(site, 101)).to.have.lengthOf(2);
    expect(site.condition('Stalled')?.message).to.contain('has room for its disks');
  });

  it('waits while a guest that has arrived on its last node leaves too little memory, and then runs there', async () => {
    const arrival = vm(302, 'pve3', 22, { demand: { cpu: 0.1, memory: '21Gi' } });
    const site = await failAtHome([container(101, 'pve1', 8), arrival], { nodes: nodes(3, 16, '32Gi') });
    site.change({}, { [STOPPED]: 'now' });
    site.control.bulkMigrate('pve3', [302], 'pve2');
    await site.pass(3);
    site.change({}, {});
    await site.pass(10);
    expect([site.nodeOf(302), site.nodeOf(101)]).to.deep.equal(['pve2', 'pve1']);
    expect(site.condition('Stalled')?.message).to.contain('has room for its disks and its memory');
    site.control.bulkMigrate('pve2', [302], 'pve3');
    await site.pass(12);
    expect([site.nodeOf(101), site.down()]).to.deep.equal(['pve2', []]);
  });

  it('goes back to a full node if only its memory limit exceeds the free memory there', async () => {
    const idle = container(101, 'pve1', 30, { demand: { cpu: 0.1, memory: '1Gi' } });
    const site = await failAtHome([idle], { nodes: nodes(3, 16, '32Gi') });
    await site.pass(5);
    expect([site.nodeOf(101), site.down()]).to.deep.equal(['pve2', []]);
  });

  it('is migrated back only once if that migration fails, or the container does not start there either', async () => {
    for (const fault of ['migration', 'start']) {
      const site = await failAtHome();
      if (fault === 'start') site.control.failStarts('pve2', { reason: 'no luck' });
      else site.control.failNextMigration(101, 'migration aborted');
      await site.pass(5);
      site.restart();
      await site.pass(60);
      expect(movesOf(site, 101), fault).to.have.lengthOf(3);
      expect(site.failedStarts(101), fault).to.equal(fault === 'start' ? 2 : 1);
      expect(site.condition('Stalled')?.message, fault).to.contain(
        `\`pct start 101\` on ${site.nodeOf(101)}`,
      );
    }
  });

  it('is started by a second request if the first does not reach its node', async () => {
    const site = await failAtHome();
    const { transport } = site.proxmox;
    const { send } = transport;
    let requests = 0;
    transport.send = async (request, signal) => {
      requests += Number(request.path.endsWith('/startall'));
      const isLost = request.path.endsWith('/startall') && requests === 1;
      const result = await send(isLost ? { ...request, method: 'GET', path: '/version' } : request, signal);
      if (!isLost || result.kind !== 'Answered') return result;
      return {
        ...result,
        response: { ...result.response, status: 595, reason: 'No route to host', body: '' },
      };
    };
    await site.pass(3);
    expect([requests, site.down()]).to.deep.equal([2, []]);
  });

  it("is neither migrated nor started if the datacenter's Bulk Shutdown begins first", async () => {
    const site = await failAtHome();
    const task = { node: 'pve2', type: 'bulk-shutdown', id: '', user: 'root@pam', durationMs: 300_000 };
    site.control.runTask(task);
    await site.pass(30);
    expect([movesOf(site, 101).length, site.down()]).to.deep.equal([2, [101]]);
    expect(site.condition('Stalled')?.message).to.contain('run `pct migrate 101 pve2` on pve1');
  });

  it('stays at home if its owner repairs the node and starts it first', async () => {
    const site = await failAtHome();
    site.control.repairNode('pve1');
    await site.pass(0.2);
    site.control.actAsUser(101, 'start');
    await site.pass(20);
    expect(movesOf(site, 101)).to.have.lengthOf(2);
    expect(site.warnings('GuestHarmed')).to.deep.equal([]);
  });

  it('is not started if its owner has migrated it back', async () => {
    const site = await failAtHome();
    site.change({}, { [STOPPED]: 'now' });
    await site.pass(2);
    site.control.bulkMigrate('pve1', [101], 'pve2');
    site.change({}, {});
    await site.pass(20);
    expect([site.nodeOf(101), site.down()]).to.deep.equal(['pve2', [101]]);
    expect(movesOf(site, 101)).to.have.lengthOf(3);
  });

  it('is started although its harm is accepted during the copy back', async () => {
    const site = await failAtHome([container(101, 'pve1', 2, ON_ZFS)]);
    await site.until(() => movesOf(site, 101).length === 3);
    site.accept();
    await site.pass(3);
    expect([site.nodeOf(101), site.down()]).to.deep.equal(['pve2', []]);
  });

  it('is migrated back once, whenever the operator is killed @sampled', async () => {
    const delays = Array.from({ length: 11 }, (_, step) => 5 * step);
    for (const seconds of sampled(delays, (delay) => delay % 15 === 5)) {
      const site = await failAtHome();
      await site.pass(seconds / 60);
      site.restart();
      await site.pass(4);
      expect([movesOf(site, 101).length, site.down()], `after ${seconds} s`).to.deep.equal([3, []]);
      site.operators.at(-1)?.kill();
    }
  });

  it("is left to HA if it is one of HA's guests", async () => {
    const site = await failAtHome([container(101, 'pve1', 2, HA)]);
    await site.pass(15);
    expect(site.maintenance().history).to.have.lengthOf(2);
    expect(site.down()).to.deep.equal([]);
    expect(site.condition('Stalled')).to.include({ status: 'True' });
  });
});

describe('a container that does not start on the target of a drain', () => {
  const open = badBootSites();

  it('runs on the drained node again, which never counts as drained', async () => {
    const site = await open([container(101, 'pve1', 2), ...OTHERS]);
    site.control.failStarts('pve2');
    site.maintain(DRAIN);
    for (let second = 0; second < 600; second += 2) {
      await site.pass(2 / 60);
      expect(site.maintenance().nodes?.[0]?.state).not.to.equal('Drained');
    }
    expect([site.nodeOf(101), site.down()]).to.deep.equal(['pve1', []]);
    expect(site.condition('Stalled')).to.include({ reason: 'GuestHarmed' });
    site.accept();
    await site.complete();
    expect(movesOf(site, 101)).to.deep.equal(['pve1>pve2', 'pve2>pve1', 'pve1>pve3']);
  });

  it('is sent to each broken node once, although the harm is accepted each time', async () => {
    const site = await open([container(101, 'pve1', 2), ...OTHERS]);
    for (const node of ['pve2', 'pve3']) site.control.failStarts(node);
    site.maintain(DRAIN);
    for (let round = 0; round < 4; round += 1) {
      await site.pass(20);
      site.accept();
    }
    expect(movesOf(site, 101)).to.deep.equal(['pve1>pve2', 'pve2>pve1', 'pve1>pve3', 'pve3>pve1']);
    expect(site.condition('Ready')?.message).to.contain('container 101 did not start there');
  });

  it("goes back to a node in HA's maintenance mode", async () => {
    const site = await open([container(101, 'pve1', 2), vm(302, 'pve3', 1, HA), ...OTHERS]);
    site.control.failStarts('pve2');
    site.maintain(DRAIN);
    await site.until(() => site.migrations.length > 0);
    site.control.setMaintenance('pve1', true);
    await site.pass(5);
    expect([movesOf(site, 101).length, site.down()]).to.deep.equal([2, []]);
  });

  it('stays there without VM.PowerMgmt, and the message has the two commands', async () => {
    const privileges = MAINTENANCE_PRIVILEGES.filter((privilege) => privilege !== 'VM.PowerMgmt');
    const { users = [] } = ordinaryCluster([], {}, privileges);
    const site = await open([container(101, 'pve1', 2), ...OTHERS], { users });
    site.control.failStarts('pve2');
    site.maintain(DRAIN);
    await site.pass(15);
    expect(movesOf(site, 101)).to.deep.equal(['pve1>pve2']);
    expect(site.condition('Stalled')?.message).to.contain(
      'lack VM.PowerMgmt. To do that by hand, run `pct migrate 101 pve1` on pve2, and then `pct start 101` on pve1.',
    );
    site.control.bulkMigrate('pve2', [101], 'pve1');
    await site.pass(1);
    site.control.actAsUser(101, 'start');
    await site.pass(60);
    expect(site.condition('Stalled')?.message).to.contain(
      'but started on another node. It is now on pve1. Look for the cause on pve2. Until this is resolved',
    );
    expect(site.down()).to.deep.equal([]);
  });
});

describe('a container that does not start on the target of a policy', () => {
  const open = badBootSites();
  const busy = { demand: { cpu: 0.1, memory: '7Gi' } };
  const CROWD = [1, 2, 3, 4, 5, 6].map((id) => container(100 + id, 'pve1', 8, busy));

  for (const historyLimit of [20, 0])
    it(`runs on its source again with a historyLimit of ${historyLimit}, and the node gets no further guest${searchUnless(historyLimit === 0)}`, async () => {
      const site = await open(CROWD);
      for (const node of ['pve2', 'pve3']) site.control.failStarts(node);
      site.operate({ historyLimit, ...RESTART });
      await site.until(() => site.down().length > 0);
      await site.pass(2);
      expect(site.down()).to.deep.equal([]);
      const { target } = site.migrations[0] ?? {};
      await site.pass(180);
      expect(site.ready()).to.contain(`${target} receives no guests for up to a day`);
      expect(site.migrations.filter((move) => move.target === target)).to.have.lengthOf(1);
      expect(site.down()).to.deep.equal([]);
    });

  it('is not tried on the next node', async () => {
    const localVms = [102, 103].map((vmid) => vm(vmid, 'pve1', 24, ON_ZFS));
    const site = await open([container(101, 'pve1', 8, busy), ...localVms]);
    for (const node of ['pve2', 'pve3']) site.control.failStarts(node, { vmid: 101 });
    site.operate({ migration: { containers: 'Restart' } });
    await site.until(() => site.down().length > 0);
    await site.pass(180);
    expect([site.failedStarts(101), site.down()]).to.deep.equal([1, []]);
  });

  for (const fields of [{ suspend: true }, { mode: 'DryRun' }])
    it(`is not migrated back while the policy has ${JSON.stringify(fields)}`, async () => {
      const site = await open(CROWD);
      for (const node of ['pve2', 'pve3']) site.control.failStarts(node);
      site.operate(RESTART);
      await site.until(() => site.down().length > 0);
      site.edit(fields);
      await site.pass(30);
      expect(site.migrations).to.have.lengthOf(1);
    });
});
