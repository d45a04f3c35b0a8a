import type {
  MaintainedNode,
  NodeMaintenanceSpec,
  NodeMaintenanceStatus,
} from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { endsDrain, rebootsNodes, returnsAllGuests } from '../../api/maintenance-actions.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { targetsOf } from '../../balancing/model/plan.ts';
import { ascending, unique } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import type { Displacement } from '../../migrations/record/migration-record.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { activeNode, nodeIn } from '../state/node-entries.ts';
import { colocatedVms, controlPlanesIn } from './colocated-vms.ts';

/**
 * Keeps `status.homes`, the record of the node on which each guest was before the maintenance moved it
 * (docs/development/decisions/guest-homes.md). This module does no I/O.
 */

/** The home node of each guest, by VMID. */
export type Homes = ReadonlyMap<number, string>;

/** How many homes the CRD accepts in a status. */
export const MAX_HOMES_IN_OBJECT = 512;
/** How long a maintenance may stand still before it leaves the guests where users and policies have put them. */
export const MAX_AWAY_MS = 2 * 86_400_000;

/** Returns every known home. A stored status may have only `away`, and a broken tie beats the first node. */
export function homesOf(status: NodeMaintenanceStatus): Homes {
  const { homes = [], away = [], awayFrom, displaced = [] } = status;
  return new Map([
    ...(awayFrom === undefined ? [] : away.map((vmid) => [vmid, awayFrom] as const)),
    ...homes.flatMap(({ node, guests }) => guests.map((vmid) => [vmid, node] as const)),
    ...displaced.map(({ vmid, home }) => [vmid, home] as const),
  ]);
}

/** @param limit If there are more homes, the first ones are dropped. */
export function withHomes(
  status: NodeMaintenanceStatus,
  homes: Homes,
  limit = Number.POSITIVE_INFINITY,
): NodeMaintenanceStatus {
  const entries = [...Map.groupBy([...homes].slice(-limit), ([, node]) => node)]
    .slice(-MAINTENANCE_LIMITS.homes)
    .map(([node, guests]) => ({
      node,
      guests: guests.map(([vmid]) => vmid).slice(-MAINTENANCE_LIMITS['homes[].guests']),
    }));
  // An empty list stays, because the homes of a state file without the list are taken from its history.
  return entries.length === 0 && !status.homes ? status : { ...status, homes: entries };
}

/** Removes guests from every list that `homesOf` reads. */
export function withoutHomesOf(
  status: NodeMaintenanceStatus,
  vmids: readonly number[],
): NodeMaintenanceStatus {
  const isKept = (vmid: number) => !vmids.includes(vmid);
  const { away = [], displaced = [], ...rest } = status;
  const [stillAway, stillTied] = [away.filter(isKept), displaced.filter(({ vmid }) => isKept(vmid))];
  const homes = status.homes?.map(({ node, guests }) => ({ node, guests: guests.filter(isKept) }));
  return {
    ...(stillAway.length > 0 ? { ...rest, away: stillAway } : withoutAway(rest)),
    ...(stillTied.length > 0 && { displaced: stillTied }),
    ...(homes && { homes: homes.filter(({ guests }) => guests.length > 0) }),
  };
}

/** Returns the node of an action `Return` that has ended with guests away. A retry repeats that return. */
export function unfinishedReturn({
  spec,
  status = {},
}: Pick<Maintenance, 'spec' | 'status'>): MaintainedNode | undefined {
  return endsDrain(spec.action) && homesOf(status).size > 0 ? nodeIn(status, 'Done') : undefined;
}

/** Notes the node as the home of these guests, unless they have one. */
export function withHomeOf(
  status: NodeMaintenanceStatus,
  { node, leaving }: Pick<DrainMoves, 'node' | 'leaving'>,
  limit: number | undefined,
): NodeMaintenanceStatus {
  const homes = homesOf(status);
  const added = leaving.filter(({ vmid }) => !homes.has(vmid)).map(({ vmid }) => [vmid, node] as const);
  return added.length === 0 ? status : withHomes(status, new Map([...homes, ...added]), limit);
}

/** What a node's drain is about to do. */
interface DrainMoves {
  readonly node: string;
  /** The guests that have to leave the node. */
  readonly leaving: readonly { readonly vmid: number }[];
  /** Its migrations may also move guests of other nodes, to make room. */
  readonly drain: LivePlan | undefined;
}

/** Adds the guests that are about to move. A guest that has moved before keeps its first home. */
export function withDeparture(
  homes: Homes,
  spec: NodeMaintenanceSpec,
  { node, leaving, drain }: DrainMoves,
): Homes {
  const targets = targetsOf(drain?.plan.migrations ?? []);
  const moving = drain?.cluster.guests.filter(({ vmid }) => targets.has(vmid)) ?? [];
  const added = [
    ...moving.map((guest) => [guest.vmid, guest.node] as const),
    // A guest also returns if a user has to move it off the node.
    ...(returnsAllGuests(spec) ? leaving.map(({ vmid }) => [vmid, node] as const) : []),
  ];
  const all = new Map([...homes, ...added.filter(([vmid]) => !homes.has(vmid))]);
  if (!drain || !rebootsNodes(spec.action) || returnsAllGuests(spec)) return all;
  // A control-plane VM that an earlier turn has left apart belongs where it is, because its first home may be taken.
  const colocated = colocatedVms(homes, drain.cluster);
  for (const vm of controlPlanesIn(drain.cluster).flat())
    if (vm.node === node && all.has(vm.vmid) && !colocated.has(vm.vmid)) all.set(vm.vmid, node);
  return all;
}

/** Promises a return, at the end of the present turn, to the control-plane VMs that are beside another one. */
export function withColocatedVms(
  { spec, status = {} }: Pick<Maintenance, 'spec' | 'status'>,
  cluster: Cluster,
): NodeMaintenanceStatus {
  const node = activeNode(status)?.name;
  if (node === undefined || !rebootsNodes(spec.action)) return status;
  const colocated = colocatedVms(homesOf(status), cluster, node);
  if (colocated.size === 0) return status;
  const away = unique([...colocated.keys(), ...(status.away ?? [])]).slice(0, MAINTENANCE_LIMITS.away);
  return { ...status, away, awayFrom: node };
}

/**
 * Returns the guests that migrate home. With `afterwards: Stay`, these are only the tied guests, and those that were
 * promised a return, as a control-plane VM beside another one is.
 */
export function returningGuests(
  spec: NodeMaintenanceSpec,
  known: {
    readonly homes: Homes;
    readonly displaced: readonly Displacement[];
    readonly away: readonly number[];
  },
): Homes {
  const { homes, displaced, away } = known;
  if (!rebootsNodes(spec.action)) return endsDrain(spec.action) ? homes : new Map();
  return new Map([
    ...[...homes].filter(([vmid]) => returnsAllGuests(spec) || away.includes(vmid)),
    ...displaced.map(({ vmid, home }) => [vmid, home] as const),
  ]);
}

/** Like `returningGuests`, for a stored maintenance. */
export function guestsDueToReturn({ spec, status = {} }: Pick<Maintenance, 'spec' | 'status'>): Homes {
  const { displaced = [], away = [] } = status;
  return returningGuests(spec, { homes: homesOf(status), displaced, away });
}

/**
 * Returns the guests that get a plan of their own before the others return, if there are any. These are the tied guests and
 * the control-plane VMs that are beside another one, because a full node may not get all of its guests back.
 */
export function returningFirst(
  returning: Homes,
  displaced: readonly Displacement[],
  colocated: Homes,
): Homes | undefined {
  const urgentVmids = new Set([...displaced.map(({ vmid }) => vmid), ...colocated.keys()]);
  const urgentHomes = new Map([...returning].filter(([vmid]) => urgentVmids.has(vmid)));
  return urgentHomes.size > 0 && urgentHomes.size < returning.size ? urgentHomes : undefined;
}

/** A guest that is not on its home node. A guest that could not be read has only some of the facts. */
export interface AbsentGuest {
  readonly vmid: number;
  readonly name: string;
  readonly node: string | undefined;
  readonly home: string;
  readonly isStopped: boolean;
}

/** Returns the guests that the cluster has on another node than their home, sorted by VMID. */
export function absentGuests(homes: Homes, cluster: Cluster): readonly AbsentGuest[] {
  return [...cluster.guests, ...cluster.unreadable]
    .flatMap((guest) => {
      const { vmid, name = 'guest', node } = guest;
      const home = homes.get(vmid);
      const isStopped = 'status' in guest && guest.status === 'stopped';
      return home === undefined || home === node ? [] : [{ vmid, name, node, home, isStopped }];
    })
    .sort(ascending(({ vmid }) => vmid));
}

/** Returns the homes of the absent guests. A guest that is back may be moved by a user, and must then stay there. */
export function homesOfAbsent(homes: Homes, cluster: Cluster): Homes {
  return new Map(absentGuests(homes, cluster).map(({ vmid, home }) => [vmid, home]));
}

export function withoutAway({
  away: _,
  awayFrom: __,
  ...status
}: NodeMaintenanceStatus): NodeMaintenanceStatus {
  return status;
}
