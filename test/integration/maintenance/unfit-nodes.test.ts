// @extended: It reboots simulated nodes.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import {
  answerWith,
  failReads,
  type HostWorld,
  hostWorlds,
  MINUTE_MS,
  outdatedCluster,
} from '../../support/maintenance/host-world.ts';
import { HA, nodes, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';

const PVE1 = { nodes: ['pve1'], onlyIf: 'Always' };
const PACKAGES = /^\/nodes\/pve1\/apt\/versions$/;
const HALF_INSTALLED = [
  { Package: 'proxmox-ve', CurrentState: 'UnPacked' },
  { Package: 'pve-manager', CurrentState: 'HalfConfigured' },
  { Package: 'ifupdown', CurrentState: 'ConfigFiles' },
];

const blockersOf = (world: HostWorld) =>
  world
    .status()
    .preview?.blockers.map(({ message }) => message)
    .join(' ');
const notesOf = (world: HostWorld) =>
  world
    .status()
    .preview?.notes.map(({ message }) => message)
    .join(' ');
const untilReboot = (world: HostWorld, minutes = 5) =>
  world.pass(minutes * MINUTE_MS, () => world.rebooted().length > 0);

describe('a node whose statistics are stale', function () {
  this.timeout(300_000);
  const open = hostWorlds();

  it('delays the reboot of another node, without the advice to bring a node back that is up', async () => {
    const world = await open(outdatedCluster([]), { ...PVE1, suspend: true });
    world.simulator.control.freezeStatistics('pve2', true);
    await world.pass(MINUTE_MS);
    world.edit({ suspend: false });
    await world.pass(MINUTE_MS);
    expect(world.ready()?.message).to.include('check pvestatd').and.not.to.include('Bring it back');
  });
});

describe('a node with half-installed packages', function () {
  this.timeout(300_000);
  const open = hostWorlds();

  it('is not rebooted until its upgrade has finished, and stalls the maintenance with the remedy after timeouts.drain', async () => {
    const world = await open(outdatedCluster([]), { ...PVE1, timeouts: { drain: '10m', reboot: '30m' } });
    answerWith(world.simulator, PACKAGES, HALF_INSTALLED);
    expect(await untilReboot(world)).to.equal(false);
    expect(world.ready()?.reason).to.equal('UpgradeUnfinished');
    expect(world.stalled()).to.equal(undefined);
    expect(blockersOf(world)).to.include('proxmox-ve, pve-manager.');
    await world.settle(10);
    expect(world.stalled()?.message).to.include('`dpkg --configure -a`');
    world.simulator.control.clearFaults();
    expect(await untilReboot(world)).to.equal(true);
  });

  it('is not rebooted while its only series of kernels is half installed, which Proxmox omits from its list', async () => {
    const world = await open(outdatedCluster([]), PVE1);
    world.simulator.control.halfInstallKernel('pve1', '7.0.14-31-pve');
    expect(await untilReboot(world)).to.equal(false);
    expect(world.ready()?.message).to.include('might not boot: proxmox-kernel-7.0.');
    world.simulator.control.installKernel('pve1', '7.0.14-31-pve');
    expect(await untilReboot(world)).to.equal(true);
  });

  it('only gets a note if an older series of kernels is intact, because a kernel may be installed by hand', async () => {
    const world = await open(outdatedCluster([]), { ...PVE1, suspend: true });
    world.simulator.control.installKernel('pve1', '6.17.2-1-pve');
    world.simulator.control.halfInstallKernel('pve1', '7.0.14-31-pve');
    await world.pass(MINUTE_MS);
    expect(notesOf(world)).to.include('pve1 does not list proxmox-kernel-7.0 as installed');
    expect(blockersOf(world)).to.equal('');
  });

  it('does not reboot if its upgrade begins during its drain', async () => {
    const world = await open(outdatedCluster([vm(100, 'pve1', 4)]), PVE1);
    await world.pass(10 * MINUTE_MS, () => world.entry('pve1')?.state === 'Draining');
    answerWith(world.simulator, PACKAGES, HALF_INSTALLED);
    expect(await untilReboot(world, 6)).to.equal(false);
    expect(world.ready()?.reason).to.equal('UpgradeUnfinished');
  });

  it("does not reboot if the user's step at the gate has left the packages half installed", async () => {
    const spec = { ...PVE1, clusterRef: { name: 'soak' }, gates: ['BeforeReboot'] };
    const world = await open(outdatedCluster([]), spec);
    expect(await world.pass(10 * MINUTE_MS, () => world.status().gate !== undefined)).to.equal(true);
    answerWith(world.simulator, PACKAGES, HALF_INSTALLED);
    world.maintain(spec, 'kernel', { 'pve-cslb.io/pass-gate': world.status().gate?.id ?? '' });
    expect(await untilReboot(world)).to.equal(false);
    expect(world.ready()?.reason).to.equal('UpgradeUnfinished');
    world.simulator.control.clearFaults();
    expect(await untilReboot(world)).to.equal(true);
  });

  it('is skipped, so that another node reboots first', async () => {
    const world = await open(outdatedCluster([]), { onlyIf: 'Always' });
    answerWith(world.simulator, PACKAGES, HALF_INSTALLED);
    await untilReboot(world);
    expect(world.rebooted()).to.deep.equal(['pve2']);
  });

  it('does not reboot while the state of its packages cannot be read', async () => {
    const world = await open(outdatedCluster([]), PVE1);
    failReads(world.simulator, PACKAGES);
    expect(await untilReboot(world, 3)).to.equal(false);
  });
});

describe('a node that serves a storage', function () {
  this.timeout(300_000);
  const open = hostWorlds();
  const withTank = (guest: Partial<GuestDocument>) =>
    outdatedCluster([vm(200, 'pve2', 4, { disks: [{ storage: 'tank', size: '8Gi' }], ...guest })], {
      storages: [{ name: 'tank', type: 'nfs', content: 'images', shared: true, server: 'pve1' }],
    });

  it("does not reboot while other nodes' guests use the storage, until storagesThatMayBeOff lists the storage", async () => {
    const world = await open(withTank({}), PVE1);
    await world.settle(3);
    expect(world.stalled()).to.include({ reason: 'ServesStorage' });
    expect(blockersOf(world)).to.include('the storage tank').and.include('200 (vm-200)');
    expect(world.rebooted()).to.deep.equal([]);
    world.edit({ storagesThatMayBeOff: ['tank'] });
    expect(await untilReboot(world)).to.equal(true);
    expect(notesOf(world)).to.include('the storage tank');
  });

  it('reboots if only stopped guests use the storage', async () => {
    expect(await untilReboot(await open(withTank({ status: 'stopped' }), PVE1))).to.equal(true);
  });

  it('does not reboot while the storages cannot be read', async () => {
    const world = await open(withTank({}), PVE1);
    failReads(world.simulator, /^\/storage$/);
    expect(await untilReboot(world, 3)).to.equal(false);
    expect(world.ready()?.message).to.include('It is unknown which storages it serves');
  });

  it('can still be drained, because a drain leaves the node running', async () => {
    const world = await open(withTank({}), { nodes: ['pve1'], action: 'Drain' });
    expect(await world.finish(5)).to.equal(true);
  });
});

describe('when a node has network changes that nobody has applied,', function () {
  this.timeout(300_000);
  const open = hostWorlds();
  const changes =
    '@@ -9,3 +9,3 @@\n iface vmbr0 inet static\n-\tbridge-ports eno1\n+\tbridge-ports secret2\n';
  const edit = (world: HostWorld) => answerWith(world.simulator, /^\/nodes\/pve1\/network$/, [], { changes });

  it('the preview names the changed interfaces and pending SDN changes, but does not quote the diff', async () => {
    const world = await open(outdatedCluster([]), { ...PVE1, suspend: true });
    edit(world);
    answerWith(world.simulator, /^\/cluster\/sdn\/vnets$/, [
      { vnet: 'office', state: 'changed' },
      { vnet: 'lab' },
    ]);
    await world.pass(MINUTE_MS);
    expect(notesOf(world))
      .to.include('activates network changes of vmbr0')
      .and.include('changes of office for');
    expect(notesOf(world)).not.to.include('secret2');
  });

  it('the preview names pending changes of SDN subnets, controllers and fabrics', async () => {
    const world = await open(outdatedCluster([]), { ...PVE1, suspend: true });
    const answers = {
      vnets: [{ vnet: 'lab' }],
      'vnets/lab/subnets': [{ subnet: 'lan-10.0.0.0-24', state: 'new' }],
      controllers: [{ controller: 'evpn1', state: 'deleted' }, { controller: 'bgp1' }],
      'fabrics/all': {
        fabrics: [{ id: 'mesh', state: 'changed' }],
        nodes: [{ pending: { fabric_id: 'ring' }, state: 'new' }],
      },
    };
    for (const [path, data] of Object.entries(answers))
      answerWith(world.simulator, new RegExp(`^/cluster/sdn/${path}$`), data);
    await world.pass(MINUTE_MS);
    expect(notesOf(world)).to.include('changes of lan-10.0.0.0-24, evpn1, mesh, ring for');
  });

  it("the node's status names the changes during the reboot, even if they were made during the drain", async () => {
    const world = await open(outdatedCluster([vm(100, 'pve1', 4)]), PVE1);
    await world.pass(10 * MINUTE_MS, () => world.entry('pve1')?.state === 'Draining');
    edit(world);
    await untilReboot(world, 10);
    await world.pass(MINUTE_MS);
    expect(world.entry('pve1')?.state).to.equal('Rebooting');
    expect(world.entry('pve1')?.message).to.include('activates network changes of vmbr0');
  });
});

describe('when HA moves the guests itself (shutdown_policy=migrate), a node', function () {
  this.timeout(300_000);
  const open = hostWorlds();

  function preferringPve1(
    priorities: readonly string[],
    guests: readonly GuestDocument[],
    changes: Partial<ScenarioDocument> = {},
  ) {
    const resources = guests.filter(({ ha }) => ha).map(({ vmid }) => `vm:${vmid}`);
    return outdatedCluster(guests, {
      options: { ha: { shutdown_policy: 'migrate' } },
      ha: { rules: [{ name: 'home', type: 'node-affinity', resources, nodes: priorities }] },
      ...changes,
    });
  }
  const RANKED = ['pve1:3', 'pve2:2', 'pve3:1'];
  const EQUAL = ['pve1:2', 'pve2:1', 'pve3:1'];
  /** A VM with a passed-through device cannot make room. */
  const BOUND = { config: { hostpci0: '0000:01:00.0' } };

  it("does not reboot if HA's preferred target is full, although another node has room", async () => {
    const guests = [vm(100, 'pve1', 40, HA), vm(200, 'pve2', 60, BOUND)];
    const world = await open(preferringPve1(RANKED, guests), PVE1);
    expect(await untilReboot(world, 3)).to.equal(false);
    expect(blockersOf(world)).to.include('HA would move it to pve2, which has no room');
  });

  it("reboots if HA's preferred target is full only because of its ZFS cache", async () => {
    const scenario = preferringPve1(RANKED, [vm(100, 'pve1', 40, HA)]);
    const nodes = scenario.nodes.map((node) => (node.name === 'pve2' ? { ...node, zfsCache: '60Gi' } : node));
    const world = await open({ ...scenario, nodes }, PVE1);
    expect(await untilReboot(world, 10), blockersOf(world)).to.equal(true);
  });

  it("does not reboot if HA's preferred target has room for only one of the two guests", async () => {
    const guests = [vm(100, 'pve1', 30, HA), vm(101, 'pve1', 30, HA), vm(200, 'pve2', 40, BOUND)];
    const world = await open(preferringPve1(RANKED, guests), PVE1);
    expect(await untilReboot(world, 3)).to.equal(false);
    expect(blockersOf(world)).to.include('101 vm-101 on pve1: HA would move it to pve2');
  });

  it("does not reboot if one of HA's two equally preferred targets lacks the guest's bridge", async () => {
    const guests = [vm(100, 'pve1', 4, { ...HA, config: { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr1' } })];
    const networks = [{ name: 'vmbr0' }, { name: 'vmbr1', nodes: ['pve1', 'pve2'] }];
    const world = await open(preferringPve1(EQUAL, guests, { networks }), PVE1);
    expect(await untilReboot(world, 3)).to.equal(false);
    expect(blockersOf(world)).to.include('HA may move it to pve3').and.include('vmbr1');
  });

  it('reboots if HA spreads the guests over two nodes that each have room for one', async () => {
    const guests = [
      vm(100, 'pve1', 30, HA),
      vm(101, 'pve1', 30, HA),
      vm(200, 'pve2', 40),
      vm(300, 'pve3', 40),
    ];
    expect(await untilReboot(await open(preferringPve1(EQUAL, guests), PVE1))).to.equal(true);
  });

  it("reboots if the only full node is not HA's preferred target", async () => {
    const world = await open(preferringPve1(RANKED, [vm(100, 'pve1', 40, HA), vm(300, 'pve3', 60)]), PVE1);
    expect(await untilReboot(world)).to.equal(true);
  });
});

describe('a node with a stopped HA guest', function () {
  this.timeout(300_000);
  const open = hostWorlds();

  const withStopped = (policy: 'failover' | 'conditional', state: 'stopped' | 'disabled', more = {}) =>
    outdatedCluster([vm(100, 'pve1', 4, { status: 'stopped', ha: { state }, ...more })], {
      nodes: nodes(3, 16, '64Gi').map((node) => ({ ...node, bootTime: '5m' })),
      options: { ha: { shutdown_policy: policy } },
    });
  const nodeOfGuest = (world: HostWorld) => world.simulator.cluster.guests()[0]?.node;

  it('does not reboot with shutdown_policy=failover if the guest has local disks', async () => {
    const world = await open(withStopped('failover', 'stopped', ON_ZFS), PVE1);
    await world.settle(3);
    expect(world.stalled()?.message).to.include('`ha-manager set vm:100 --state disabled`');
    expect(world.rebooted()).to.deep.equal([]);
  });

  it("reboots with shutdown_policy=failover if the guest's disks are shared, and the preview says that HA moves the guest", async () => {
    const world = await open(withStopped('failover', 'stopped'), PVE1);
    await untilReboot(world);
    expect(notesOf(world))
      .to.include('HA gives the stopped guests of pve1 to other nodes')
      .and.include('100');
    await world.pass(6 * MINUTE_MS);
    expect(nodeOfGuest(world)).not.to.equal('pve1');
  });

  for (const [policy, state] of [
    ['failover', 'disabled'],
    ['conditional', 'stopped'],
  ] as const) {
    it(`reboots, and keeps the guest with its local disks, if the guest's HA state is '${state}' and shutdown_policy=${policy}`, async () => {
      const world = await open(withStopped(policy, state, ON_ZFS), PVE1);
      expect(await world.finish(15)).to.equal(true);
      expect(nodeOfGuest(world)).to.equal('pve1');
    });
  }
});
