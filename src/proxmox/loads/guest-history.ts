import type { Guest } from '../../balancing/model/cluster.ts';
import { DAY_INTERVALS, INTERVAL_MS, LASTING_INTERVALS } from '../../balancing/model/cpu-history.ts';
import { apiPath, type BoundReader, ifReadable } from '../responses/reader.ts';
import { CPU_FRACTION, type Infer, integer, list, number, object } from '../responses/schema.ts';
import type { CpuReading, CpuRecorder } from './cpu-recorder.ts';

/**
 * GET /nodes/{node}/{type}/{vmid}/rrddata?timeframe=day has a row for each minute on Proxmox VE 9, and for
 * each half hour on 8. A row without data has only its time, in seconds since the epoch.
 */
const guestRows = list(object({ time: integer(0, 1e11) }, { cpu: CPU_FRACTION, maxcpu: number(0, 1e6) }), {
  maxItems: 3_000,
});

const MAX_ROW_PERIOD_MS = 1_800_000;
/** How many guests are restored, starting with those with the most CPUs. Each response is up to 460 kB. */
const MAX_GUESTS = 256;
/** One evaluation makes at most `MAX_REQUESTS` requests, and starts none after `MAX_READ_MS`. */
const MAX_REQUESTS = 64;
const MAX_READ_MS = 30_000;
/**
 * An evaluation stops reading once this many nodes have failed, because each failure may take a full timeout.
 */
const MAX_FAILED_NODES = 2;
/**
 * After this time, the operator's own samples suffice to detect sustained load. Guests are then no longer
 * reported as pending, and failed reads are not retried.
 */
const RESTORE_TIMEOUT_MS = LASTING_INTERVALS * INTERVAL_MS;

/** Restores the guests' CPU history from Proxmox after the operator has started, spread over evaluations. */
export function createHistoryRestorer(recorder: CpuRecorder) {
  let startTime: number | undefined;
  const pending = new Set<number>();

  /** Reads the next guests, and returns the VMIDs that are still pending. `now` is Proxmox time. */
  return async (guests: readonly Guest[], now: number, reader: BoundReader): Promise<ReadonlySet<number>> => {
    if (startTime === undefined) {
      startTime = now;
      for (const { vmid } of largestGuests(guests)) pending.add(vmid);
    }
    const elapsedMs = Math.abs(now - startTime);
    if (elapsedMs >= DAY_INTERVALS * INTERVAL_MS) pending.clear();
    const isOverdue = elapsedMs >= RESTORE_TIMEOUT_MS;
    const queue = [...pending].flatMap((vmid) => guests.find((each) => each.vmid === vmid) ?? []);
    // The guests of an offline node wait until it is back, or until HA has started them elsewhere.
    const reachable = queue.filter(({ status }) => status !== 'unknown');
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
