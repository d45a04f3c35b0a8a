import type { BalancePolicyStatus, EmptiedNode } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Cluster, ClusterNode } from '../../balancing/model/cluster.ts';
import { withNoGuestsReason } from '../../balancing/model/unavailable-targets.ts';
import { descending, indexBy, maxBy, unique } from '../../lib/collections.ts';
import { HOUR_MS } from '../../lib/duration.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { RECENT_MOVE_MS } from '../../proxmox/inventory/dropped-tasks.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { ListedMigration } from '../../proxmox/inventory/listed-migrations.ts';
import { listedBootTime } from '../../proxmox/responses/node-status.ts';
import { foreignMoves, type OwnWork } from './foreign-moves.ts';

/**
 * Finds the nodes that somebody else may be emptying, to which balancing sends no guest
 * (docs/development/decisions/other-actors.md#emptied-nodes). Times use the Proxmox clock.
 */

/** A pause of this length ends a user's series of migrations off a node. */
const PAUSE_MS = 2 * HOUR_MS;
/** A longer series is taken for a tool's routine, unless the node still gets emptier. */
const ROUTINE_AFTER_MS = 3 * HOUR_MS;
/** A routine leaves a node at least this fraction of its guests. A migration that leaves fewer counts as emptying it. */
const ROUTINE_KEEPS_FRACTION = 0.75;
/** How long a stored series is continued, so that a command that runs once a day still recognises a routine. */
const MAX_UNSEEN_MS = 27 * HOUR_MS;
const MAX_STORED_GUEST_COUNT = POLICY_LIMITS['emptiedNodes[].fewestGuests'];

/** Why a node receives no guests for now. */
export type UnavailableTarget = {
  readonly node: string;
  /** A phrase that follows the node's name. */
  readonly reason: string;
} & (
  | { readonly kind: 'BulkTask'; readonly task: string }
  | { readonly kind: 'GuestLeaves'; readonly user: string }
  | { readonly kind: 'GuestHasLeft'; readonly user: string; readonly until: number }
  | { readonly kind: 'TasksUnread' }
  /** The node is, or may be, switched off every day. That holds up no drain and no required rule. */
  | { readonly kind: 'OftenOff'; readonly days: number }
  | { readonly kind: 'OffTimesUnread' }
);

export interface Emptying {
  /** The new value of `status.emptiedNodes`. */
  readonly entries: readonly EmptiedNode[];
  readonly unavailableTargets: readonly UnavailableTarget[];
}

export interface RetryOptions {
  /** Whether a user has asked to retry the nodes. A node whose task still runs accepts no guests even then. */
  readonly isRetried?: boolean;
  /** How to ask for that. The phrase follows "run". */
  readonly retryPhrase?: string;
}

type Tasks = Pick<
  Inventory,
  'cluster' | 'listedMigrations' | 'taskReadFailures' | 'nodeBulkTasks' | 'proxmoxTime'
>;

/** What has happened on a node since its boot. */
interface NodeFacts {
  readonly node: string;
  readonly isOnline: boolean;
  readonly guestCount: number;
  readonly stored: readonly EmptiedNode[];
  /** The migrations from the node and to it. */
  readonly moves: readonly ListedMigration[];
  readonly proxmoxTime: number;
}

export function findEmptying(inventory: Tasks, ownWork: OwnWork, retry: RetryOptions = {}): Emptying {
  const { cluster, proxmoxTime } = inventory;
  const storedNodes = ownWork.status.emptiedNodes ?? [];
  const moves = foreignMoves(inventory, ownWork).map((move) => ({
    ...move,
    user: shorten(move.user, POLICY_LIMITS['emptiedNodes[].user']),
  }));
  const bySource = Map.groupBy(moves, ({ source }) => source);
  const byTarget = Map.groupBy(moves, (move) => (move.state === 'Succeeded' ? move.target : undefined));
  const movesAt = ({ name }: ClusterNode) => [bySource, byTarget].flatMap((index) => index.get(name) ?? []);
  const nodes = cluster.nodes.map((node) => factsOf(node, storedNodes, movesAt(node), inventory));
  // An endpoint that has been separated from the cluster lists only itself.
  const unlistedEntries = storedNodes.filter(({ node }) => !nodes.some((facts) => facts.node === node));
  const entries = [...nodes.flatMap(emptyingEntries), ...unlistedEntries]
    .filter(({ time }) => isTimeNear(PAUSE_MS, Date.parse(time), proxmoxTime))
    .map((entry) => (retry.isRetried ? { ...entry, reopened: true } : entry))
    .sort(descending(({ time }) => Date.parse(time)))
    .slice(0, POLICY_LIMITS.emptiedNodes);
  const unavailableTargets = nodes
    .filter(({ isOnline }) => isOnline)
    .flatMap((facts) => {
      const nodeEntries = entries.filter(({ node }) => node === facts.node);
      return (
        duringBulkTask(facts, inventory) ??
        duringMove(facts, nodeEntries) ??
        afterMove(facts, nodeEntries, retry) ??
        whileUnread(facts, inventory) ??
        []
      );
    });
  return { entries, unavailableTargets };
}

function factsOf(
  { name, uptimeSeconds, availability }: ClusterNode,
  storedNodes: readonly EmptiedNode[],
  moves: readonly ListedMigration[],
  { cluster, proxmoxTime }: Tasks,
): NodeFacts {
  const isOnline = availability === 'Online';
  // The uptime of any other node may be stale, and would then pass for a boot.
  const bootTime = isOnline ? (listedBootTime(uptimeSeconds, proxmoxTime) ?? 0) : 0;
  const stillCounts = (time: number, maxAgeMs: number) =>
    time > bootTime && isTimeNear(maxAgeMs, time, proxmoxTime);
  return {
    node: name,
    isOnline,
    guestCount: [...cluster.guests, ...cluster.unreadable].filter(({ node }) => node === name).length,
    stored: storedNodes.filter(
      (entry) =>
        entry.node === name && stillCounts(Date.parse(entry.time), MAX_UNSEEN_MS) && !hasPaused(entry, moves),
    ),
    moves: moves.filter((move) => move.state === 'Running' || stillCounts(move.endTime, PAUSE_MS)),
    proxmoxTime,
  };
}

/** Whether the task list shows a pause in the series since its entry was stored. */
function hasPaused({ node, user, time }: EmptiedNode, moves: readonly ListedMigration[]): boolean {
  const times = moves
    .filter((move) => move.source === node && move.user === user)
    .map((move) => (move.state === 'Succeeded' ? move.endTime : move.startTime))
    .filter((each) => each >= Date.parse(time))
    .sort((left, right) => left - right);
  return times.some((each, at) => each - (times[at - 1] ?? each) >= PAUSE_MS);
}

/** Whether the time lies within this span before or after the present, because a clock may have been set back. */
function isTimeNear(milliseconds: number, time: number, proxmoxTime: number): boolean {
  return Math.abs(proxmoxTime - time) < milliseconds;
}

/** Returns an entry for each user who has taken a guest from the node. */
function emptyingEntries(facts: NodeFacts): readonly EmptiedNode[] {
  const { node, stored } = facts;
  const endedMoves = facts.moves.filter((move) => move.state === 'Succeeded');
  const departures = endedMoves.filter(({ source }) => source === node);
  const arrivals = endedMoves.filter(({ source, target }) => target === node && source !== node);
  const lastArrival = maxBy(arrivals, ({ endTime }) => endTime)?.endTime ?? 0;
  const byUser = Map.groupBy(departures, ({ user }) => user);
  return unique([...stored, ...departures].map(({ user }) => user)).flatMap((user) => {
    const oldEntry = stored.find((entry) => entry.user === user);
    const lastMove = maxBy(byUser.get(user) ?? [], ({ endTime }) => endTime);
    const entry = lastMove ? entryAfterMove(oldEntry, lastMove, facts) : oldEntry;
    if (entry === undefined) return [];
    const isReopened = lastArrival > Date.parse(entry.time);
    return withRefill(isReopened ? { ...entry, reopened: true } : entry, facts);
  });
}

/** Raises `fewestGuests` as a node fills again, so that emptying it once more is no routine. */
function withRefill(entry: EmptiedNode, { guestCount, proxmoxTime }: NodeFacts): EmptiedNode {
  if (isInForce(entry, proxmoxTime)) return entry;
  return {
    ...entry,
    fewestGuests: Math.max(entry.fewestGuests, Math.floor(ROUTINE_KEEPS_FRACTION * guestCount)),
  };
}

function isInForce({ until, reopened }: EmptiedNode, proxmoxTime: number): boolean {
  return !reopened && Date.parse(until) > proxmoxTime;
}

function entryAfterMove(
  oldEntry: EmptiedNode | undefined,
  { user, endTime }: { readonly user: string; readonly endTime: number },
  { node, guestCount }: NodeFacts,
): EmptiedNode {
  const time = formatTime(endTime);
  if (oldEntry && Date.parse(time) <= Date.parse(oldEntry.time)) return oldEntry;
  if (oldEntry && isRoutine(oldEntry, endTime, guestCount)) return { ...oldEntry, time };
  return {
    node,
    user,
    since: oldEntry?.since ?? time,
    time,
    until: formatTime(endTime + RECENT_MOVE_MS),
    fewestGuests: Math.min(guestCount, oldEntry?.fewestGuests ?? MAX_STORED_GUEST_COUNT),
  };
}

/** Whether a migration that leaves the node with so many guests belongs to a routine, and so leaves it a target. */
function isRoutine({ since, fewestGuests }: EmptiedNode, time: number, guestCount: number): boolean {
  return time - Date.parse(since) >= ROUTINE_AFTER_MS && guestCount >= fewestGuests;
}

function duringBulkTask({ node }: NodeFacts, { nodeBulkTasks }: Tasks): UnavailableTarget | undefined {
  const task = nodeBulkTasks.find((each) => each.node === node);
  if (task === undefined) return undefined;
  return {
    kind: 'BulkTask',
    node,
    task: task.type,
    reason: `takes no part until its ${task.action} has ended`,
  };
}

function duringMove(
  { node, guestCount, moves }: NodeFacts,
  entries: readonly EmptiedNode[],
): UnavailableTarget | undefined {
  const move = moves
    .filter(({ state, source }) => state === 'Running' && source === node)
    .find(
      ({ user, startTime }) =>
        !entries.some((each) => each.user === user && isRoutine(each, startTime, guestCount - 1)),
    );
  if (move === undefined) return undefined;
  const reason = `receives no guests while ${withoutBackticks(move.user)} migrates a guest away from it, and for an hour afterwards`;
  return { kind: 'GuestLeaves', node, user: move.user, reason };
}

function afterMove(
  { node, proxmoxTime }: NodeFacts,
  entries: readonly EmptiedNode[],
  { retryPhrase }: RetryOptions,
): UnavailableTarget | undefined {
  const entriesInForce = entries.filter((each) => isInForce(each, proxmoxTime));
  const entry = maxBy(entriesInForce, ({ until }) => Date.parse(until));
  if (entry === undefined) return undefined;
  const wayOut = retryPhrase === undefined ? '' : `; to allow guests now, run ${retryPhrase}`;
  const reason = `receives no guests until ${entry.until} or its next boot, because ${withoutBackticks(entry.user)} has migrated a guest away and may be emptying the node${wayOut}`;
  return { kind: 'GuestHasLeft', node, user: entry.user, until: Date.parse(entry.until), reason };
}

function whileUnread({ node }: NodeFacts, { taskReadFailures }: Tasks): UnavailableTarget | undefined {
  const failure = taskReadFailures.get(node);
  if (failure === undefined) return undefined;
  const reason = `receives no guests until its tasks can be read, because somebody may be emptying it: ${failure}`;
  return { kind: 'TasksUnread', node, reason };
}

/** Marks the nodes for the planner and the preflight check. A node's bulk task also occupies all of its guests. */
export function withUnavailableTargets(
  cluster: Cluster,
  unavailableTargets: readonly UnavailableTarget[],
): Cluster {
  if (unavailableTargets.length === 0) return cluster;
  const byNode = indexBy(unavailableTargets, ({ node }) => node);
  const { nodes } = withNoGuestsReason(cluster, 'EmptiedOrOftenOff', ({ name }) => byNode.get(name)?.reason);
  const guests = cluster.guests.map((guest) => {
    const target = byNode.get(guest.node);
    return target?.kind === 'BulkTask' ? { ...guest, activeTask: guest.activeTask ?? target.task } : guest;
  });
  return { ...cluster, nodes, guests };
}

/** Returns the status with these entries, and without the field if there are none. */
export function withEmptiedNodes(
  { emptiedNodes: _, ...status }: BalancePolicyStatus,
  { entries }: Emptying,
): BalancePolicyStatus {
  return entries.length === 0 ? status : { ...status, emptiedNodes: entries };
}
