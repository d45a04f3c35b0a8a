// @extended: It reboots every node of each lab.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { STOPPED } from '../../../src/api/resource.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, nodes, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { taggedSeeds } from '../../support/properties/searches.ts';

const KEPT_SEEDS = { extended: [3], search: [1, 2, 4, 5, 6] };
const SEEDS = Number(process.env.ROUND_TRIP_SEEDS ?? 30);
const FIRST_SEED = (Number(process.env.PROPERTY_SEED ?? 1) - 1) * SEEDS;
const DRAWN_SEEDS = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at + 1);

const DISTURBANCES = ['a stop', "the operator's restart", 'a closing window'] as const;
const MINUTE_MS = 60_000;
const WEEK_MINUTES = 7 * 24 * 60;
const MAX_WORK_MINUTES = 240;

const isTied = ({ tags }: GuestDocument) => tags?.includes('terraform') === true;

function drawLab(seed: number) {
  const random = createRandom(7_919 * seed);
  const oneOf = <T>(...choices: readonly T[]) => choices[Math.floor(random() * choices.length)] as T;
  const guests: GuestDocument[] = [];
  for (const node of [1, 2, 3])
    for (let at = 0, count = oneOf(2, 3, 4); at < count; at += 1) {
      const vmid = 100 * node + at;
      const gibibytes = oneOf(1, 2, 4, 5);
      const isLocal = oneOf(true, false);
      guests.push(
        oneOf(vm, container)(vmid, `pve${node}`, gibibytes + 1, {
          demand: { cpu: 0.1, memory: `${gibibytes}Gi` },
          disks: [{ storage: isLocal ? 'zfs' : 'ceph', size: oneOf('4Gi', '16Gi') }],
          ...(!isLocal && oneOf<object>({}, HA)),
          ...oneOf({}, {}, { tags: ['terraform'] }, { tags: ['pve-cslb-stay'] }, { name: `db-${vmid}` }),
        }),
      );
    }
  return {
    guests,
    disturbance: DISTURBANCES[seed % DISTURBANCES.length],
    /** The disturbance begins once so many migrations have started, and so many minutes later. */
    afterMigrations: 1 + Math.floor(random() * (2 * guests.length - 1)),
    delayMinutes: oneOf(0, 0, 1, 4),
    /** The length of a daily window that opens at midnight. The maintenance is created at 00:20. */
    windowMinutes: oneOf(60, 70, 90),
    /** The speed of the network in MiB/s, which may be half of what the maintenance assumes. */
    speed: oneOf(50, 112, 280),
    /** The only backup job is limited to one node, and starts this long after midnight. */
    job: { node: oneOf('pve1', 'pve2', 'pve3'), minute: oneOf(35, 50, 65, 180) },
  };
}

describe('a rolling reboot of a drawn lab with containers, local disks, HA, ties and exclusions', function () {
  this.timeout(300_000);
  const openSite = maintainedSites();

  for (const [seed, tier] of taggedSeeds(KEPT_SEEDS, DRAWN_SEEDS)) {
    const { guests, disturbance, afterMigrations, delayMinutes } = drawLab(seed);

    it(`leaves every guest where it began despite ${disturbance}: seed ${seed}${tier}`, async () => {
      const site = await openSite(guests, { nodes: nodes(3, 8, '32Gi'), migrationBandwidth: '280Mi' });
      const migration = { containers: 'Restart', localDisks: true };
      const exclusions = { names: ['db-*'], duringMaintenance: 'Migrate' };
      const ready = site.maintain(
        { action: 'Reboot', nodes: ['*'], onlyIf: 'Always', migration },
        { mode: 'DryRun', exclusions },
      );
      async function passUntil(isReached: () => boolean): Promise<void> {
        for (let minutes = 0; !isReached(); minutes += 0.25) {
          expect(minutes, ready()).to.be.below(MAX_WORK_MINUTES);
          await site.pass(0.25);
        }
      }
      await passUntil(() => site.maintenance().preview !== undefined);
      const previewedMoves = site.maintenance().preview?.guests ?? [];
      await passUntil(() => site.migrations.length >= afterMigrations);
      await site.pass(delayMinutes);

      if (disturbance === "the operator's restart") await site.passWithoutOperator(3);
      else {
        // This weekly window of six hours has just closed.
        const opening = new Date(site.clock.now() - 360 * MINUTE_MS);
        const schedule = `${opening.getUTCMinutes()} ${opening.getUTCHours()} * * ${opening.getUTCDay()}`;
        if (disturbance === 'a stop') site.change({}, { [STOPPED]: formatTime(site.clock.now()) });
        else site.change({ windows: [{ schedule, duration: '6h' }] });
        const startedBefore = site.migrations.length + (site.maintenance().migrations?.length ?? 0);
        await site.pass(20);
        await site.passWithoutOperator(WEEK_MINUTES - 390);
        await site.pass(5);
        const mayGoHome = (vmid: number) =>
          disturbance === 'a closing window' &&
          guests.some((guest) => guest.vmid === vmid && (guest.type !== 'lxc' || isTied(guest)));
        for (const { vmid, target } of site.migrations.slice(startedBefore)) {
          const isHome = guests.some((guest) => guest.vmid === vmid && guest.node === target);
          expect(mayGoHome(vmid) && isHome, `the migration of ${vmid} during the pause`).to.equal(true);
        }
        site.change({});
      }
      await passUntil(() => site.condition('Complete')?.status === 'True');

      expect(guests.map(({ vmid }) => site.nodeOf(vmid))).to.deep.equal(guests.map(({ node }) => node));
      for (const { vmid } of guests) {
        const turns = previewedMoves.filter((guest) => guest.vmid === vmid).length;
        // HA's own task only hands the request on.
        const moves = site.proxmox.cluster.tasks
          .all()
          .filter(({ type, migration }) => migration?.vmid === vmid && type !== 'hamigrate');
        // A tied guest also returns from a half-drained node.
        const extraTurns =
          disturbance === 'a closing window' && guests.some((guest) => guest.vmid === vmid && isTied(guest))
            ? 1
            : 0;
        expect(moves.length, `the migrations of ${vmid}`).to.be.within(2, 2 * (turns + extraTurns));
      }
    });
  }
});

describe('a rolling reboot of a drawn lab with a short daily window and the backup job of one node', function () {
  this.timeout(600_000);
  const openSite = maintainedSites();
  const DAY_MINUTES = 24 * 60;
  const MAX_DAYS = 6;

  for (const [seed, tier] of taggedSeeds({ extended: [1], search: [2, 3] }, DRAWN_SEEDS)) {
    const { guests, windowMinutes, speed, job } = drawLab(seed);

    it(`keeps no tied guest away for longer than one turn, or from its backup: seed ${seed}${tier}`, async () => {
      const schedule = `${Math.floor(job.minute / 60)}:${String(job.minute % 60).padStart(2, '0')}`;
      const site = await openSite(guests, {
        nodes: nodes(3, 8, '32Gi'),
        migrationBandwidth: `${speed}Mi`,
        backupJobs: [{ id: 'usb', node: job.node, schedule }],
      });
      const midnight = site.clock.now() - 20 * MINUTE_MS;
      const minute = () => (site.clock.now() - midnight) / MINUTE_MS;
      const ready = site.maintain({
        action: 'Reboot',
        nodes: ['*'],
        onlyIf: 'Always',
        migration: { containers: 'Restart', localDisks: true },
        windows: [{ schedule: '0 0 * * *', duration: `${windowMinutes}m` }],
        timeouts: { drain: '40m' },
      });
      const tiedGuests = guests.filter((guest) => isTied(guest) || guest.node === job.node);
      // A turn moves four guests both ways, each with at most 21 GiB, and reboots the node.
      const maxTurnMinutes = 2 * 4 * (2 + (21 * 1_024) / speed / 60) + 20;
      const lastAtHome = new Map(tiedGuests.map(({ vmid }) => [vmid, minute()]));
      const isDone = () =>
        site.condition('Complete')?.status === 'True' || site.condition('Stalled') !== undefined;
      while (!isDone()) {
        expect(minute(), ready()).to.be.below(MAX_DAYS * DAY_MINUTES);
        const [migrationCount, rebootTimes] = [
          site.migrations.length,
          site
            .maintenance()
            .nodes?.map(({ rebootTime }) => rebootTime)
            .join(),
        ];
        const isClosed = minute() % DAY_MINUTES > windowMinutes;
        await site.pass(0.5);
        const timeOfDay = minute() % DAY_MINUTES;
        if (isClosed && timeOfDay > windowMinutes) {
          const restarted = site.migrations
            .slice(migrationCount)
            .map(({ vmid }) => guests.find((guest) => guest.vmid === vmid));
          expect(
            restarted.filter((guest) => guest?.type === 'lxc' && !tiedGuests.includes(guest)),
          ).to.deep.equal([]);
          expect(
            site
              .maintenance()
              .nodes?.map(({ rebootTime }) => rebootTime)
              .join(),
          ).to.equal(rebootTimes);
        }
        const away = tiedGuests.filter(({ vmid, node }) => site.nodeOf(vmid) !== node);
        // Only a network that is slower than assumed can cost a backup.
        if (speed > 100 && Math.abs(timeOfDay - job.minute) < 1)
          expect(
            away.filter(({ node }) => node === job.node),
            ready(),
          ).to.deep.equal([]);
        for (const { vmid } of away)
          expect(minute() - (lastAtHome.get(vmid) ?? 0), `${vmid} is away. ${ready()}`).to.be.below(
            maxTurnMinutes,
          );
        if (
          isClosed &&
          away.length === 0 &&
          site.maintenance().node === undefined &&
          timeOfDay > windowMinutes
        )
          await site.passWithoutOperator(Math.max(0, DAY_MINUTES - 3 - timeOfDay));
        for (const { vmid } of tiedGuests.filter((guest) => !away.includes(guest)))
          lastAtHome.set(vmid, minute());
      }
      if (site.condition('Stalled'))
        expect(ready()).to.match(/tied guests alone need|Every window meets a backup job/);
      else expect(guests.map(({ vmid }) => site.nodeOf(vmid))).to.deep.equal(guests.map(({ node }) => node));
    });
  }
});
