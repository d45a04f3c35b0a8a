/**
 * Parses a node's system report (GET /nodes/{node}/report) for the configuration and votes of the QDevice,
 * which is corosync's external quorum voter.
 */

const CONFIG_HEADING = '# cat /etc/pve/corosync.conf';
const STATUS_HEADING = '# pvecm status';

/** Returns the text from a heading to the end of the cluster section, with single spaces between words. */
function textFrom(report: string, heading: string): string {
  // Use the last occurrence, because a guest description earlier in the report may contain the same text.
  const start = report.lastIndexOf(heading);
  if (start < 0) return '';
  // The client replaces line breaks in responses, so the report is parsed by words instead of lines.
  const words = report.slice(start).replace(/[^!-~]+/g, ' ');
  return words.split(/ # ha-manager | ==== /, 1)[0] ?? '';
}

/** Returns the QDevice's algorithm, or undefined if the report lacks corosync.conf. */
export function parseAlgorithm(report: string): 'none' | 'lms' | 'ffsplit' | undefined {
  const config = textFrom(report, CONFIG_HEADING);
  if (!/ quorum ?\{/.test(config)) return undefined;
  if (!/(?<!#) device ?\{/.test(config)) return 'none';
  return / algorithm: ?lms\b/.test(config) ? 'lms' : 'ffsplit';
}

/** Returns whether the QDevice votes for each node ID, or undefined if the report lists no members. */
export function parseVotes(report: string): ReadonlyMap<number, boolean> | undefined {
  // A row has the node ID, its own votes, and flags. `A,V` means that the QDevice is alive and votes.
  const rows = [...textFrom(report, STATUS_HEADING).matchAll(/ (0x[\da-f]{8}) \d+( A,V,)?/g)];
  if (rows.length === 0) return undefined;
  return new Map(rows.map(([, id, flags]) => [Number(id), flags !== undefined]));
}

/**
 * Strips a system report down to the QDevice data. The rest of the report includes secrets, and must not be
 * saved in a cluster snapshot.
 */
export function reduceReport(report: unknown): string {
  if (typeof report !== 'string') return '';
  const rows = [...(parseVotes(report) ?? [])].map(
    ([id, hasVote]) => `0x${id.toString(16).padStart(8, '0')} 1 ${hasVote ? 'A,V,NMW' : 'NR'}`,
  );
  const status = [STATUS_HEADING, ...rows].join(' ');
  const algorithm = parseAlgorithm(report);
  if (algorithm === undefined) return status;
  const device = algorithm === 'none' ? '' : `device { algorithm: ${algorithm} } `;
  return `${status} ${CONFIG_HEADING} quorum { ${device}}`;
}
