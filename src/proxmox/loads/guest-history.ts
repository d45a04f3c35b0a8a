import type { Guest } from '../../balancing/model/cluster.ts';
import { DAY_INTERVALS, INTERVAL_MS, LASTING_INTERVALS } from '../../balancing/model/cpu-history.ts';
import { apiPath, type BoundReader, ifReadable } from '../responses/reader.ts';
import { CPU_FRACTION, type Infer, integer, list, number, object } from '../responses/schema.ts';
import type { CpuReading, CpuRecorder } from './cpu-recorder.ts';

/**
 * GET /nodes/{node}/{type}/{vmid}/rrddata?timeframe=day. Proxmox VE 9 returns one row per minute, and Proxmox
 * VE 8 one row per half hour. `time` is in seconds since the epoch. A row without data has no other field.
 */
const guestRows = list(object({ time: integer(0, 1e11) }, { cpu: CPU_FRACTION, maxcpu: number(0, 1e6) }), {
  maxItems: 3_000,
});

const MAX_ROW_PERIOD_MS = 1_800_000;
/**
 * The maximum number of guests whose CPU history is read from Proxmox. Guests with more CPUs come first. Each
 * response is up to 460 kB.
 */
const MAX_GUESTS = 256;
/**
 * One policy evaluation makes at most `MAX_REQUESTS` history requests. It starts no further request once
 * `MAX_READ_MS` has elapsed.
 */
const MAX_REQUESTS = 64;
const MAX_READ_MS = 30_000;
/**
 * An evaluation stops reading once this many nodes have failed, because each failure may take a full timeout.
 */
const MAX_FAILED_NODES = 2;
/**
 * How long a guest's history may stay pending. After this time, the operator has collected enough samples of
 * its own to detect sustained load, so failed reads are no longer retried.
 */
const RESTORE_TIMEOUT_MS = LASTING_INTERVALS * INTERVAL_MS;

/**
 * Restores the guests' CPU history from Proxmox after an operator restart. The requests are spread over
 * several policy evaluations.
 */
export function createHistoryRestorer(recorder: CpuRecorder) {
  let startTime: number | undefined;
  const pending = new Set<number>();

  /** Reads guests in turn until a limit of one evaluation is reached, and updates `pending`. */
  async function readBatch(
    reachable: readonly Guest[],
    reader: BoundReader,
    { now, isOverdue }: { readonly now: number; readonly isOverdue: boolean },
  ): Promise<void> {
    const failedNodes = new Set<string>();
    let requests = 0;
    // The requests are sequential, because they share pvedaemon's three workers with logins and migrations.
    for (const guest of reachable) {
      if (failedNodes.has(guest.node)) continue;
      if (requests === MAX_REQUESTS) break;
      requests += 1;
      const response = await readRows(guest, reader);
      pending.delete(guest.vmid);
      if (response) {
        recorder.restore(guest.vmid, readingsOf(response.data, guest));
        if (response.proxmoxTime - now > MAX_READ_MS) break;
        continue;
      }
      // Retry the guest later, after the other pending guests.
      if (!isOverdue) pending.add(guest.vmid);
      if (failedNodes.add(guest.node).size >= MAX_FAILED_NODES) break;
    }
  }

  /**
   * Reads the history of the next batch of guests. Returns the VMIDs whose history is still pending. `now` is
   * the current time on Proxmox's clock.
   */
  return async (guests: readonly Guest[], now: number, reader: BoundReader): Promise<ReadonlySet<number>> => {
    if (startTime === undefined) {
      startTime = now;
      for (const { vmid } of largestGuests(guests)) pending.add(vmid);
    }
    const elapsedMs = Math.abs(now - startTime);
    if (elapsedMs >= DAY_INTERVALS * INTERVAL_MS) pending.clear();
    const isOverdue = elapsedMs >= RESTORE_TIMEOUT_MS;
    const queue = [...pending].flatMap((vmid) => guests.find((each) => each.vmid === vmid) ?? []);
    // Skip an offline node's guests until the node is back, or until HA has started them elsewhere.
    const reachable = queue.filter(({ status }) => status !== 'unknown');
    await readBatch(reachable, reader, { now, isOverdue });
    return new Set(isOverdue ? [] : reachable.map(({ vmid }) => vmid).filter((vmid) => pending.has(vmid)));
  };
}

function largestGuests(guests: readonly Guest[]): readonly Guest[] {
  return guests
    .filter(({ status }) => status !== 'stopped')
    .sort((left, right) => right.cpuCount - left.cpuCount || left.vmid - right.vmid)
    .slice(0, MAX_GUESTS);
}

function readRows({ node, type, vmid }: Guest, reader: BoundReader) {
  const path = apiPath('nodes', node, type, vmid, 'rrddata');
  return ifReadable(reader.read(guestRows, path, { timeframe: 'day', cf: 'AVERAGE' }), reader.signal);
}

/**
 * Converts RRD rows to CPU readings. The period is computed per row, because a response can mix resolutions
 * after an upgrade to PVE 9.
 */
function readingsOf(rows: Infer<typeof guestRows>, { cpuCount }: Guest): readonly CpuReading[] {
  return rows.flatMap(({ time, cpu, maxcpu = cpuCount }, position) => {
    const previous = rows[position - 1];
    if (cpu === undefined || previous === undefined) return [];
    const periodMs = Math.min(MAX_ROW_PERIOD_MS, (time - previous.time) * 1_000);
    // Cap at the current CPU count, because the guest may have been resized or its VMID reused.
    return [{ time: time * 1_000, periodMs, busyCpus: cpu * Math.min(maxcpu, cpuCount) }];
  });
}
