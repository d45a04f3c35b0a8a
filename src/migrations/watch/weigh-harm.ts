import type { HarmedGuest, Incident, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { CLUSTER_LIMITS } from '../../api/generated/status-limits.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { isFailingRepeatedly } from '../record/failing-targets.ts';
import { FAILURE_THRESHOLD as CLUSTER_THRESHOLD } from '../record/failure-backoff.ts';
import type { SuspectFinding } from './guest-finding.ts';
import { countsAgainst, liveIncidents, withIncident, withoutProof } from './node-trust.ts';
import { mayBeOwnDoing } from './own-doing.ts';
import { type RetreatCheck, withStage } from './retreats.ts';
import { openHarm, WATCH_MS, type WatchRecord, withoutGuests, withState } from './watch-record.ts';
import { causeOf, hasFailedToStart } from './watch-state.ts';

/**
 * Decides whether a guest that is unwell is only listed as possibly harmed, or counts as harmed, which stalls the
 * cluster (docs/development/decisions/guest-watch.md#harmed-or-possibly-harmed). This file does no I/O.
 */

/** What was found about a watched guest. */
export interface FoundHarm extends Pick<SuspectFinding, 'harm' | 'nodeWentDown' | 'lostTarget'> {
  /** Where the guest is now. */
  readonly node: string;
  readonly retreatCheck?: RetreatCheck | undefined;
  /** On the Proxmox clock. */
  readonly time: number;
  /** Whether a maintenance is working on a node of the cluster. Its next step may be a reboot. */
  readonly isMaintaining: boolean;
}

/** Moves a watched guest to the harmed or the possibly harmed ones. */
export function withHarm(record: WatchRecord, guest: WatchedGuest, finding: FoundHarm): WatchRecord {
  const entry = toHarmedGuest(guest, finding);
  const incident = incidentOf(guest, finding);
  const earlierIncidents = incident ? incidentsInARow(record, incident) : [];
  const baseRecord = isBlamedOnTarget(guest, finding) ? withoutProof(record, guest.target) : record;
  const nextRecord = incident ? withIncident(baseRecord, incident) : baseRecord;
  const isUncertain = isHarmUncertain(guest, finding);
  const lastIncident = earlierIncidents.at(-1);
  if (isUncertain && !lastIncident) return withPossiblyHarmed(nextRecord, entry);
  const earlierGuests = (record.possiblyHarmedGuests ?? []).filter(({ vmid }) =>
    earlierIncidents.some((each) => each.vmid === vmid),
  );
  return withHarmed(nextRecord, [
    ...earlierGuests,
    { ...entry, ...(isUncertain && lastIncident && { follows: lastIncident.vmid }) },
  ]);
}

function isHarmUncertain({ balancing, hasRun, restart }: WatchedGuest, finding: FoundHarm): boolean {
  // A container whose migration failed may stop because of the shutdown that the migration had requested.
  const hasRunFreely = hasRun === true && restart === undefined;
  const isForBalance = balancing === true && !finding.isMaintaining;
  return isForBalance && hasRunFreely && !finding.nodeWentDown && mayBeOwnDoing(finding.harm);
}

/** Whether the harm counts against the target. It also does for a guest that has left it, which may have crashed there. */
function isBlamedOnTarget(
  { node, target, disturbed }: WatchedGuest,
  { harm, lostTarget }: FoundHarm,
): boolean {
  if (lostTarget) return true;
  return harm.state !== 'Locked' && (node === target || disturbed === true);
}

function incidentOf(guest: WatchedGuest, finding: FoundHarm): Incident | undefined {
  const { target: node, vmid, type } = guest;
  if (causeOf(guest) === 'Reboot' || !isBlamedOnTarget(guest, finding)) return undefined;
  const isFailedStart = type === 'lxc' && guest.node === node && hasFailedToStart(finding.harm);
  return {
    node,
    vmid,
    type,
    time: formatTime(finding.time),
    ...(finding.nodeWentDown && { nodeWentDown: true }),
    ...(finding.lostTarget && { lostTarget: true }),
    ...(isFailedStart && { failedStart: true }),
  };
}

/**
 * Returns the other guests' incidents that suggest a common cause with this one: those on the same node, or enough
 * on any nodes within one watch.
 */
function incidentsInARow(record: WatchRecord, { node, vmid, type, time }: Incident): readonly Incident[] {
  const now = Date.parse(time);
  const otherIncidents = liveIncidents(record, now).filter((each) => each.vmid !== vmid);
  const nodeIncidents = otherIncidents.filter((each) => each.node === node && countsAgainst(each, type));
  if (isFailingRepeatedly({ failures: nodeIncidents.length + 1 })) return nodeIncidents;
  const recentIncidents = otherIncidents.filter((each) => now - Date.parse(each.time) <= WATCH_MS);
  return recentIncidents.length + 1 >= CLUSTER_THRESHOLD ? recentIncidents : [];
}

function toHarmedGuest(
  guest: WatchedGuest,
  { harm, node, nodeWentDown, lostTarget, retreatCheck, time }: FoundHarm,
): HarmedGuest {
  const { proven: _, restart: _1, balancing: _2, hasRun: _3, disturbed: _4, ...keptFields } = guest;
  // HA may have recovered the guest on its source, where our migration's tasks would explain that start.
  const startTime = node !== guest.node && node === guest.source ? guest.since : guest.startTime;
  const entry = { ...keptFields, node, startTime, state: harm.state, harmTime: formatTime(time) };
  const flags = { ...(nodeWentDown && { nodeWentDown }), ...(lostTarget && { lostTarget }) };
  const harmedGuest = withState({ ...entry, ...flags }, harm);
  return retreatCheck ? withStage(harmedGuest, retreatCheck) : harmedGuest;
}

/** Lists a guest as possibly harmed. A full list loses its oldest entries. */
function withPossiblyHarmed(record: WatchRecord, entry: HarmedGuest): WatchRecord {
  const { possiblyHarmedGuests = [], ...rest } = withoutGuests(record, [entry]);
  const limit = CLUSTER_LIMITS.possiblyHarmedGuests;
  return { ...rest, possiblyHarmedGuests: [...possiblyHarmedGuests, entry].slice(-limit) };
}

/** Lists guests as harmed. Accepted entries make room, and guests that still do not fit stay where they are listed. */
export function withHarmed(record: WatchRecord, entries: readonly HarmedGuest[]): WatchRecord {
  const limit = CLUSTER_LIMITS.harmedGuests;
  const newEntries = entries.slice(0, Math.max(0, limit - openHarm(record).length));
  const { harmedGuests = [], ...rest } = withoutGuests(record, newEntries);
  const keptEntries =
    harmedGuests.length + newEntries.length <= limit ? harmedGuests : openHarm({ harmedGuests });
  return { ...rest, harmedGuests: [...keptEntries, ...newEntries] };
}
