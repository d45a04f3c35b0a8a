// @extended: It reboots simulated nodes.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { CONTROL_PLANE_TAG } from '../../support/closed-loop/balanced-cluster.ts';
import {
  commandsIn,
  fullestInPreview,
  type HomeRules,
  homeOnly,
  MIGRATE,
  paste,
  withHomes,
} from '../../support/maintenance/ha-lab.ts';
import {
  BLOCKED,
  NODES,
  OVERFILL,
  openLab,
  RANKED,
  SET_MIGRATE,
  threeEach,
  using,
} from '../../support/maintenance/ha-sites.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, nodes, vm } from '../../support/maintenance/ordinary-clusters.ts';

/** HA balances its guests itself, so a maintenance moves none. The threshold is so high that HA moves none either. */
const HA_BALANCES = {
  options: {
    ...MIGRATE.options,
    crs: { ha: 'static', 'ha-auto-rebalance': 1, 'ha-auto-rebalance-threshold': 100 },
  },
} as const;

describe('a reboot in which HA moves the guests', () => {
  const large = [100, 101].map((vmid) => using(vm, vmid, 'pve3', 8, HA));
  const fewOnPve1 = [
    using(vm, 110, 'pve1', 15),
    ...[120, 121, 122, 123].map((vmid) => using(vm, vmid, 'pve2', 2)),
  ];

  for (const version of ['9.1', '9.2'] as const)
    it(`is blocked on ${version} if the node with the fewest running guests has no room for them`, async () => {
      const lab = await openLab([...large, ...fewOnPve1], { version, nodesOf: homeOnly }, MIGRATE);
      const { code, text } = await lab.cslb('reboot pve3', OVERFILL);
      expect(code).to.equal(BLOCKED);
      // On 9.1, HA's choice depends on the installed updates.
      const verb = version === '9.1' ? 'may' : 'would';
      expect(text).to.include(`101 vm-101 on pve3: HA ${verb} move it to pve1, which has no room for it.`);
      expect(lab.migrations()).to.deep.equal([]);
    });

  it('completes on 8.4, where HA counts only its own guests and so spreads them', async () => {
    const lab = await openLab([...large, ...fewOnPve1], { version: '8.4', nodesOf: homeOnly }, MIGRATE);
    const { code, text } = await lab.cslb('reboot pve3');
    expect(code, text).to.equal(0);
    expect(lab.migrations().map(({ target }) => target)).to.include.members(['pve1', 'pve2']);
    expect(fullestInPreview(text)).to.be.closeTo(lab.peakMemory(), 0.02);
  });

  it('is blocked if two large guests meet on one node because HA takes containers first', async () => {
    const leaving = [
      using(vm, 100, 'pve3', 1, HA),
      using(vm, 101, 'pve3', 8, HA),
      using(container, 200, 'pve3', 8, HA),
    ];
    const others = [using(vm, 110, 'pve1', 15), using(vm, 120, 'pve2', 15)];
    const lab = await openLab([...leaving, ...others], { nodesOf: homeOnly }, MIGRATE);
    const { code, text } = await lab.cslb('reboot pve3', OVERFILL);
    expect(code).to.equal(BLOCKED);
    expect(text).to.include('101 vm-101 on pve3: HA would move it to pve1, which has no room for it.');
  });

  it('is blocked if HA would pass the memory limit, and completes with the advised overfill: Allow', async () => {
    const lab = await openLab(threeEach(4.75), RANKED, MIGRATE);
    const blocked = await lab.cslb('reboot pve1');
    expect(blocked.code).to.equal(BLOCKED);
    expect(blocked.text).to.match(/HA would move it to pve2, which would then use 9\d\.\d% of its memory/);
    expect(blocked.text).to.include('`placement.overfill: Allow`');
    expect(lab.migrations()).to.deep.equal([]);

    const { code, text } = await lab.cslb('reboot pve1', OVERFILL);
    expect(code, text).to.equal(0);
    expect(lab.peakMemory()).to.be.above(0.92);
    expect(fullestInPreview(text)).to.be.closeTo(lab.peakMemory(), 0.02);
  });

  describe('on 8.4, where a ZFS cache counts as used memory', () => {
    const openWith = (host: object) =>
      openLab(
        [1, 2, 3].map((at) => using(vm, 100 * at, `pve${at}`, 6, HA)),
        { ...RANKED, version: '8.4' },
        { ...MIGRATE, nodes: NODES.map((node) => ({ ...node, ...host })) },
      );

    it("asks for the cache's size before any other advice, and completes once a policy states it", async () => {
      const lab = await openWith({ zfsCache: '16Gi' });
      const blocked = await lab.cslb('reboot');
      expect(blocked.code).to.equal(BLOCKED);
      expect(blocked.text).to.match(/set load\.zfsCache in a policy.*failback/);

      const { code, text } = await lab.cslb('reboot', { load: { zfsCache: '16Gi' } });
      expect(code, text).to.equal(0);
      expect(text).to.include('No guest goes down');
    });

    it('believes a stated size, even if the hosts use far more', async () => {
      const lab = await openWith({ zfsCache: '16Gi' });
      const { text } = await lab.cslb('reboot', { load: { zfsCache: '1100Mi' } });
      expect(text).to.include('failback').and.not.include('zfsCache');
    });

    it("guesses no size, which would include Ceph's memory and let HA overfill a node", async () => {
      const lab = await openWith({ zfsCache: '3Gi', base: { cpu: 0.1, memory: '15Gi' } });
      const { text } = await lab.cslb('reboot');
      expect(text).to.include('load.zfsCache').and.not.match(/\dGi/);
    });

    it("asks for the cache's present size, with which a node with Ceph still counts as too full", async () => {
      const lab = await openWith({ zfsCache: '2Gi', base: { cpu: 0.1, memory: '17Gi' } });
      const { text } = await lab.cslb('reboot');
      expect(text).to.include('/proc/spl/kstat/zfs/arcstats').and.not.include('zfs_arc_max');
      expect((await lab.cslb('reboot', { load: { zfsCache: '2Gi' } })).code).to.equal(BLOCKED);
      expect(lab.migrations()).to.deep.equal([]);
    });

    it('stays blocked if the hosts use that memory themselves, and asks no more once a policy says so', async () => {
      const lab = await openWith({ base: { cpu: 0.1, memory: '18Gi' } });
      expect((await lab.cslb('reboot')).code).to.equal(BLOCKED);
      const { code, text } = await lab.cslb('reboot', { load: { zfsCache: '1Mi' } });
      expect(code).to.equal(BLOCKED);
      expect(text).to.include('(see relieveAbove)').and.not.include('zfsCache');
    });
  });

  it('advises no overfill if the free memory would not suffice either', async () => {
    const lab = await openLab(threeEach(5.2), RANKED, MIGRATE);
    const { text } = await lab.cslb('reboot pve1');
    expect(text).to.include('--failback 0').and.not.include('overfill');
  });

  it("sends the drain's own guests to another node than the one that HA fills", async () => {
    const own = [102, 103, 104, 105].map((vmid) => using(vm, vmid, 'pve1', 3));
    const leaving = [using(vm, 100, 'pve1', 14, HA), ...own];
    const others = [using(vm, 200, 'pve2', 11), using(vm, 300, 'pve3', 10)];
    const lab = await openLab([...leaving, ...others], RANKED, MIGRATE);
    const { code, text } = await lab.cslb('reboot pve1');
    expect(code, text).to.equal(0);
    expect(
      lab
        .migrations()
        .filter(({ target }) => target === 'pve3')
        .map(({ vmid }) => vmid),
    ).to.have.members([102, 103, 104, 105]);
    expect(lab.peakMemory()).to.be.below(0.92);
  });

  it("does not take the drain's planned arrivals for growth of the host, and stall after them", async () => {
    const sized = (node: string, first: number, sizes: readonly number[]) =>
      sizes.map((gibibytes, at) => using(vm, first + at, node, gibibytes));
    const guests = [
      ...sized('pve1', 101, [4.3, 5.4, 5.3]),
      ...sized('pve2', 201, [4.5, 3.2, 4.6, 5.8, 1.6]),
      using(vm, 301, 'pve3', 7.5, HA),
      ...sized('pve3', 302, [3.4, 2.6]),
    ];
    const lab = await openLab(guests, RANKED, MIGRATE);
    const { code, text } = await lab.cslb('reboot pve3');
    expect(code, text).to.equal(0);
    expect(lab.peakMemory()).to.be.below(0.92);
  });

  it('says how failback would spare a container that goes down to make room for HA', async () => {
    const leaving = [
      using(vm, 100, 'pve1', 6, HA),
      using(vm, 101, 'pve1', 6, HA),
      using(container, 102, 'pve1', 9),
    ];
    const lab = await openLab(
      [...leaving, using(vm, 200, 'pve2', 10), using(vm, 300, 'pve3', 20)],
      RANKED,
      MIGRATE,
    );
    const { text } = await lab.cslb('reboot pve1 --dry-run');
    expect(text).to.include('shut down 102 ct-102').and.include('Fewer guests go down if');
    commandsIn(text).forEach(lab.paste);
    expect((await lab.cslb('reboot pve1 --dry-run')).text)
      .to.include('restart 102 ct-102')
      .and.not.include('Fewer guests');
  });

  it("moves every guest of three full nodes if only a small container fits beside HA's guest @search", async () => {
    const guests = [1, 2, 3].flatMap((host) => [
      using(vm, 100 * host, `pve${host}`, 4.85, HA),
      using(vm, 100 * host + 1, `pve${host}`, 6.8),
      using(container, 100 * host + 2, `pve${host}`, 3.4),
      using(container, 100 * host + 3, `pve${host}`, 2.5),
    ]);
    const lab = await openLab(guests, RANKED, MIGRATE);
    const { code, text } = await lab.cslb('reboot --restart-containers --return');
    expect(code, text).to.equal(0);
    expect(text).not.to.include('shut down');
    expect(lab.peakMemory()).to.be.below(0.92);
    expect(lab.displaced()).to.deep.equal([]);
  });

  it('shuts down one container under overfill: Allow, and fills a node as far as its preview says', async () => {
    const containers = [102, 103, 104, 105].map((vmid) => using(container, vmid, 'pve1', 5.5));
    const others = [using(vm, 100, 'pve1', 2, HA), using(vm, 200, 'pve2', 17), using(vm, 300, 'pve3', 18)];
    const lab = await openLab([...containers, ...others], RANKED, MIGRATE);
    const { code, text } = await lab.cslb('reboot pve1 --restart-containers --shut-down-guests', OVERFILL);
    expect(code, text).to.equal(0);
    expect(text).to.include('restart 103 ct-103, 104 ct-104, 105 ct-105 shut down 102 ct-102 reason');
    expect(text).to.include('Down for the reboot: 102 ct-102.');
    expect(lab.peakMemory()).to.be.closeTo(fullestInPreview(text), 0.02);
  });

  it('does not blame failback for a container that goes down although it would find room', async () => {
    const lab = await openLab([vm(100, 'pve1', 2, HA), container(102, 'pve1', 2)], RANKED, MIGRATE);
    const { text } = await lab.cslb('reboot pve1 --shut-down-guests --dry-run');
    expect(text).to.include('shut down 102 ct-102').and.not.include('failback');
  });

  it('names a second restart only for the one of two HA containers that has failback', async () => {
    const withoutFailback = { ha: { ...HA.ha, failback: false } };
    const guests = [container(100, 'pve1', 2, HA), container(101, 'pve1', 2, withoutFailback)];
    const lab = await openLab(guests, RANKED, HA_BALANCES);
    const { text } = await lab.cslb('reboot pve1 --dry-run');
    expect(text).to.include('100 ct-100 (by HA), 101 ct-101 (by HA)');
    expect(text).to.include('down a second time when they return, for about as long: 100 ct-100.');
  });

  it('names both restarts of a container, and reports no downtime of milliseconds as the longest', async () => {
    const lab = await openLab([container(100, 'pve1', 2, HA), vm(101, 'pve1', 2)], RANKED, MIGRATE);
    const { code, text } = await lab.cslb('reboot pve1');
    expect(code, text).to.equal(0);
    expect(text).to.include('down a second time when they return, for about as long: 100 ct-100.');
    expect(text).to.include('HA has restarted containers to move them, and their downtime was not measured.');
    expect(text).not.to.include('Longest downtime');
  });

  it('announces no second restart for a container without failback, which HA does not bring back', async () => {
    const withoutFailback = container(100, 'pve1', 2, { ha: { state: 'started', failback: false } });
    const lab = await openLab([withoutFailback, vm(101, 'pve1', 2)], RANKED, HA_BALANCES);
    const { code, text } = await lab.cslb('reboot pve1');
    await lab.pass(10 * 60_000);
    expect([code, lab.displaced()], text).to.deep.equal([0, [100]]);
    expect(text).to.include('100 ct-100 (by HA)').and.not.include('second time');
  });

  it('reports the longest downtime if HA has moved only VMs', async () => {
    const lab = await openLab([vm(100, 'pve1', 2, HA), vm(101, 'pve1', 2)], RANKED, MIGRATE);
    const { text } = await lab.cslb('reboot pve1');
    expect(text)
      .to.match(/Longest downtime: \d+ms/)
      .and.not.include('HA has restarted');
  });
});

describe('guests with a home node in a NodeMaintenance', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();
  const REBOOT = { action: 'Reboot', nodes: ['pve1'], onlyIf: 'Always' };
  const member = (vmid: number, node: string) => vm(vmid, node, 4, { ...HA, tags: [CONTROL_PLANE_TAG] });

  async function previewNotes(
    guests: readonly GuestDocument[],
    nodeCount: number,
    rules: HomeRules,
    options: object = MIGRATE,
  ) {
    const changes = { nodes: nodes(nodeCount, 8, '32Gi'), ...withHomes(guests, rules), ...options };
    const site = await openSite(guests, changes);
    site.maintain(REBOOT);
    await site.until(() => site.maintenance().preview !== undefined);
    return (site.maintenance().preview?.notes ?? []).map(({ message }) => message).join(' ');
  }

  const plane = (count: number) => Array.from({ length: count }, (_, at) => member(101 + at, `pve${at + 1}`));

  it("are named in the preview if HA gives a control plane's majority to one host", async () =>
    expect(await previewNotes(plane(3), 3, RANKED))
      .to.include('While pve1 reboots, pve2 holds the majority of a Kubernetes control plane (2 of 3 VMs')
      .and.include('101 vm-101 returns after the reboot.'));

  it('are not said to return if they have no failback', async () => {
    const guests = plane(3).map((each) => ({ ...each, ha: { state: 'started', failback: false } as const }));
    expect(await previewNotes(guests, 3, RANKED, HA_BALANCES))
      .to.include('That will probably outlast the reboot.')
      .and.not.include('returns after the reboot');
  });

  it('are named in the preview if HA gives half of a control plane to one host', async () =>
    expect(await previewNotes(plane(4), 4, RANKED)).to.match(
      /pve2 holds half of a Kubernetes control plane \(2 of 4 VMs[^)]*\), which fails if that host does/,
    ));

  it("get no note if HA's target has no control-plane VM", async () =>
    expect(await previewNotes(plane(3), 4, { nodesOf: homeOnly })).not.to.include('control plane'));

  it('stall it with one command for all nodes, which includes containers that may not restart yet', async () => {
    const guests = [...threeEach(4.75), container(150, 'pve1', 1, HA)];
    const site = await openSite(guests, { nodes: NODES, ...withHomes(guests, RANKED) });
    const ready = site.maintain({ ...REBOOT, nodes: ['*'], afterwards: 'Return' });
    await site.pass(2);
    const [command = '', ...others] = commandsIn(ready() ?? '');
    expect(others).to.deep.equal([]);
    expect(command).to.include('vm:103 ct:150 vm:201').and.include('vm:303');
    expect(site.maintenance().preview?.advice?.message).to.include(command);
    expect(site.migrations).to.deep.equal([]);

    paste(site.proxmox, command);
    await site.until(() => site.migrations.length > 0);
  });

  it('are not offered to HA if another HA guest could then neither move nor go down', async () => {
    const guests = [
      vm(100, 'pve1', 2, HA),
      vm(101, 'pve1', 2, { ...HA, config: { hostpci0: '0000:01:00.0' } }),
    ];
    const site = await openSite(guests, withHomes(guests, RANKED));
    const ready = site.maintain(REBOOT);
    await site.pass(2);
    expect(ready()).to.include('--failback 0').and.not.include(SET_MIGRATE);
  });

  it('are not offered to HA in the preview if an HA guest of another node has to go down', async () => {
    const guests = [
      vm(100, 'pve1', 2, HA),
      vm(200, 'pve2', 2, { ...HA, config: { hostpci0: '0000:01:00.0' } }),
    ];
    const site = await openSite(guests, withHomes(guests, RANKED));
    site.maintain({ ...REBOOT, nodes: ['pve1', 'pve2'] });
    await site.pass(2);
    expect(site.maintenance().preview?.advice?.message)
      .to.include('--failback 0')
      .and.not.include(SET_MIGRATE);
  });

  it('do not stall a drained node if their target has grown by less than two points', async () => {
    const steps = [
      { at: '0s', value: '16Gi' },
      { at: '25m', value: '16900Mi' },
    ];
    const growing = vm(200, 'pve2', 18, { demand: { cpu: 0.1, memory: { steps } } });
    const slow = using(vm, 101, 'pve1', 2, { disks: [{ storage: 'zfs', size: '500Gi' }] });
    const guests = [using(vm, 100, 'pve1', 10.8, HA), slow, growing];
    const site = await openSite(guests, { nodes: NODES, ...withHomes(guests, RANKED), ...MIGRATE });
    site.maintain({ ...REBOOT, migration: { localDisks: true } });
    await site.complete();
    expect(site.warnings('NoRoom')).to.deep.equal([]);
  });
});
