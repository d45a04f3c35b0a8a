// @extended: It is slow.
import { expect } from 'chai';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const MIB = 2 ** 20;
const DRAIN = { action: 'Drain', nodes: ['pve3'] };
const REBOOT = { action: 'Reboot', nodes: ['pve3'], onlyIf: 'Always' };
const SLOW_LINK = { migrationBandwidth: '110Mi' };

const using = (mebibytes: number) => ({ demand: { cpu: 0.1, memory: `${mebibytes}Mi` } });

/** By default, the six VMs of pve3 fill both other nodes to 80%. Each node also has a stopped VM. */
function guests(residentMib = 38_500) {
  return [
    ...[1, 2].flatMap((node) => [
      vm(100 * node, `pve${node}`, 52, using(residentMib)),
      vm(100 * node + 50, `pve${node}`, 12, { ...using(11_500), status: 'stopped' }),
    ]),
    ...[0, 1, 2, 3, 4, 5].map((at) => vm(300 + at, 'pve3', 4, using(3_700))),
  ];
}

describe('a maintenance whose target fills up after the first migration', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();
  const openLab = patchNightLabs();

  async function begin(spec: object, { policy = {}, all = guests() } = {}) {
    const site = await openSite(all, SLOW_LINK);
    site.maintain(spec, { mode: 'DryRun', ...policy });
    await site.until(() => site.migrations.length > 0);
    return { ...site, control: site.proxmox.control, fullest: () => Math.max(...site.memory()) };
  }

  for (const spec of [DRAIN, REBOOT]) {
    it(`uses the other node if a user starts a VM, with the action ${spec.action}${searchUnless(spec === REBOOT)}`, async () => {
      const site = await begin(spec);
      site.control.actAsUser(250, 'start');
      await site.until(() => ['Drained', 'Rebooting'].includes(site.maintenance().nodes?.[0]?.state ?? ''));
      expect(site.fullest()).to.be.at.most(92);
      expect(site.migrations).to.have.lengthOf(6);
      await site.complete();
    });
  }

  it('uses the other node if a VM grows, although the averages still show room', async () => {
    const site = await begin(DRAIN, { policy: { strategy: 'Optimize', load: { window: '1h' } } });
    site.control.setDemand(200, { memory: 48_000 * MIB });
    await site.complete();
    expect(site.fullest()).to.be.at.most(92);
  });

  it('uses the other node in cslb drain too', async () => {
    const { cslb, cluster, control } = await openLab(ordinaryCluster(guests(), SLOW_LINK));
    let isStarted = false;
    const { code, text } = await cslb('drain pve3 --yes', {
      stopsWhen() {
        if (isStarted || !cluster.tasks().some(({ type }) => type === 'qmigrate')) return false;
        control.actAsUser(250, 'start');
        isStarted = true;
        return false;
      },
    });
    const arrived = cluster.guests().filter(({ vmid, node }) => vmid >= 300 && node === 'pve2');
    expect(code, text).to.equal(0);
    expect(arrived.length).to.be.below(3);
  });

  it('reports NoRoom if all targets have filled up, and finishes once there is room', async () => {
    const site = await begin(DRAIN);
    for (const vmid of [150, 250]) site.control.actAsUser(vmid, 'start');
    await site.until(() => site.condition('Ready')?.reason === 'NoRoom');
    expect(site.fullest()).to.be.at.most(92);
    site.control.actAsUser(150, 'shutdown');
    await site.complete();
  });

  it("keeps its plan if only a target's ZFS cache has grown", async () => {
    const site = await begin(DRAIN);
    Object.assign(site.proxmox.cluster.node('pve2'), { zfsCacheBytes: 10_000 * MIB });
    await site.complete();
    expect(site.migrations.filter(({ target }) => target === 'pve2')).to.have.lengthOf(3);
  });

  it('fills the targets further with overfill: Allow', async () => {
    const site = await begin(DRAIN, { policy: { placement: { overfill: 'Allow' } } });
    for (const vmid of [150, 250]) site.control.actAsUser(vmid, 'start');
    await site.complete();
    expect(site.fullest()).to.be.above(95);
  });

  it('finishes a drain that just fits if the targets grow by only one point', async () => {
    const site = await begin(DRAIN, { all: guests(46_100) });
    for (const vmid of [100, 200]) site.control.setDemand(vmid, { memory: 46_800 * MIB });
    await site.complete();
    expect(site.fullest()).to.equal(93);
    expect(site.migrations).to.have.lengthOf(6);
  });
});

describe('a rolling reboot whose rebooted nodes refill their ZFS cache', function () {
  this.timeout(120_000);
  const openSite = maintainedSites();
  const CACHE_BYTES = 3_200 * MIB;
  const traits = { ...using(2_900), disks: [{ storage: 'zfs', size: '4Gi' }] };
  /** Two nodes hold all of these guests with 89% of their memory. */
  const all = [1, 2, 3].flatMap((node) =>
    [0, 1, 2, 3, 4, 5].map((at) => vm(100 * node + at, `pve${node}`, 3, traits)),
  );

  it('shuts no guest down on Proxmox VE 8, which does not report that cache', async () => {
    const site = await openSite(all, {
      cluster: { name: 'lab', version: '8.4' },
      nodes: nodes(3, 8, '32Gi'),
      migrationBandwidth: '280Mi',
    });
    site.maintain({
      ...REBOOT,
      nodes: ['pve1', 'pve2'],
      migration: { localDisks: true },
      guestsThatMayShutDown: all.map(({ vmid }) => vmid),
    });
    const leavers = () => site.migrations.filter(({ source }) => source === 'pve2');
    await site.until(() => leavers().length > 4);
    Object.assign(site.proxmox.cluster.node('pve1'), { zfsCacheBytes: CACHE_BYTES });
    await site.complete();
    expect(leavers()).to.have.lengthOf(9);
  });
});
