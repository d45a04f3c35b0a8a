// @extended: It runs the whole operator on the simulator.

import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { FAULTS, HIDING_TOKENS, withOldDisk } from '../../support/maintenance/old-storage.ts';
import { HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const DRAIN = { action: 'Drain', nodes: ['pve1'], migration: { containers: 'Restart' } };
const REBOOT = { ...DRAIN, action: 'Reboot', onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };

describe('a guest with a disk on an old storage', function () {
  this.timeout(120_000);
  const openSite = sitesWithPast();

  async function open(...lab: Parameters<typeof withOldDisk>) {
    const site = await openSite(withOldDisk(...lab));
    const guest = () => site.proxmox.cluster.guests.get(100);
    const status = () => site.api.all<StoredMaintenance>('NodeMaintenance')[0]?.status;
    const holds = (type: 'Stalled' | 'Complete') =>
      findCondition(status()?.conditions, type)?.status === 'True';
    return { ...site, guest, holds, moved: () => site.migrations.map(({ vmid }) => vmid) };
  }

  for (const type of ['qemu', 'lxc'] as const) {
    for (const version of ['8.4', '9.2'] as const) {
      for (const [storage, fact] of FAULTS) {
        it(`stalls a drain at once if the storage of its unused disk ${fact} (${type}, ${version})${searchUnless((type === 'qemu') === (version === '9.2'))}`, async () => {
          const site = await open({ storage, guest: { type }, version });
          const ready = site.maintain(DRAIN);
          await site.pass(2);
          expect(site.holds('Stalled')).to.equal(true);
          expect(ready())
            .to.include(`its unused0 is on storage 'old', which ${fact}`)
            .and.not.include('waits until');
          expect(site.moved()).to.deep.equal([]);
        });
      }

      it(`moves if the shared storage of its unused disk is unreachable (${type}, ${version})${searchUnless((type === 'qemu') === (version === '8.4'))}`, async () => {
        const site = await open({ storage: { unreachable: true }, guest: { type }, version });
        site.maintain(DRAIN);
        await site.pass(10);
        expect(site.guest()?.node).to.not.equal('pve1');
      });
    }

    it(`is told how to get rid of an unused disk whose disabled storage is dead (${type})`, async () => {
      const site = await open({ storage: { disabled: true, unreachable: true }, guest: { type } });
      const ready = site.maintain(DRAIN);
      await site.pass(2);
      const place = type === 'qemu' ? 'the VM' : "the container's file in /etc/pve/lxc";
      expect(ready()).to.include(`delete the storage in Proxmox, and then remove unused0 from ${place}`);
    });

    it(`is not told to delete a storage that other nodes use (${type})${searchUnless(type === 'qemu')}`, async () => {
      const site = await open({ storage: { nodes: ['pve2', 'pve3'] }, guest: { type } });
      const ready = site.maintain(DRAIN);
      await site.pass(2);
      expect(ready()).to.include('Enable the storage there').and.not.include('delete the storage');
    });

    it(`waits while the storage of an attached disk is unreachable (${type})${searchUnless(type === 'qemu')}`, async () => {
      const site = await open({ storage: { unreachable: true }, guest: { type }, kind: 'disk' });
      const ready = site.maintain(DRAIN);
      await site.pass(3);
      expect(ready()).to.include('waits until this has passed');
      expect(site.moved()).to.not.include(100);
    });

    it(`goes down with its node and starts again if the storage of its unused disk is deleted (${type})${searchUnless(type === 'lxc')}`, async () => {
      const site = await open({ storage: { deleted: true }, guest: { type } });
      site.maintain(REBOOT);
      await site.pass(25);
      expect(site.holds('Complete')).to.equal(true);
      expect(site.guest()).to.include({ node: 'pve1', status: 'running' });
      expect(site.moved()).to.deep.equal([101, 101]);
    });

    it(`is not shut down if the storage of an attached disk is disabled (${type})${searchUnless(type === 'qemu')}`, async () => {
      const site = await open({ storage: { disabled: true }, guest: { type }, kind: 'disk' });
      const ready = site.maintain(REBOOT);
      await site.pass(10);
      expect(ready())
        .to.include('it can neither move nor start, because its ')
        .and.include("is on storage 'old'");
      expect(site.holds('Stalled')).to.equal(true);
      expect(site.guest()?.status).to.equal('running');
    });
  }

  for (const [request, path, type, storage] of [
    ["a container's configuration", /lxc\/100\/config/, 'lxc', { disabled: true }],
    ["the token's privileges", /\?path=\/storage/, 'lxc', { deleted: true }],
    ['both the storages and the privileges', /^\/storage$|\?path=\/storage/, 'qemu', { disabled: true }],
  ] as const) {
    it(`is not shut down with an attached disk on it once the request for ${request} fails`, async () => {
      const site = await open({ storage, guest: { type }, kind: 'disk' });
      const ready = site.maintain({ ...REBOOT, migration: { containers: 'Never' } });
      await site.pass(2);
      expect(ready()).to.include('it can neither move nor start');
      site.failingPaths.push(path);
      await site.pass(15);
      expect(site.proxmox.cluster.nodes.get('pve1')?.online).to.equal(true);
      expect(site.holds('Complete'), ready()).to.equal(false);
      expect(ready()).to.include('it could not be read');
    });
  }

  it("moves as a VM with an attached disk on a hidden storage if the token's privileges cannot be read", async () => {
    const [acl = []] = Object.values(HIDING_TOKENS);
    const site = await open({ storage: {}, kind: 'disk', acl });
    site.failingPaths.push(/\?path=\/storage/);
    site.maintain(DRAIN);
    await site.pass(10);
    expect(site.guest()?.node).to.not.equal('pve1');
  });

  it('leaves soon after a user has enabled the storage', async () => {
    const site = await open({ storage: { disabled: true } });
    site.maintain(DRAIN);
    await site.pass(2);
    site.proxmox.control.configureStorage('old', { disabled: false });
    await site.pass(8);
    expect(site.holds('Complete')).to.equal(true);
  });

  it('gets no request if its storage is disabled while another guest migrates', async () => {
    const site = await open({
      storage: {},
      guest: { memory: '1Gi', demand: { cpu: 0.01, memory: '500Mi' } },
    });
    site.maintain({ ...DRAIN, migration: { concurrency: { total: 1 } } });
    while (site.migrations.length === 0) await site.pass(1 / 60);
    expect(site.moved()).to.deep.equal([101]);
    site.proxmox.control.configureStorage('old', { disabled: true });
    await site.pass(10);
    expect(site.moved()).to.deep.equal([101]);
    expect(site.holds('Stalled')).to.equal(true);
  });

  it('gets no request if its storage is disabled and the list of storages cannot be read', async () => {
    const site = await open({ storage: { disabled: true, type: 'rbd' } });
    site.failingPaths.push(/^\/storage$/);
    const ready = site.maintain(DRAIN);
    await site.pass(3);
    expect(ready()).to.include("its unused0 is on storage 'old', which is disabled or deleted");
    expect(site.moved()).to.deep.equal([]);
  });

  for (const [title, acl] of Object.entries(HIDING_TOKENS)) {
    it(`moves as a VM if the token ${title}`, async () => {
      const site = await open({ storage: {}, acl });
      site.maintain(DRAIN);
      await site.pass(10);
      expect(site.guest()?.node).to.not.equal('pve1');
    });

    it(`is asked for the privilege as a container, and not shut down, if the token ${title}`, async () => {
      const site = await open({ storage: {}, guest: { type: 'lxc' }, acl });
      const ready = site.maintain(REBOOT);
      await site.pass(10);
      expect(ready()).to.include('the user lacks Datastore.Audit on it');
      expect(site.guest()?.status).to.equal('running');
    });

    it(`stalls as a VM whose storage Proxmox calls deleted, even if the token ${title}`, async () => {
      const site = await open({ storage: { deleted: true }, acl });
      const ready = site.maintain(DRAIN);
      await site.pass(2);
      expect(ready()).to.include('does not exist, so remove unused0 from the VM');
    });
  }

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`is left alone by ${strategy}, which moves the other guest${searchUnless(strategy === 'Cslb')}`, async () => {
      const site = await open({ storage: { disabled: true }, guest: HA, gibibytes: 28 });
      site.operate({ strategy });
      await site.pass(20);
      expect(site.moved()).to.deep.equal([101]);
    });
  }
});

describe('a VM whose moved disk of 400 GiB has left its original on a thin pool', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();
  const SHARED = { storage: 'ceph', size: '400Gi' };
  const COPYING = { nodes: ['pve1'], migration: { localDisks: true } };
  const open = (unusedSize: string, used: string, attachedDisk = SHARED) =>
    openSite(
      [vm(100, 'pve1', 2, { disks: [attachedDisk, { storage: 'thin', size: unusedSize, kind: 'unused' }] })],
      {
        storages: [
          { name: 'ceph', type: 'rbd', content: 'images', shared: true, size: '9Ti' },
          { name: 'thin', type: 'lvmthin', content: 'images', size: '800Gi', used },
        ],
      },
    );

  it('blocks a drain if no pool has that much space, until the user has migrated it as advised', async () => {
    const site = await open('400Gi', '500Gi');
    const ready = site.maintain({ ...COPYING, action: 'Drain' });
    await site.pass(15);
    expect(site.migrations).to.deep.equal([]);
    expect(site.condition('Stalled')?.status).to.equal('True');
    expect(ready()).to.include(
      'unused0, which may fill the storage of pve2, pve3: check its size and migrate the guest yourself, or, if you no longer need its data, remove that disk',
    );
    expect(site.maintenance().preview?.blockers[0]?.message).to.include(
      'if you no longer need its data, remove that disk',
    );
    site.proxmox.control.moveGuest(100, 'pve2');
    await site.complete();
  });

  it("begins no copy if the unused disk is far larger than the guest's other disks", async () => {
    const site = await open('400Gi', '500Gi', { storage: 'thin', size: '32Gi' });
    const ready = site.maintain({ ...COPYING, action: 'Drain' });
    await site.pass(15);
    expect(site.migrations).to.deep.equal([]);
    expect(ready()).to.include('unused0').and.include('check its size and migrate the guest yourself');
  });

  it('migrates if a pool has the space', async () => {
    const site = await open('20Gi', '100Gi');
    site.maintain({ ...COPYING, action: 'Drain' });
    await site.complete();
    expect(site.nodeOf(100)).to.not.equal('pve1');
  });
});
