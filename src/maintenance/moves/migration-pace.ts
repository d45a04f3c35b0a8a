import { rebootsNodes } from '../../api/maintenance-actions.ts';
import {
  ASSUMED_BYTES_PER_SECOND,
  migrationBytes,
  migrationMs,
  migrationSpeed,
} from '../../balancing/constraints/copy-time.ts';
import { memoryDemandBytes } from '../../balancing/load/load.ts';
import { type Cluster, examined, type Guest } from '../../balancing/model/cluster.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { ascending, descending } from '../../lib/collections.ts';
import { historyOf } from '../../migrations/plan/planning-input.ts';
import type { MaintenanceContext } from '../state/maintenance-context.ts';

/** Estimates how long a guest's migration takes, from the migrations that the cluster has seen. */

/** What a migration usually takes besides its copy. */
const OVERHEAD_MS = 30_000;

/** A smaller migration says little about the network. */
const MIN_MEASURED_BYTES = 4 * 2 ** 30;

/** A thin disk is copied faster than its size suggests, so a measured speed counts only up to 10 Gbit/s. */
const MAX_BYTES_PER_SECOND = 10 * ASSUMED_BYTES_PER_SECOND;

/** One slow guest must not stand for the network, so the speed is the best of this many migrations. */
const SAMPLE_COUNT = 3;

export interface MigrationPace {
  /** How long each guest's last migration would have taken with the network to itself, by VMID. */
  readonly lastMs: ReadonlyMap<number, number>;
  /** The guests with the longest migrations, with their disks examined. */
  readonly samples: readonly Guest[];
}

export const UNKNOWN_PACE: MigrationPace = { lastMs: new Map(), samples: [] };

/** Reads at most `SAMPLE_COUNT` guests, and none that is examined already. Only a reboot with windows is worth that. */
export async function readPace(
  { record, migrations, proxmox, signal }: MaintenanceContext,
  { guests }: Cluster,
): Promise<MigrationPace> {
  const { action, windows } = record.object.spec;
  const mayRead = rebootsNodes(action) && windows.length > 0;
  const history = historyOf(record.status, migrations.others()).ended;
  const spans = history.flatMap(({ vmid, outcome, startTime, endTime }) =>
    outcome === 'Succeeded' && startTime
      ? { vmid, start: Date.parse(startTime), end: Date.parse(endTime) }
      : [],
  );
  const countAt = (time: number) => spans.filter(({ start, end }) => start < time && time < end).length;
  const lastMs = new Map(
    spans
      .sort(ascending(({ end }) => end))
      .map(({ vmid, start, end }) => [vmid, (end - start) / Math.max(1, countAt((start + end) / 2))]),
  );
  const slowGuests = guests
    .filter(({ vmid }) => lastMs.get(vmid))
    .sort(descending(({ vmid }) => lastMs.get(vmid) ?? 0))
    .slice(0, SAMPLE_COUNT);
  const samples = await Promise.all(
    slowGuests.map(async (guest) =>
      guest.examination || !mayRead
        ? guest
        : { ...guest, examination: await proxmox.examineGuest(guest, signal) },
    ),
  );
  return { lastMs, samples: samples.filter(examined) };
}

/** Returns a function that estimates a migration: by the guest's own last one, or else by the samples, or else by the assumed speed. */
export function createMigrationTimer(
  index: ClusterIndex,
  { lastMs, samples }: MigrationPace,
): (guest: Guest) => number {
  const bytesOf = (guest: Guest) => migrationBytes([guest], index, memoryDemandBytes);
  const speeds = samples.flatMap((guest) => {
    const [bytes, ms = 0] = [bytesOf(guest), lastMs.get(guest.vmid)];
    return bytes < MIN_MEASURED_BYTES ? [] : (1_000 * bytes) / Math.max(ms - OVERHEAD_MS, ms / 2);
  });
  const assumedSpeed = migrationSpeed(index);
  const maxSpeed = assumedSpeed < ASSUMED_BYTES_PER_SECOND ? assumedSpeed : MAX_BYTES_PER_SECOND;
  const speed = speeds.length === 0 ? assumedSpeed : Math.min(maxSpeed, Math.max(...speeds));
  // If even the longest migrations copied little, their time was overhead.
  const overheadMs =
    speeds.length === 0 && samples.length > 0
      ? Math.max(OVERHEAD_MS, Math.min(...lastMs.values()))
      : OVERHEAD_MS;
  return (guest) =>
    Math.max(OVERHEAD_MS, lastMs.get(guest.vmid) ?? migrationMs(bytesOf(guest), speed, overheadMs));
}
