import { bytesToCopy } from '../../../simulator/guests/volumes.ts';
import type { Guest } from '../../../simulator/world/guest.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import { MINUTE_MS } from '../../../test/support/soak/sites/calendar.ts';
import { startScoring } from '../../time/operator/score.ts';
import { type DrawnSite, isMaintenance } from '../draw/site.ts';
import type { SiteScore } from '../results/measures.ts';
import { playCommands } from './play-commands.ts';
import { playOperator } from './play-operator.ts';
import { openSiteWorld, type SiteWorld } from './site-world.ts';
import type { WorkReport } from './work-report.ts';

export interface PlayedSite {
  readonly score: SiteScore;
  readonly story: readonly string[];
}

/** Runs the product on a site, and scores the simulator's true state. Only one site at a time may run in a process. */
export async function playSite(site: DrawnSite): Promise<PlayedSite> {
  const world = await openSiteWorld(site);
  const { cluster, clock, backupJob, story } = world;
  const homes = new Map([...cluster.guests.values()].map((guest) => [guest, guest.node]));
  const guests = [...homes.keys()];
  const readScore = startScoring(cluster);
  const readCopiedBytes = countCopiedBytes(world);

  const { planIds, stalls, warnings, errors } = await playWork(world);

  const { hotHours, unservedCpuHours, moves, faults: violations } = readScore();
  const faults = [...violations, ...errors];
  const maintenance = isMaintenance(site.work) ? site.work : undefined;
  const score = {
    overload: Math.round(60 * hotHours),
    unserved: Math.round(60 * unservedCpuHours),
    away: maintenance?.returnsGuests ? guests.filter((guest) => guest.node !== homes.get(guest)).length : 0,
    undone: countUndoneNodes(world),
    stalls,
    faults: faults.length,
    migrations: moves.length,
    restarts: guests.flatMap((guest) => stopsOf(guest, site)).length,
    copied: Math.round(readCopiedBytes() / 2 ** 30),
    downtime: Math.round(containerDowntimeMs(world) / MINUTE_MS),
    minutes: maintenance ? Math.round((clock.now() - site.workTime) / MINUTE_MS) : 0,
    planIds,
    warnings,
    requests: world.proxmox.requestCount(),
  };
  for (const fault of faults) story.note(`Fault: ${fault}`);

  while (backupJob.isRunning()) await world.pass(MINUTE_MS);
  const missed = backupJob.missed();
  for (const { vmid, time } of missed) story.note(`This run of the backup job misses guest ${vmid}`, time);
  return { score: { ...score, missed: missed.length }, story: story.lines() };
}

function playWork(world: SiteWorld): Promise<WorkReport> {
  const { work } = world.site;
  if (work.kind === 'Timer') return playCommands(world, work);
  return isMaintenance(work) && work.runner === 'command'
    ? playCommands(world, work)
    : playOperator(world, work);
}

/** Adds up the disks of each migration from now on. Returns a function that gives the total so far. */
function countCopiedBytes({ cluster }: SiteWorld): () => number {
  let bytes = 0;
  cluster.tasks.onStart(({ migration }) => {
    const guest = migration && cluster.guests.get(migration.vmid);
    if (migration && guest) bytes += bytesToCopy(cluster, guest, migration.target);
  });
  return () => bytes;
}

/** Returns the periods in which a guest was stopped since the product's start. */
function stopsOf({ stops }: Guest, { startTime }: DrawnSite) {
  return stops.filter(({ from }) => from >= startTime);
}

/** Returns how long the containers have been stopped in total. Every guest of a site runs at its start. */
function containerDowntimeMs({ site, cluster }: SiteWorld): number {
  const containers = [...cluster.guests.values()].filter(({ type }) => type === 'lxc');
  return sumBy(
    containers.flatMap((guest) => stopsOf(guest, site)),
    ({ from, until = cluster.now() }) => until - from,
  );
}

/** A drain is done once the node is empty, and a reboot once the node has booted and all its guests run. */
function countUndoneNodes({ site: { work, startTime }, cluster }: SiteWorld): number {
  if (!isMaintenance(work)) return 0;
  return work.nodes.filter((name) => {
    const guests = [...cluster.guestsOn(name)];
    if (work.kind === 'Drain') return guests.length > 0;
    return cluster.node(name).bootTime < startTime || guests.some(({ status }) => status !== 'running');
  }).length;
}
