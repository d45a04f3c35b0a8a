// @extended: It reboots every node of each lab.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { STOPPED } from '../../../src/api/resource.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import { maintainedSites } from '../../support/maintenance/maintained-site.ts';
import { container, HA, nodes, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { taggedSeeds } from '../../support/properties/searches.ts';

const KEPT_SEEDS = { extended: [1, 2, 3, 4, 5, 6] };
const SEEDS = Number(process.env.ROUND_TRIP_SEEDS ?? 30);
const FIRST_SEED = (Number(process.env.PROPERTY_SEED ?? 1) - 1) * SEEDS;
const DRAWN_SEEDS = Array.from({ length: SEEDS }, (_, at) => FIRST_SEED + at + 1);

const DISTURBANCES = ['a stop', "the operator's restart", 'a closing window'] as const;
const MINUTE_MS = 60_000;
const WEEK_MINUTES = 7 * 24 * 60;
const MAX_WORK_MINUTES = 240;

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
        expect(site.migrations.length, 'the migrations during the pause').to.be.at.most(startedBefore);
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
        expect(moves.length, `the migrations of ${vmid}`).to.be.within(2, 2 * turns);
      }
    });
  }
});
