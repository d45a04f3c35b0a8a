import type { Reading } from '../../balancing/outage/outage.ts';
import type { QDevice } from '../../balancing/outage/quorum.ts';
import { exponentialBackoff } from '../../lib/backoff.ts';
import { isRecent } from '../../lib/clock.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { type ClusterStatusEntry, readClusterStatus } from '../responses/cluster.ts';
import { apiPath, type BoundReader, type ProxmoxResponse } from '../responses/reader.ts';
import { text, unexpectedResponse } from '../responses/schema.ts';
import { parseAlgorithm, parseVotes } from './system-report.ts';

/**
 * Reads details about the QDevice, corosync's external quorum voter, from a node's system report. No other
 * API shows these details. A report takes seconds, so the results are cached
 * (docs/development/decisions/stopped-qdevice.md).
 */
export interface QDeviceLookup {
  /**
   * Returns the QDevice configured in corosync.conf, if any. Use this method if no QDevice daemon is running
   * on the node that we are connected to.
   */
  findStopped(reader: BoundReader): Promise<Reading<QDevice | undefined>>;
  /** Returns the online nodes for which a running QDevice does not vote. */
  findDisconnectedNodes(reader: BoundReader): Promise<Reading<readonly string[]>>;
}

type ClusterStatus = ProxmoxResponse<readonly ClusterStatusEntry[]>;

/** GET /nodes/{node}/report */
const systemReport = text();
export const NO_QDEVICE = { kind: 'Read', value: undefined } as const;
const MIN_RETRY_MS = 300_000;
const MAX_RETRY_MS = 1_800_000;
/**
 * How long the QDevice's votes are cached. A maintenance waits longer than this after a node reboot, so the
 * votes are read again before the next reboot.
 */
const MAX_VOTES_AGE_MS = 240_000;

export function createQDeviceLookup(): QDeviceLookup {
  const readAlgorithm = cacheReport(Number.POSITIVE_INFINITY, parseAlgorithm);
  const readDisconnected = cacheReport(MAX_VOTES_AGE_MS, (report, status) => {
    const votes = parseVotes(report);
    if (!votes) return undefined;
    return onlineNodes(status)
      .filter((node) => !votes.get(Number(fieldsOf(node).nodeid)))
      .map(({ name }) => name);
  });
  return {
    async findStopped(reader) {
      const status = await readClusterStatus(reader);
      const { name, version } = fieldsOf(status.data.find(({ type }) => type === 'cluster'));
      // Skip the slow report if no QDevice can have been added. The corosync.conf version starts at 1 and
      // increases with every change. If the version equals the node count, the only changes were nodes
      // joining.
      if (version === status.data.filter(({ type }) => type === 'node').length) return NO_QDEVICE;
      const result = await readAlgorithm(reader, status, JSON.stringify([name, version]));
      if (result.kind === 'Unreadable') return result;
      if (result.value === 'none') return NO_QDEVICE;
      const algorithm = result.value === 'lms' ? 'LastManStanding' : 'FiftyFifty';
      return { kind: 'Read', value: { algorithm, isConnected: false } };
    },
    async findDisconnectedNodes(reader) {
      const status = await readClusterStatus(reader);
      const names = onlineNodes(status).map(({ name }) => name);
      return await readDisconnected(reader, status, names.sort().join());
    },
  };
}

/**
 * Returns the online nodes. The node that we are connected to comes first, because it is known to respond.
 */
function onlineNodes({ data }: ClusterStatus) {
  return data
    .filter((entry) => entry.type === 'node')
    .filter(({ online }) => online)
    .sort(
      (one, other) => Number(other.local ?? 0) - Number(one.local ?? 0) || (one.name < other.name ? -1 : 1),
    );
}

/**
 * Caches one value parsed from a system report, until `maxAgeMs` has passed or the cache key changes. After a
 * failure, the next node is tried, with exponential backoff.
 */
function cacheReport<T>(maxAgeMs: number, parse: (report: string, status: ClusterStatus) => T | undefined) {
  let cached: { readonly key: string; readonly time: number; readonly result: Reading<T> } | undefined;
  let failures = 0;
  let nodeIndex = 0;
  return async (reader: BoundReader, status: ClusterStatus, key: string): Promise<Reading<T>> => {
    const lifetimeMs =
      failures === 0 ? maxAgeMs : exponentialBackoff(failures - 1, MIN_RETRY_MS, MAX_RETRY_MS);
    if (cached?.key === key && isRecent(cached.time, status.proxmoxTime, lifetimeMs)) return cached.result;
    const nodes = onlineNodes(status);
    const node = nodes[nodeIndex % nodes.length]?.name ?? 'localhost';
    const result = await readReport(reader, node, (report) => parse(report, status));
    failures = result.kind === 'Read' ? 0 : failures + 1;
    if (failures > 0) nodeIndex += 1;
    cached = { key, time: status.proxmoxTime, result };
    return result;
  };
}

/**
 * Reads and parses a node's system report. Returns `Unreadable` instead of throwing, even for a connection
 * error. A proxy may drop this slow request while all others work, and that must not stop balancing.
 */
async function readReport<T>(
  reader: BoundReader,
  node: string,
  parse: (report: string) => T | undefined,
): Promise<Reading<T>> {
  const path = apiPath('nodes', node, 'report');
  try {
    const value = parse((await reader.read(systemReport, path)).data);
    if (value === undefined) throw unexpectedResponse(path, 'it lacks the state of corosync');
    return { kind: 'Read', value };
  } catch (error) {
    if (reader.signal.aborted || !isOperatorError(error)) throw error;
    const detail = `only the system report shows a stopped QDevice, so check that \`pvereport\` finishes within 30 seconds on ${node}. ${error.message}`;
    return { kind: 'Unreadable', detail };
  }
}
