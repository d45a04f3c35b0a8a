import type { MaintainedNode } from '../../../api/generated/node-maintenance.ts';
import { isBeforeReboot } from '../../../api/node-states.ts';
import { DAY_MS, HOUR_MS } from '../../../lib/duration.ts';
import { abbreviateList, countOf, present } from '../../../lib/text/listing.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { MAX_PAUSE_MS } from '../../../maintenance/gates/gate-outcome.ts';
import type { Maintenance } from '../../../maintenance/state/maintenance.ts';
import { describeGuestsToStart } from '../../../presentation/maintenance-progress.ts';

/**
 * Judges the age of an earlier command's reboot
 * (docs/development/decisions/maintenance-without-kubernetes.md#consent-expires). It does no I/O.
 */

export interface LongPause {
  /** The last progress before the pause, in epoch milliseconds. */
  readonly start: number;
  /** The nodes that were rebooted before the pause. */
  readonly rebooted: readonly string[];
}

/**
 * Returns the last long pause in a reboot's progress, if it has had one. Progress after a pause does not erase that
 * pause, and a hook that fails again is no progress.
 *
 * @param consentTime When the user accepted the preview. Earlier progress belongs to another round.
 */
export function findLongPause(
  { status = {} }: Pick<Maintenance, 'status'>,
  consentTime: string | undefined,
  now: number,
): LongPause | undefined {
  const { nodes = [], lastEvaluationTime } = status;
  const progress = nodes.flatMap(({ drainTime, rebootTime, doneTime }) => [drainTime, rebootTime, doneTime]);
  const times = present([consentTime, lastEvaluationTime, ...progress])
    .map(Date.parse)
    .filter((time) => consentTime === undefined || time >= Date.parse(consentTime))
    .sort((one, other) => one - other);
  // If the clock has been set far back, the age is unknown.
  const start = times.findLast((time, at) => Math.abs((times[at + 1] ?? now) - time) > MAX_PAUSE_MS);
  if (start === undefined) return undefined;
  const rebooted = nodes.filter(({ rebootTime = '' }) => Date.parse(rebootTime) <= start);
  return { start, rebooted: rebooted.map(({ name }) => name) };
}

/** Says how old the work is. */
export function describePause(name: string, { start }: LongPause, now: number): string {
  const ageMs = Math.abs(now - start);
  const age =
    ageMs < 2 * DAY_MS
      ? countOf(Math.round(ageMs / HOUR_MS), 'hour')
      : countOf(Math.round(ageMs / DAY_MS), 'day');
  const distance = now < start ? `${age} ahead of this clock` : `${age} ago`;
  return `The maintenance ${name} came to a halt at ${formatTime(start)}, ${distance}.`;
}

/** Returns the nodes whose reboot has yet to be requested. */
export function nodesLeft({ status = {} }: Pick<Maintenance, 'status'>): readonly string[] {
  const isLeft = (node: MaintainedNode) =>
    node.state === 'Waiting' ||
    isBeforeReboot(node) ||
    (node.state === 'Failed' && node.rebootTime === undefined);
  return (status.nodes ?? []).filter(isLeft).map(({ name }) => name);
}

/** Says which nodes a reboot has behind it, and which are left. */
export function describeRound(maintenance: Pick<Maintenance, 'status'>): readonly string[] {
  const left = nodesLeft(maintenance);
  const rebooted = (maintenance.status?.nodes ?? [])
    .filter(({ name, doneTime }) => doneTime !== undefined && !left.includes(name))
    .map(({ name }) => name);
  const open = maintenance.status?.reboot?.node;
  return present([
    rebooted.length > 0 && `It has rebooted ${abbreviateList(rebooted)}.`,
    open !== undefined && !left.includes(open) && `The reboot of ${open} is not finished.`,
    left.length > 0 && `It has not rebooted ${abbreviateList(left)}.`,
    describeGuestsToStart(maintenance),
  ]);
}
