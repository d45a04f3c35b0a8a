import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import { tasksNewerThan } from '../../proxmox/responses/upid.ts';
import type { TrackingContext } from '../migration-context.ts';
import { entryScratch } from '../migration-scratch.ts';
import { type MovedGuest, movedGuests, onSource } from '../record/companions.ts';
import { migrationStartTime, wasRunning } from '../record/migration-record.ts';
import { mayBeOwnDoing } from '../watch/own-doing.ts';
import { readArrival } from './arrival.ts';
import type { GuestFindings, HaRequest, RequestEnd } from './evaluate-guest.ts';

/** If a guest is first read this long after its migration, it may have run in between. */
const UNSEEN_RUN_MS = 30_000;

/** Reads the location and state of one guest of a migration. */
export async function readGuestFindings(
  context: TrackingContext,
  entry: MigrationEntry,
  { vmid, type }: MovedGuest,
  request: RequestEnd,
): Promise<GuestFindings> {
  const { proxmox, signal, scratch } = context;
  const place = onSource(entry, { vmid, type });
  const source = await proxmox.readGuest(place, signal);
  // If the guest is on the source node, it cannot be on the target node too. Skip the request to the target,
  // which may be down after a failed migration.
  if (source.kind === 'Present')
    return { vmid, source, target: { kind: 'Absent', proxmoxTime: source.proxmoxTime }, request };
  const onTarget = { ...place, node: entry.target };
  const target = await proxmox.readGuest(onTarget, signal);
  const isExpectedUp = request.by === 'HA' || wasRunning(entry);
  if (target.kind === 'Absent' || !isExpectedUp) return { vmid, source, target, request };
  const { unclearSince } = entryScratch(scratch, entry.id);
  const arrival = await readArrival(context, onTarget, target, {
    since: migrationStartTime(entry) - MAX_NODE_CLOCK_SKEW_MS,
    unclearSince,
  });
  // A guest that is first read late, as after `--no-wait`, may have run and powered itself off. The watch judges that.
  if (context.purpose === 'Balancing' && arrival.kind === 'Down' && mayBeOwnDoing(arrival.harm)) {
    const handoverTime = await proxmox.readHandoverTime(place, migrationStartTime(entry), signal);
    if (handoverTime !== undefined && target.proxmoxTime - handoverTime > UNSEEN_RUN_MS)
      return { vmid, source, target, arrival: { kind: 'Up' }, request };
  }
  return { vmid, source, target, arrival, request };
}

/**
 * Reads the location and state of every guest in a migration run by Proxmox HA.
 *
 * @param time The current time, from `steadyProxmoxTime`.
 */
export async function readHaFindings(
  context: TrackingContext,
  entry: MigrationEntry,
  time: number,
): Promise<readonly GuestFindings[]> {
  const guests: GuestFindings[] = [];
  for (const guest of movedGuests(entry)) {
    const request = await readHaRequest(context, entry, guest, time);
    guests.push(await readGuestFindings(context, entry, guest, request));
  }
  return guests;
}

async function readHaRequest(
  { proxmox, signal, scratch }: TrackingContext,
  entry: MigrationEntry,
  guest: MovedGuest,
  time: number,
): Promise<HaRequest> {
  const { tasks } = await proxmox.listMigrateTasks(onSource(entry, guest), signal);
  // Select the tasks that started after our request. Task IDs (UPIDs) from one node can be ordered by age,
  // even if they belong to different guests. If our request has no UPID, compare start times instead.
  const minStartTime = entry.upid === undefined ? Date.parse(entry.intentTime) : 0;
  const newerTasks = tasksNewerThan(entry.upid, tasks).filter(({ startTime }) => startTime >= minStartTime);
  const newestTask = newerTasks.at(-1);
  const reading = newestTask && (await proxmox.readTask(newestTask.upid, signal));
  const end = reading?.kind === 'Stopped' ? reading : undefined;
  const arrivedTime = entryScratch(scratch, entry.id).arrivals.get(guest.vmid);
  return {
    by: 'HA',
    // The source dates the task, and its clock may be behind.
    sinceRequestMs: time - Math.max(migrationStartTime(entry), Date.parse(entry.intentTime)),
    targetNode: entry.target,
    wasStopped: !wasRunning(entry),
    newerTasks,
    ...(reading && reading.kind !== 'Pruned' && { impact: reading }),
    exitStatus: end?.exitStatus,
    errorText: end?.errorText,
    sinceArrivalMs: arrivedTime === undefined ? undefined : time - arrivedTime,
  };
}
