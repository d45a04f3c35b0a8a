import type { Reading } from '../../balancing/outage/outage.ts';
import type { QDevice } from '../../balancing/outage/quorum.ts';
import { OperatorError } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { readClusterStatus } from '../responses/cluster.ts';
import { apiPath, type BoundReader } from '../responses/reader.ts';
import { text, unexpectedResponse } from '../responses/schema.ts';
import { toReading } from './reading.ts';

/**
 * Finds a QDevice whose daemon is stopped. Only a node's system report shows corosync.conf, and a report
 * takes seconds, so it is read as rarely as possible (docs/development/decisions/stopped-qdevice.md).
 */

/** Returns the configured QDevice, if any, for a cluster whose endpoint runs no QDevice daemon. */
export type QDeviceLookup = (reader: BoundReader) => Promise<QDevice | undefined>;

/** GET /nodes/{node}/report */
const systemReport = text();
const HEADING = '# cat /etc/pve/corosync.conf';
const RETRY_MS = 300_000;

/** Creates a lookup that caches its result until corosync.conf changes. */
export function createQDeviceLookup(): QDeviceLookup {
  let cached:
    | { readonly key: string; readonly time: number; readonly result: Reading<QDevice | undefined> }
    | undefined;
  let failures = 0;
  return async (reader) => {
    const { data, proxmoxTime } = await readClusterStatus(reader);
    const { name, version } = fieldsOf(data.find(({ type }) => type === 'cluster'));
    const nodes = data.filter((entry) => entry.type === 'node');
    // The corosync.conf version starts at 1 and grows with each join or other change. If it equals the node
    // count, no QDevice was ever added.
    if (version === nodes.length) return undefined;
    const key = JSON.stringify([name, version]);
    if (
      cached?.key !== key ||
      (cached.result.kind === 'Unreadable' && Math.abs(proxmoxTime - cached.time) >= RETRY_MS)
    ) {
      const online = nodes
        .filter((node) => node.online)
        .map((node) => node.name)
        .sort();
      const result = await toReading(readFromReport(reader, online[failures % online.length] ?? 'localhost'));
      if (result.kind === 'Unreadable') failures += 1;
      cached = { key, time: proxmoxTime, result };
    }
    const { result } = cached;
    if (result.kind === 'Read') return result.value;
    throw new OperatorError(
      'UnexpectedAnswer',
      `only the system report (\`pvereport\`) shows whether a stopped QDevice is configured. ${result.detail}`,
    );
  };
}

async function readFromReport(reader: BoundReader, node: string): Promise<QDevice | undefined> {
  const path = apiPath('nodes', node, 'report');
  const algorithm = parseAlgorithm((await reader.read(systemReport, path)).data);
  if (algorithm === undefined) throw unexpectedResponse(path, 'it lacks corosync.conf');
  if (algorithm === 'none') return undefined;
  return { algorithm: algorithm === 'lms' ? 'LastManStanding' : 'FiftyFifty', isConnected: false };
}

/** Returns the QDevice algorithm in a system report, or undefined if the report lacks corosync.conf. */
function parseAlgorithm(report: string): 'none' | 'lms' | 'ffsplit' | undefined {
  // Guest descriptions come earlier in the report, and may contain the heading.
  const start = report.lastIndexOf(HEADING);
  if (start < 0) return undefined;
  // The client replaces line breaks in responses, so parse the report by words instead of lines.
  const [config = ''] = report
    .slice(start)
    .replace(/[^!-~]+/g, ' ')
    .split(/ # ha-manager | ==== /, 1);
  if (!/ quorum ?\{/.test(config)) return undefined;
  if (!/(?<!#) device ?\{/.test(config)) return 'none';
  return / algorithm: ?lms\b/.test(config) ? 'lms' : 'ffsplit';
}

/** Reduces a system report to its QDevice. The rest includes secrets, and must not be recorded. */
export function reduceReport(report: unknown): string {
  const algorithm = typeof report === 'string' ? parseAlgorithm(report) : undefined;
  if (algorithm === undefined) return '';
  return `${HEADING} quorum { ${algorithm === 'none' ? '' : `device { algorithm: ${algorithm} } `}}`;
}
