import type { HarmedGuest, Incident, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { CLUSTER_LIMITS } from '../../api/generated/status-limits.ts';
import type { ClusterNode } from '../../balancing/model/cluster.ts';
import { withNoGuestsReason } from '../../balancing/model/unavailable-targets.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { listedBootTime } from '../../proxmox/responses/node-status.ts';
import { FAILURE_RETENTION_MS, isFailingRepeatedly } from '../record/failing-targets.ts';
import { hasExpired, openHarm, WATCH_MS, type WatchRecord, withoutStranding } from './watch-record.ts';
import { causeOf, harmStateOf, suspectedNode } from './watch-state.ts';

/**
 * Decides how many guests a node may receive, from what has become of the guests that it has received. The
 * threshold and the retention are those of failed migrations (`failing-targets.ts`). This file does no I/O, and all
 * its times are on the Proxmox clock.
 */

/**
 * - `Proven`: a guest has just run there, so others may follow at once.
 * - `Unproven`: one guest goes first, and has to run for `PROOF_MS`.
 * - `Suspect`: the last guest came to harm, so one guest goes first, and has to run for `WATCH_MS`.
 */
export type NodeTrust = 'Proven' | 'Unproven' | 'Suspect';

type BootedNode = Pick<ClusterNode, 'name' | 'uptimeSeconds'>;
type GuestType = WatchedGuest['type'];

/** A node that went down boots again by itself within this time. Only a later boot may follow a repair. */
const OWN_BOOT_WITHIN_MS = 1_800_000;

/** Returns what is known about a node for guests of one type. VMs and containers use different parts of a kernel. */
export function trustIn(record: WatchRecord, node: BootedNode, type: GuestType, now: number): NodeTrust {
  if (incidentsSinceRepair(record, node, now).some((incident) => incident.type === type)) return 'Suspect';
  const isProven = (record.provenNodes ?? []).some(
    (proof) =>
      proof.name === node.name &&
      proof.type === type &&
      isTimeWithinSpan(proof.time, WATCH_MS, now) &&
      !hasBootedSince(node, Date.parse(proof.time), now),
  );
  return isProven ? 'Proven' : 'Unproven';
}

/** Notes that a guest had run for `PROOF_MS` at this time, which proves its node if it is an undisturbed arrival. */
export function withProof(record: WatchRecord, guest: WatchedGuest, time: number): WatchRecord {
  if (causeOf(guest) !== 'Arrival') return record;
  const { node: name, type } = guest;
  const proofs = (record.provenNodes ?? []).filter(
    (proof) => !(proof.name === name && proof.type === type) && isTimeWithinSpan(proof.time, WATCH_MS, time),
  );
  const provenNodes = [...proofs, { name, type, time: formatTime(time) }].slice(-CLUSTER_LIMITS.provenNodes);
  return { ...record, provenNodes };
}

/**
 * Notes that a guest is well at the end of its watch. That ends the incidents of its type on its node from before it
 * arrived. Those of the other type stay, but no longer count against guests like this one.
 */
export function withPassedWatch(record: WatchRecord, guest: WatchedGuest): WatchRecord {
  const { incidents = [] } = record;
  const isEarlier = ({ node, time }: Incident) =>
    node === guest.node && Date.parse(time) < Date.parse(guest.since);
  if (causeOf(guest) !== 'Arrival' || !incidents.some(isEarlier)) return record;
  const keptIncidents = incidents.flatMap((incident) => {
    if (!isEarlier(incident)) return [incident];
    return incident.type === guest.type ? [] : [{ ...incident, otherTypePassed: true }];
  });
  // The guests that have waited for this one may follow at once.
  return withProof({ ...record, incidents: keptIncidents }, guest, Date.parse(guest.since) + WATCH_MS);
}

/** Whether the incident counts for guests of this type: it hit that type, or no such guest has passed its watch there since. */
export function countsAgainst(incident: Incident, type: GuestType): boolean {
  return incident.type === type || !incident.otherTypePassed;
}

/** Returns the incidents of the last day. */
export function liveIncidents({ incidents = [] }: WatchRecord, now: number): readonly Incident[] {
  return incidents.filter(({ time }) => isTimeWithinSpan(time, FAILURE_RETENTION_MS, now));
}

/**
 * Returns the starts that nodes have failed within a day, unless the node has booted or run that guest since, or a user
 * has retried it. A start that has stranded its container counts for as long as the node is known not to have booted,
 * or until a day after its acceptance.
 *
 * @param bootTimeOf Returns undefined for a node whose last boot is unknown.
 */
export function unrepairedStarts(
  record: WatchRecord,
  now: number,
  bootTimeOf: (node: string) => number | undefined,
): readonly Incident[] {
  // A start after a reboot leaves no incident, so only the guest's entry shows it.
  const listedStarts = (record.harmedGuests ?? [])
    .filter((guest) => harmStateOf(guest) === 'RunsElsewhere' && !hasExpired(guest, now))
    .map(({ target, vmid, type, harmTime }) => ({ node: target, vmid, type, time: harmTime }));
  const incidents = (record.incidents ?? []).filter(({ node, time, acceptedTime, failedStart, stranded }) => {
    const outlastsDay = stranded && bootTimeOf(node) !== undefined;
    return failedStart && (outlastsDay || isTimeWithinSpan(acceptedTime ?? time, FAILURE_RETENTION_MS, now));
  });
  const starts = [...incidents, ...listedStarts];
  return starts.filter(({ node, time }) => Date.parse(time) >= (bootTimeOf(node) ?? 0));
}

/** Returns the failed starts for which this node receives no guests. */
function unrepairedStartsOn(node: BootedNode, record: WatchRecord, now: number): readonly Incident[] {
  const bootTime = listedBootTime(node.uptimeSeconds, now);
  return unrepairedStarts(record, now, () => bootTime).filter((each) => each.node === node.name);
}

/** Whether a harmed guest no longer counts against its target, because a day has passed or that node has booted. */
export function isForgiven(guest: HarmedGuest, target: BootedNode | undefined, now: number): boolean {
  const hasBooted = target !== undefined && hasBootedSince(target, Date.parse(guest.harmTime), now);
  return hasBooted || hasExpired(guest, now);
}

/** Adds an incident. A guest counts once for each node, because one that keeps failing says nothing about the node. */
export function withIncident(record: WatchRecord, incident: Incident): WatchRecord {
  const now = Date.parse(incident.time);
  const otherIncidents = (record.incidents ?? [])
    .filter(
      ({ stranded, time, acceptedTime }) =>
        stranded || isTimeWithinSpan(acceptedTime ?? time, FAILURE_RETENTION_MS, now),
    )
    .filter(({ node, vmid }) => node !== incident.node || vmid !== incident.vmid);
  return { ...record, incidents: [...otherIncidents, incident].slice(-CLUSTER_LIMITS.incidents) };
}

/** Notes whether a container that its target has failed to start is stranded there, because we may not start guests. */
export function withStranding(record: WatchRecord, guest: WatchedGuest, isStranded: boolean): WatchRecord {
  const incidents = record.incidents?.map((incident) => {
    if (incident.vmid !== guest.vmid || incident.node !== guest.target) return incident;
    const { stranded: _, ...rest } = incident;
    return isStranded && incident.failedStart ? { ...rest, stranded: true } : rest;
  });
  return incidents ? { ...record, incidents } : record;
}

/** Notes that a guest runs on its node, which therefore accepts guests again if it had failed to start this one. */
export function withRepairedStart(
  record: WatchRecord,
  { vmid, node }: Pick<WatchedGuest, 'vmid' | 'node'>,
): WatchRecord {
  const incidents = record.incidents?.map((incident) => {
    const { failedStart: _, stranded: __, ...rest } = incident;
    return incident.vmid === vmid && incident.node === node ? rest : incident;
  });
  return incidents ? { ...record, incidents } : record;
}

export function withoutProof(record: WatchRecord, node: string): WatchRecord {
  return { ...record, provenNodes: (record.provenNodes ?? []).filter(({ name }) => name !== node) };
}

/** Lets the nodes that have harmed guests accept guests again. Each keeps its last incident, so that its next guest goes alone. */
export function withRetriedNodes(record: WatchRecord): WatchRecord {
  const openedRecord = withoutStranding(record);
  const { incidents = [] } = openedRecord;
  const byNode = new Map(incidents.map(({ nodeWentDown: _, failedStart: __, ...rest }) => [rest.node, rest]));
  return { ...record, harmedGuests: openHarm(openedRecord), incidents: [...byNode.values()] };
}

/**
 * Returns the inventory in which a node that is known to harm guests receives none.
 *
 * @param retryPhrase Names the command that retries such a node. `cslb balance` has none, because its retry only opens
 * a node that has stranded a container.
 */
export function withHarmfulNodes(inventory: Inventory, record: WatchRecord, retryPhrase?: string): Inventory {
  const now = inventory.proxmoxTime;
  const cluster = withNoGuestsReason(inventory.cluster, 'Harm', (node) => {
    const reason = noGuestsReasonOf(record, node, now);
    if (!reason) return undefined;
    const span = unrepairedStartsOn(node, record, now).some(({ stranded }) => stranded)
      ? ''
      : ' for up to a day';
    const isOnlyStranding = noGuestsReasonOf(withoutStranding(record), node, now) === undefined;
    const retry = retryPhrase ?? (isOnlyStranding && '`cslb balance` once with --retry-nodes');
    const remedies = present([retry && `run ${retry}`, reason.remedy]).join(', or ');
    return `receives no guests${span}, because ${reason.cause}; to allow guests again once the cause is fixed, ${remedies}`;
  });
  return { ...inventory, cluster };
}

/** Why a node accepts no guests, and what ends that. Both are phrases. */
interface NoGuestsReason {
  readonly cause: string;
  readonly remedy: string;
}

function noGuestsReasonOf(record: WatchRecord, node: BootedNode, now: number): NoGuestsReason | undefined {
  const incidents = incidentsSinceRepair(record, node, now);
  const vmidsOf = (list: readonly Incident[]) => abbreviateList(list.map(({ vmid }) => vmid));
  const remedy = 'reboot the node (which stops its guests)';
  const outage = incidents.findLast(({ nodeWentDown }) => nodeWentDown);
  if (outage) {
    const ownBootUntil = Date.parse(outage.time) + OWN_BOOT_WITHIN_MS;
    return {
      cause: outage.lostTarget
        ? `it went down during a migration to it (guest ${outage.vmid})`
        : `it went down with guests that had just arrived (${vmidsOf(incidents)})`,
      remedy: now < ownBootUntil ? `${remedy}, but not before ${formatTime(ownBootUntil)}` : remedy,
    };
  }
  const lastIncident = incidents.at(-1);
  const series = incidents.filter((incident) => lastIncident && countsAgainst(incident, lastIncident.type));
  if (isFailingRepeatedly({ failures: series.length }))
    return { cause: `guests were harmed there in a row (${vmidsOf(series)})`, remedy };
  const failedStart = unrepairedStartsOn(node, record, now).at(-1);
  if (failedStart) {
    const noun = failedStart.type === 'lxc' ? 'container' : 'VM';
    return { cause: `${noun} ${failedStart.vmid} did not start there`, remedy };
  }
  const guest = record.harmedGuests?.find(
    (each) => suspectedNode(each) === node.name && !isForgiven(each, node, now),
  );
  if (!guest) return undefined;
  // Proxmox records no task for the stop of a stopped container.
  const action = guest.type === 'lxc' && guest.state === 'Stopped' ? 'start' : 'start or stop';
  return { cause: `guest ${guest.vmid} was harmed there`, remedy: `${action} that guest, or ${remedy}` };
}

function incidentsSinceRepair(record: WatchRecord, node: BootedNode, now: number): readonly Incident[] {
  return liveIncidents(record, now).filter(
    ({ node: name, time, nodeWentDown }) =>
      name === node.name &&
      !hasBootedSince(node, Date.parse(time) + (nodeWentDown ? OWN_BOOT_WITHIN_MS : 0), now),
  );
}

function hasBootedSince({ uptimeSeconds }: BootedNode, time: number, now: number): boolean {
  const bootTime = listedBootTime(uptimeSeconds, now);
  return bootTime !== undefined && bootTime > time;
}

/** A time far in the future does not count either, because the cluster's clock may have been set back. */
function isTimeWithinSpan(time: string, spanMs: number, now: number): boolean {
  return Math.abs(now - Date.parse(time)) <= spanMs;
}
