// @extended: It reboots the nodes of each lab.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { badBootSites, homeRules } from '../../support/maintenance/bad-boot-site.ts';
import {
  BALANCING_PRIVILEGES,
  container,
  HA,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { taggedSeeds } from '../../support/properties/searches.ts';

const KEPT_SEEDS = { extended: [1], search: [2, 3, 4, 5, 6, 7, 8, 9] };
const SEEDS = Number(process.env.BAD_BOOT_SEEDS ?? 45);
const FIRST_SEED = (Number(process.env.PROPERTY_SEED ?? 1) - 1) * SEEDS;
const DRAWN_SEEDS = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at + 1);

const FAULTS = ['no guest starts', 'no container starts', 'a storage is late'] as const;
const STEP_MINUTES = 1 / 6;
const FAULT_MINUTES = 45;
/** Ten minutes, and the copies of the largest disk there and back. */
const MAX_DOWN_MINUTES = 11;

function drawLab(seed: number) {
  const random = createRandom(7_919 * seed);
  const oneOf = <T>(...choices: readonly T[]) => choices[Math.floor(random() * choices.length)] as T;
  const guests: GuestDocument[] = [];
  for (const node of [1, 2, 3])
    for (let at = 0, count = oneOf(2, 3, 4); at < count; at += 1) {
      // Each node has a container, or a fault of containers would not show.
      const make = at === 0 ? container : oneOf(vm, container);
      const isLocal = oneOf(true, false);
      const device = make === container ? { dev0: '/dev/ttyUSB0' } : { usb0: 'host=1a6e:089a' };
      guests.push(
        make(100 * node + at, `pve${node}`, oneOf(1, 2, 4), {
          disks: [{ storage: isLocal ? 'zfs' : 'ceph', size: oneOf('4Gi', '16Gi') }],
          config: { ...oneOf({}, { onboot: 1 }), ...oneOf<object>({}, {}, {}, device) },
          ...(!isLocal && oneOf<object>({}, HA)),
        }),
      );
    }
  const fault = FAULTS[seed % FAULTS.length];
  const hasHomes = oneOf(true, false);
  return {
    guests,
    fault,
    changes: {
      ha: {
        rules: hasHomes
          ? homeRules(guests.filter(({ ha, config }) => ha && !config?.dev0 && !config?.usb0))
          : [],
      },
      options: { ha: { shutdown_policy: hasHomes ? 'migrate' : 'conditional' } },
    } as const,
    bootFault: {
      'no guest starts': { failStarts: true },
      'no container starts': { failContainerStarts: true },
      'a storage is late': { missingStorage: oneOf('zfs', 'zfs', 'ceph') },
    }[fault as (typeof FAULTS)[number]],
    /** Which of the reboots has the fault, counted from 0. */
    turn: oneOf(0, 0, 1),
    faultMinutes: fault === 'a storage is late' ? oneOf(1.5, 4, 8, 25) : FAULT_MINUTES,
    /** When the operator restarts, after the boot. */
    restartMinutes: 10 * random(),
    localDisks: oneOf(true, false),
    /** Whether a policy's token has VM.PowerMgmt. That of a plain `cslb init` does not. */
    mayStartGuests: oneOf(true, false),
  };
}

describe('a rolling reboot of a drawn lab, in which one node boots with a fault', function () {
  this.timeout(300_000);
  const open = badBootSites();

  for (const [seed, tag] of taggedSeeds(KEPT_SEEDS, DRAWN_SEEDS)) {
    const lab = drawLab(seed);
    it(`reboots no further node if ${lab.fault}, and starts or names each guest (seed ${seed})${tag}`, async () => {
      const site = await open(lab.guests, lab.changes);
      const { cluster } = site.proxmox;
      site.maintain({
        ...{ action: 'Reboot', nodes: ['*'], onlyIf: 'Always' },
        ...{ guestsThatCannotMove: 'Shutdown', haGuestsThatCannotMove: 'Shutdown' },
        migration: { containers: 'Restart', localDisks: lab.localDisks },
      });
      const offlineNode = () => [...cluster.nodes.values()].find(({ online }) => !online)?.name;
      await site.until(() => site.rebooted().length === lab.turn + 1 && offlineNode() !== undefined);
      const node = offlineNode() ?? '';
      site.control.addBootFault({ node, ...lab.bootFault });
      await site.until(() => cluster.node(node).online);

      const hasHa = (vmid: number) => lab.guests.some((guest) => guest.vmid === vmid && guest.ha);
      const isMovedByUs = (vmid: number) =>
        !hasHa(vmid) && site.migrations.some((move) => move.vmid === vmid);
      const downMinutes = new Map<number, number>();
      for (let minutes = 0; minutes < lab.faultMinutes; minutes += STEP_MINUTES) {
        if (minutes <= lab.restartMinutes && lab.restartMinutes < minutes + STEP_MINUTES) site.restart();
        await site.pass(STEP_MINUTES);
        expect(site.rebooted(), `after ${minutes} minutes`).to.have.lengthOf(lab.turn + 1);
        for (const vmid of site.down().filter(isMovedByUs))
          downMinutes.set(vmid, (downMinutes.get(vmid) ?? 0) + STEP_MINUTES);
      }
      expect(Math.max(0, ...downMinutes.values())).to.be.below(MAX_DOWN_MINUTES);

      if (lab.fault === 'a storage is late') {
        site.control.repairNode(node);
        await site.pass(7);
        const isAtRest = (vmid: number) => cluster.guests.get(vmid)?.node === node && !isMovedByUs(vmid);
        const hasGoneOn = site.rebooted().length > lab.turn + 1;
        if (!hasGoneOn)
          expect(site.down().filter((vmid) => !hasHa(vmid) && isAtRest(vmid))).to.deep.equal([]);
      } else expect(site.condition('Stalled')).to.include({ status: 'True' });
      if (site.condition('Stalled') === undefined) return await site.complete();
      const message = site.condition('Stalled')?.message ?? '';
      const namedVmids = [
        ...site.harmed().map(({ vmid }) => vmid),
        ...(message.match(/\d{3}/g) ?? []).map(Number),
      ];
      expect(namedVmids, message).to.include.members(site.down());
    });
  }
});

describe('a policy in a drawn lab, in which one container fails to start once', function () {
  this.timeout(300_000);
  const open = badBootSites();

  for (const [seed, tag] of taggedSeeds({ extended: [1, 2], search: [3] }, DRAWN_SEEDS.slice(0, 15))) {
    const lab = drawLab(seed);
    const token = `${lab.mayStartGuests ? 'with' : 'without'} VM.PowerMgmt`;
    it(`relieves another node within an hour after every guest runs again, ${token} (seed ${seed})${tag}`, async () => {
      const busy = { cpus: 4, demand: { cpu: 0.1, memory: '6Gi' }, ...(seed % 3 === 0 && HA) };
      const crowd = [150, 151, 152, 153, 154, 155].map((vmid) => container(vmid, 'pve1', 8, busy));
      const workersOn = (at: number) =>
        [0, 1, 2, 3].map((id) => vm(100 * at + 60 + id, `pve${at}`, 1, { cpus: 4 }));
      const workers = [...workersOn(2), ...workersOn(3)];
      const privileges = [...BALANCING_PRIVILEGES, ...(lab.mayStartGuests ? ['VM.PowerMgmt'] : [])];
      const { users = [] } = ordinaryCluster([], {}, privileges);
      const site = await open([...lab.guests, ...crowd, ...workers], { ...lab.changes, users });
      const containers = [...lab.guests, ...crowd].filter(({ type }) => type === 'lxc');
      for (const { vmid } of containers)
        for (const node of ['pve2', 'pve3']) site.control.failStarts(node, { vmid });
      const vmids = lab.guests
        .filter(({ node, type }) => node === 'pve1' && type === 'qemu')
        .map(({ vmid }) => vmid);
      site.operate({
        exclusions: { vmids },
        migration: { containers: 'Restart', localDisks: lab.localDisks },
      });
      await site.until(() => containers.some(({ vmid }) => site.failedStarts(vmid) > 0));
      const { vmid = 0 } = containers.find((each) => site.failedStarts(each.vmid) > 0) ?? {};
      const { source: home = '', target = '' } = site.migrations.find((move) => move.vmid === vmid) ?? {};
      for (const node of ['pve2', 'pve3']) site.control.allowStarts(node);
      await site.pass(lab.restartMinutes);
      site.restart();
      const isStranded = !lab.mayStartGuests && !containers.some((each) => each.vmid === vmid && each.ha);
      if (isStranded) {
        await site.until(() => site.ready()?.includes(`pct migrate ${vmid} ${home}`) === true);
        site.control.bulkMigrate(target, [vmid], home);
        await site.until(() => site.nodeOf(vmid) === home);
        await site.pass(1);
        site.control.actAsUser(vmid, 'start');
      }
      await site.until(() => site.down().length === 0);

      const count = site.migrations.length;
      const busyNode = target === 'pve2' ? 'pve3' : 'pve2';
      const load = workers.filter((worker) => site.nodeOf(worker.vmid) === busyNode);
      for (const worker of load) site.control.setDemand(worker.vmid, { cpu: 4 });
      await site.until(() => site.migrations.slice(count).some(({ source }) => source === busyNode));
      const relief = site.migrations.slice(count).find(({ source }) => source === busyNode);
      expect(site.failedStarts(vmid)).to.equal(1);
      // HA starts a container a second time, which works, so only the other targets count as broken.
      if (site.nodeOf(vmid) !== target) expect(relief?.target).to.equal('pve1');
      if (!isStranded) return;

      await site.passWithoutOperator(24 * 60);
      await site.pass(30);
      expect(site.migrations.slice(count).map((move) => move.target)).not.to.include(target);
      expect(site.ready()).to.contain(`${target} receives no guests, because`);
    });
  }
});
