// @extended: It is slow.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { APPROVE } from '../../../src/api/resource.ts';
import { type SiteWithPast, sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { container, nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';

type Traits = Partial<GuestDocument>;

const content = 'images,rootdir';
const STORAGES = [
  { name: 'ceph', type: 'rbd', content, shared: true },
  { name: 'zfs', type: 'zfspool', content },
  { name: 'files', type: 'dir', content, path: '/srv/files' },
  { name: 'nas', type: 'nfs', content: 'backup', shared: true, nodes: ['pve1', 'pve2'] },
  { name: 'films', type: 'dir', content: 'iso', path: '/srv/films/', nodes: ['pve1', 'pve2'] },
];
const MOVES_ALL = { migration: { containers: 'Restart', localDisks: true } };
const DRAIN = { action: 'Drain', nodes: ['pve1'], ...MOVES_ALL };
const LARGE = { demand: { cpu: 0.1, memory: '4Gi' } };
const FIXED = { ...LARGE, tags: ['pve-cslb-ignore'] };

const start = sitesWithPast();

async function open(guests: readonly GuestDocument[], changes: Partial<ScenarioDocument> = {}) {
  const site = await start(
    ordinaryCluster(guests, { nodes: nodes(3, 4, '16Gi'), storages: STORAGES, ...changes }),
  );
  await site.pass(10);
  return site;
}

const moves = ({ migrations }: SiteWithPast) => migrations.map(({ vmid, target }) => `${vmid} to ${target}`);
const moved = ({ migrations }: SiteWithPast) => migrations.map(({ vmid }) => vmid);
const configReads = ({ requests }: SiteWithPast, vmid: number) =>
  requests.filter((path) => path.endsWith(`/${vmid}/config`)).length;

describe('a guest whose local volume another guest uses', () => {
  const disk = (storage: string, volume: string) => ({ disks: [{ storage, volume, size: '8Gi' }] });
  const SUBVOLUME = container(100, 'pve1', 6, { ...LARGE, ...disk('zfs', 'subvol-100-disk-0') });
  const ZVOL = vm(100, 'pve1', 6, { ...LARGE, ...disk('zfs', 'vm-100-disk-0') });
  const FILE = vm(100, 'pve1', 6, { ...LARGE, ...disk('files', '100/vm-100-disk-0.raw') });
  const MOUNT = { mp0: 'zfs:subvol-100-disk-0,mp=/data' };
  /** Only guest 100 may move, and pve1 is the only node with guests. */
  const withNeighbour = (owner: GuestDocument, traits: Traits, kind = container) =>
    open([owner, kind(101, 'pve1', 6, { ...FIXED, ...traits }), vm(102, 'pve1', 6, FIXED)]);

  const BORROWERS: Readonly<Record<string, readonly [GuestDocument, Traits, typeof vm?]>> = {
    'a container mounts it by its ID': [SUBVOLUME, { config: MOUNT }],
    'a stopped container mounts it': [SUBVOLUME, { config: MOUNT, status: 'stopped' }],
    'a template mounts it': [SUBVOLUME, { config: MOUNT, template: true }],
    'a container will mount it at its next start': [SUBVOLUME, { pending: MOUNT }],
    'a container mounts it until its next start': [SUBVOLUME, { config: MOUNT, pending: { delete: 'mp0' } }],
    'a container binds a path inside it': [SUBVOLUME, { config: { mp0: '/zfs/subvol-100-disk-0/a,mp=/a' } }],
    'a raw mount entry binds it': [
      SUBVOLUME,
      { config: { 'lxc.mount.entry': '/zfs/subvol-100-disk-0 a none bind' } },
    ],
    'a container has its partition': [ZVOL, { config: { dev0: 'path=/dev/zvol/zfs/vm-100-disk-0-part1' } }],
    'a container has its mapped device': [
      ZVOL,
      { config: { mp0: '/dev/mapper/my--vg-vm--100--disk--0,mp=/a' } },
    ],
    'a VM attaches it by its ID': [ZVOL, { config: { scsi1: 'zfs:vm-100-disk-0,size=8G' } }, vm],
    'a VM attaches its file': [FILE, { config: { scsi1: '/srv/files/images/100/vm-100-disk-0.raw' } }, vm],
    "a VM's args name it": [
      ZVOL,
      { config: { args: '-drive file=/dev/zvol/zfs/vm-100-disk-0,if=virtio' } },
      vm,
    ],
  };
  for (const [title, [owner, traits, kind]] of Object.entries(BORROWERS)) {
    it(`stays under a policy if ${title}`, async () => {
      const site = await withNeighbour(owner, traits, kind);
      site.operate(MOVES_ALL);
      await site.pass(12);

      expect(moves(site)).to.deep.equal([]);
      const fixed = site.status().plan?.blocked?.find(({ reason }) => reason === 'FixedDisk');
      expect(fixed?.examples?.map(({ vmid }) => vmid)).to.include(100);
    });
  }

  const STRANGERS: Readonly<Record<string, readonly [GuestDocument, string]>> = {
    'the volume is on shared storage': [
      { ...SUBVOLUME, ...disk('ceph', 'vm-100-disk-0') },
      'ceph:vm-100-disk-0,mp=/a',
    ],
    'the other volume only has a longer name': [SUBVOLUME, '/zfs/subvol-100-disk-01,mp=/a'],
    'the other volume has its name on another storage': [ZVOL, 'ceph:vm-100-disk-0,mp=/a'],
    'only the path inside the neighbour has its name': [SUBVOLUME, '/srv/a,mp=/subvol-100-disk-0'],
  };
  for (const [title, [owner, mp0]] of Object.entries(STRANGERS)) {
    it(`moves if ${title}`, async () => {
      const site = await withNeighbour(owner, { config: { mp0 } });
      site.operate(MOVES_ALL);
      await site.pass(12);

      expect(moved(site)).to.deep.equal([100]);
    });
  }

  it('stays although it has a replica, and moves once the other guest has released the volume', async () => {
    const guests = [
      ZVOL,
      vm(101, 'pve1', 6, { ...FIXED, config: { scsi1: 'zfs:vm-100-disk-0' } }),
      vm(102, 'pve1', 6, FIXED),
    ];
    const site = await open(guests, { replication: [{ guest: 100, target: 'pve2' }] });
    site.operate({ migration: { replicatedDisks: true } });
    await site.pass(12);
    expect(moves(site)).to.deep.equal([]);

    site.proxmox.control.configureGuest(101, { scsi1: undefined });
    await site.pass(12);
    expect(moves(site)).to.deep.equal(['100 to pve2']);
  });

  it("stays while a neighbour's configuration cannot be read, and moves afterwards", async () => {
    const site = await withNeighbour(ZVOL, {});
    site.failingPaths.push(/\/101\/config$/);
    site.operate(MOVES_ALL);
    await site.pass(12);
    expect(moves(site)).to.deep.equal([]);
    expect(JSON.stringify(site.status())).to.include('guest 101, which may use its local disks');

    site.failingPaths.pop();
    await site.pass(12);
    expect(moved(site)).to.deep.equal([100]);
  });

  for (const isBorrowed of [true, false]) {
    it(`${isBorrowed ? 'stays if a neighbour mounts' : 'moves unless a neighbour mounts'} the volume just before the approval`, async () => {
      const site = await withNeighbour(SUBVOLUME, {});
      site.operate({ ...MOVES_ALL, mode: 'Approve' });
      await site.pass(7);
      if (isBorrowed) site.proxmox.control.configureGuest(101, MOUNT);
      site.annotate({ [APPROVE]: site.status().plan?.id ?? '' });
      await site.pass(12);

      expect(moved(site)).to.deep.equal(isBorrowed ? [] : [100]);
    });
  }

  it('stays in a drain, which names the other guest, and so does the container that binds the volume with shared=1', async () => {
    const config = { mp0: '/zfs/subvol-100-disk-0/a,mp=/a,shared=1' };
    const site = await open([SUBVOLUME, container(101, 'pve1', 1, { config }), vm(102, 'pve1', 1)]);
    const ready = site.maintain(DRAIN);
    await site.pass(12);

    expect(moved(site)).not.to.include(100).and.not.include(101);
    expect(ready()).to.include('guest 101 uses its rootfs');
  });

  it('goes down with its node and the other guest in a reboot that may shut guests down', async () => {
    const site = await open([SUBVOLUME, container(101, 'pve1', 1, { config: MOUNT }), vm(102, 'pve1', 1)]);
    const ready = site.maintain({
      ...DRAIN,
      action: 'Reboot',
      onlyIf: 'Always',
      guestsThatCannotMove: 'Shutdown',
    });
    await site.pass(20);

    expect(moved(site), ready()).to.deep.equal([102, 102]);
    expect(site.proxmox.cluster.node('pve1').boots).to.equal(1);
    expect([100, 101].map((vmid) => site.proxmox.cluster.guests.get(vmid)?.status)).to.deep.equal([
      'running',
      'running',
    ]);
  });

  it('costs one read of each neighbour for a whole plan, and none unless disks would be copied', async () => {
    async function readsOfNeighbour(migration: object) {
      const owners = [100, 101, 102, 103].map((vmid) =>
        vm(vmid, 'pve1', 4, disk('zfs', `vm-${vmid}-disk-0`)),
      );
      const site = await open([...owners, vm(900, 'pve1', 1, { template: true })]);
      site.operate({ mode: 'DryRun', strategy: 'Optimize', migration });
      await site.pass(30);
      return { planned: site.status().plan?.migrations?.length ?? 0, reads: configReads(site, 900) };
    }

    expect(await readsOfNeighbour({ localDisks: true })).to.deep.equal({ planned: 2, reads: 1 });
    expect(await readsOfNeighbour({})).to.deep.equal({ planned: 0, reads: 0 });
  });
});

describe('a container with a shared bind mount', () => {
  /** Without the mount, the container goes to pve3, which is empty. */
  const withMount = (path: string) =>
    open([
      container(100, 'pve1', 6, { ...LARGE, config: { mp0: `${path},mp=/media,shared=1` } }),
      ...[101, 102].map((vmid) => vm(vmid, 'pve1', 6, FIXED)),
      vm(200, 'pve2', 1),
    ]);
  const TARGETS = {
    '/mnt/pve/nas': 'pve2',
    '/mnt/pve/nas/music': 'pve2',
    '/srv/films': 'pve2',
    '/srv/films/old': 'pve2',
    '/srv/films2': 'pve3',
    '/srv/files/a': 'pve3',
    '/mnt/pve/nas2': 'pve3',
  };
  for (const [path, target] of Object.entries(TARGETS)) {
    it(`of ${path} goes to ${target} if pve3 lacks the storages at /mnt/pve/nas and /srv/films`, async () => {
      const site = await withMount(path);
      site.operate({ migration: { containers: 'Restart', ignoreTies: ['HostResource', 'Snippet'] } });
      await site.pass(12);

      expect(moves(site)).to.deep.equal([`100 to ${target}`]);
      expect(site.proxmox.cluster.guests.get(100)?.status).to.equal('running');
    });
  }

  it('waits in a drain until the target has mounted the storage again', async () => {
    const site = await open([container(100, 'pve1', 1, { config: { mp0: '/mnt/pve/nas,mp=/a,shared=1' } })]);
    site.proxmox.control.configureStorage('nas', { unreachable: true });
    const ready = site.maintain(DRAIN);
    await site.pass(8);
    expect(moves(site)).to.deep.equal([]);
    expect(ready()).to.include("storage 'nas', which holds its mp0");

    site.proxmox.control.configureStorage('nas', { unreachable: false });
    await site.pass(12);
    expect(moves(site)).to.deep.equal(['100 to pve2']);
  });

  it('stays while the mount points of the storages cannot be read', async () => {
    const site = await withMount('/srv/films');
    site.failingPaths.push(/\/storage$/);
    site.operate(MOVES_ALL);
    await site.pass(12);

    expect(moves(site)).to.deep.equal([]);
  });
});

describe('a container with a pending change', () => {
  const BIND = { mp0: '/tank/media,mp=/media' };
  const LOCAL = [
    { storage: 'ceph', size: '8Gi' },
    { storage: 'zfs', size: '8Gi' },
  ];
  const networks = [{ name: 'vmbr0' }, { name: 'vmbr1', nodes: ['pve1'] }];

  async function drained(traits: Traits) {
    const site = await open([container(100, 'pve1', 1, traits)], { networks });
    const ready = site.maintain({ ...DRAIN, migration: { containers: 'Restart' } });
    await site.pass(8);
    const { node, status } = site.proxmox.cluster.guests.get(100) ?? {};
    return { state: `${status} on ${node}`, message: ready() };
  }

  const BLOCKS: Readonly<Record<string, readonly [Traits, string]>> = {
    'adds a bind mount': [{ pending: BIND }, 'its mp0 (/tank/media) is local'],
    'adds a device': [{ pending: { dev0: '/dev/ttyUSB0' } }, 'devices of its node: dev0'],
    'needs a bridge of its node': [{ pending: { net0: 'name=eth0,bridge=vmbr1' } }, 'vmbr1'],
    'adds a local volume': [{ pending: { mp0: 'zfs:8,mp=/a' } }, 'local storage'],
    'removes a bind mount': [{ config: BIND, pending: { delete: 'mp0' } }, 'its mp0 (/tank/media) is local'],
    'marks a bind mount as shared': [{ config: BIND, pending: { mp0: `${BIND.mp0},shared=1` } }, 'is local'],
    'removes a local volume': [{ disks: LOCAL, pending: { delete: 'mp0' } }, 'local storage'],
  };
  for (const [title, [traits, reason]] of Object.entries(BLOCKS)) {
    it(`keeps running on a drained node if the change ${title}`, async () => {
      const { state, message } = await drained(traits);

      expect(state).to.equal('running on pve1');
      expect(message).to.include(reason);
    });
  }

  it('stays on a drained node while its current configuration cannot be read, and leaves afterwards', async () => {
    const site = await open([container(100, 'pve1', 1)]);
    site.failingPaths.push(/\/100\/config\?current$/);
    const ready = site.maintain(DRAIN);
    await site.pass(4);
    expect(moves(site)).to.deep.equal([]);
    expect(ready()).to.include('the request for its current configuration has failed');

    site.failingPaths.pop();
    await site.pass(8);
    expect(moved(site)).to.deep.equal([100]);
  });

  const HARMLESS: Readonly<Record<string, Traits>> = {
    'sets a feature': { pending: { features: 'nesting=1' } },
    'removes its only device': { config: { dev0: '/dev/ttyUSB0' }, pending: { delete: 'dev0' } },
  };
  for (const [title, traits] of Object.entries(HARMLESS)) {
    it(`leaves a drained node if the change ${title}`, async () => {
      expect((await drained(traits)).state).to.equal('running on pve2');
    });
  }

  it('is read once an hour in a balanced cluster', async () => {
    const site = await open([1, 2, 3].map((at) => container(100 * at, `pve${at}`, 4, { disks: LOCAL })));
    site.operate(MOVES_ALL);
    await site.pass(50);

    expect(configReads(site, 100)).to.equal(1);
  });
});
