import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { mobilityWith, permissionsToMove, withoutHaRefusals } from '../../balancing/constraints/mobility.ts';
import { type Cluster, examined, type Guest, isUp } from '../../balancing/model/cluster.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { ALL_PERMISSIONS, withPermissions } from '../../balancing/model/permissions.ts';
import { predictAfterRun } from '../../balancing/prediction/predicted-cluster.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { haNodeBlock, isAllowedOn } from '../../balancing/rules/ha-placement.ts';
import { unique } from '../../lib/collections.ts';
import { matchesAnyGlob } from '../../lib/text/glob.ts';
import { memoryLimitForHa } from '../moves/memory-limits.ts';
import type { HomeWays } from '../state/ha-advice.ts';
import type { LeavingGuest } from '../state/stuck-guests.ts';
import { type EvacuationQuestion, type HaForecast, predictHaEvacuation } from './ha-evacuation.ts';
import { type DrainQuestion, guestsOn, indexAroundDrain } from './leaving-guests.ts';
import type { PlannedGuests } from './plan-guests.ts';
import { assessRoom } from './room-shortage.ts';
import { horizonOf } from './shutdown-consent.ts';

/**
 * Finds the ways in which guests that only HA can move could leave their node. It estimates each way from the present
 * loads, without planning again. So it can miss a way that works, and a way that it names can still be blocked at a
 * later node. This module does no I/O.
 */

function findWaysFromHome(question: DrainQuestion, planned: PlannedGuests): HomeWays {
  const { node, spec, settings, survey, hasTurnBegun = false } = question;
  const { haOnReboot } = survey.impact;
  const reboots = rebootsNodes(spec.action);
  const isLeftToHa = reboots && haOnReboot === 'Migrate';
  const { before, after } = indexAroundDrain(planned.cluster, planned.drain.plan, settings);
  const haGuests = before.cluster.guests.filter(
    (guest) => guest.ha && matchesAnyGlob(spec.nodes, guest.node) && (!reboots || guest.status !== 'stopped'),
  );
  const runningGuests = haGuests.filter(({ status }) => status !== 'stopped');
  // A guest that lacks a permission today is left to HA once it has that permission.
  const guestsLeft = guestsOn(question, after.cluster).filter(
    (guest) =>
      guest.status !== 'stopped' &&
      mobilityWith(ALL_PERMISSIONS, guest, after, horizonOf(spec)).nature === 'LeftToHa',
  );
  // A shutdown policy holds for every node. The maintenance mode moves all HA guests of this node, stuck or not.
  const furtherGuests = reboots ? runningGuests.filter((guest) => isHomebound(guest, before)) : runningGuests;
  const fitsUnder = (limit: TargetLimit) =>
    canEvacuate(guestsLeft, after, limit) && canEvacuate(furtherGuests, before, limit);
  // HA cannot leave a guest behind, and a node does not go down until the last one has left.
  const mayAllLeave =
    !planned.bound.some(({ guest }) => guest.ha) &&
    !guestsOn(question, after.cluster).some((guest) => guest.ha && isBound(guest, after, question));
  const memoryLimit = memoryLimitForHa(before, hasTurnBegun);
  const failingBack = haGuests.filter((guest) => failsBack(guest, before)).sort(byVmid);
  const shortage = assessRoom(question, withoutFailback(planned.cluster, failingBack), []);
  return {
    node,
    program: survey.program,
    reboots,
    haOnReboot,
    canHaMove: !isLeftToHa && mayAllLeave && fitsUnder(memoryLimit),
    helpsOverfill: isLeftToHa && memoryLimit !== undefined && fitsUnder(undefined),
    failingBack,
    needsShutdown: shortage.staying.length > 0,
    needsHaShutdown: shortage.staying.some(({ ha }) => ha !== undefined),
  };
}

/** Whether no permission would let the guest move. */
function isBound(guest: Guest, index: ClusterIndex, { spec }: DrainQuestion): boolean {
  return permissionsToMove(guest, index, horizonOf(spec)).needed === undefined;
}

type TargetLimit = EvacuationQuestion['memoryLimit'];

/** Whether HA could move these guests, if their nodes are emptied one at a time. An obstacle that passes does not count. */
function canEvacuate(all: readonly Guest[], index: ClusterIndex, memoryLimit: TargetLimit): boolean {
  return [...Map.groupBy(all, ({ node }) => node)]
    .flatMap(([node, guests]) => [
      ...predictHaEvacuation({ node, guests, index, memoryLimit }).refusals.values(),
    ])
    .every(({ remedies }) => remedies.includes('Wait'));
}

/** Whether HA would not let the guest stay on any other node. */
function isHomebound(guest: Guest, index: ClusterIndex): boolean {
  return index.nodes.every(
    (node) => node.name === guest.node || !isUp(node) || haNodeBlock(guest, node.name, index) !== undefined,
  );
}

/** Whether only the guest's failback keeps it off some other node. If HA balances its guests itself, we move none. */
function failsBack(guest: Guest, index: ClusterIndex): boolean {
  const rule = index.rulesOf(guest.vmid).find((each) => each.kind === 'NodeAffinity');
  if (!rule || !guest.ha?.failback || index.ha.nativeRebalancing) return false;
  // HA would not move a stopped guest back, but Proxmox refuses its migration all the same.
  const isRefused = (name: string) =>
    examined(guest)?.refusals.some(({ node, isOnlyByHa }) => node === name && isOnlyByHa);
  return index.nodes
    .filter(({ name }) => name !== guest.node && isAllowedOn(rule, name))
    .some(({ name }) => haNodeBlock(guest, name, index) !== undefined || isRefused(name));
}

function withoutFailback(cluster: Cluster, guests: readonly Guest[]): Cluster {
  const vmids = new Set(guests.map(({ vmid }) => vmid));
  return {
    ...cluster,
    guests: cluster.guests.map((guest) =>
      guest.ha && vmids.has(guest.vmid)
        ? { ...withoutHaRefusals(guest), ha: { ...guest.ha, failback: false } }
        : guest,
    ),
  };
}

/** Returns the leaving guests, and adds the ways out to the stuck ones if any is stuck because only HA can move it. */
export function withWaysFromHome(question: DrainQuestion, planned: PlannedGuests): readonly LeavingGuest[] {
  const { leaving, evacuation } = planned;
  const isStuckAtHome = ({ vmid, why }: LeavingGuest) =>
    why?.remedies.some(
      (remedy) =>
        remedy === 'LetHaMigrate' ||
        remedy === 'UseHaMaintenance' ||
        (remedy === 'FreeCapacity' && evacuation.refusals.has(vmid)),
    );
  if (!leaving.some(isStuckAtHome)) return leaving;
  const ways = findWaysFromHome(question, planned);
  return leaving.map((guest) => (guest.why ? { ...guest, why: { ...guest.why, ways } } : guest));
}

/** Returns the ways out if guests go down that could stay up without failback. */
export function waysAroundShutdown(question: DrainQuestion, planned: PlannedGuests): HomeWays | undefined {
  const { bound, cluster, evacuation } = planned;
  // A command shuts containers down instead of restarting them if that leaves room for HA's guests.
  const permissions = unique(bound.flatMap((each) => each.permissions ?? []));
  const widerQuestion = { ...question, settings: withPermissions(question.settings, permissions) };
  const takesRoom = ({ targets }: HaForecast) =>
    assessRoom(widerQuestion, predictAfterRun(cluster, targets), []).staying.length > 0;
  const isForHa =
    bound.some(({ why }) => why.reason === 'HaTakesBack') ||
    (bound.length > 0 && evacuation.forecasts.some(takesRoom));
  if (!isForHa) return undefined;
  const ways = findWaysFromHome(evacuation.forecasts.length > 0 ? widerQuestion : question, planned);
  return ways.failingBack.length > 0 && !ways.needsShutdown ? ways : undefined;
}
