import { type ConditionUpdate, findCondition, isComplete } from '../../api/condition-updates.ts';
import type { NodeMaintenanceStatus } from '../../api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { tiesAgainst } from '../../balancing/constraints/node-ties.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import { type BalanceSettings, targetsOf } from '../../balancing/model/plan.ts';
import { unique } from '../../lib/collections.ts';
import type { LivePlan } from '../../migrations/plan/plan-migrations.ts';
import { displacedCondition, stillDisplaced } from '../../migrations/record/displaced.ts';
import type { Displacement } from '../../migrations/record/migration-record.ts';
import type { Maintenance } from '../state/maintenance.ts';
import { activeNode } from '../state/node-entries.ts';
import { colocatedVms } from './colocated-vms.ts';
import { type Homes, homesOf } from './guest-homes.ts';

/** Keeps `status.displaced`, the guests that a drain moves despite a tie. This module does no I/O. */

/** Returns the guests that a plan moves, each with the ties that its migration breaks. */
export function movesOf({ plan, cluster, settings }: LivePlan, ignoredTies = settings.ignoredTies) {
  const targets = targetsOf(plan.migrations);
  return cluster.guests.flatMap((guest) => {
    const target = targets.get(guest.vmid);
    return target === undefined
      ? []
      : [{ guest, ties: tiesAgainst(guest, target, { cluster, settings: { ignoredTies } }) }];
  });
}

/**
 * Adds the guests whose ties a drain's plan breaks. They are stored before they migrate, so that no crash
 * loses their home. A guest that is displaced already keeps its first home.
 */
export function withPlannedGuests(
  entries: readonly Displacement[],
  drain: LivePlan,
  ignoredTies = drain.settings.ignoredTies,
): readonly Displacement[] {
  const moves = movesOf(drain, ignoredTies);
  const kept = entries.filter(
    ({ vmid, home }) => !moves.some(({ guest }) => guest.vmid === vmid && guest.node === home),
  );
  const added = moves.flatMap(({ guest: { vmid, node, homeNode }, ties }): readonly Displacement[] => {
    if (ties.length === 0 || kept.some((each) => each.vmid === vmid)) return [];
    return [{ vmid, home: homeNode ?? node, ties: unique(ties.map(({ kind }) => kind)) }];
  });
  return [...kept, ...added];
}

export function withDisplacedGuests(
  { displaced: _, ...status }: NodeMaintenanceStatus,
  entries: readonly Displacement[],
): NodeMaintenanceStatus {
  return entries.length === 0
    ? status
    : { ...status, displaced: entries.slice(0, MAINTENANCE_LIMITS.displaced) };
}

/**
 * Compares the record with the cluster. It forgets the guests that are gone, or at home and not about to
 * leave. The condition names the others, except those that return after the reboot that is under way, and those whose
 * ties the maintenance itself accepts.
 *
 * @param ignoredTies The kinds that stay ignored once the maintenance is gone.
 */
export function assessDisplacedGuests(
  { spec, status = {} }: Maintenance,
  cluster: Cluster,
  ignoredTies: BalanceSettings['ignoredTies'],
  terms?: BalanceSettings['terms'],
): { readonly entries: readonly Displacement[]; readonly condition: ConditionUpdate } {
  const { displaced = [] } = status;
  const active = activeNode(status);
  const away = stillDisplaced(displaced, cluster, ignoredTies);
  const isLeaving = ({ home }: Displacement) => active?.name === home && active.state === 'Draining';
  const staying = stillDisplaced(away, cluster, spec.migration?.ignoreTies).filter(
    ({ home }) => !rebootsNodes(spec.action) || home !== active?.name,
  );
  return {
    entries: displaced.filter((entry) => away.includes(entry) || isLeaving(entry)),
    condition: displacedCondition(staying, cluster, displaced.length >= MAINTENANCE_LIMITS.displaced, {
      terms,
      ignoredTies: spec.migration?.ignoreTies ?? ignoredTies,
    }),
  };
}

/**
 * Returns the control-plane VMs that a reboot has left beside another one, while no node has its turn. If a reboot has
 * ended without such VMs, it is not to blame for any that share a host later.
 */
export function lastingColocations({ spec, status = {} }: Maintenance, cluster: Cluster): Homes {
  const hasEndedWell =
    isComplete(status) && findCondition(status.conditions, 'GuestsDisplaced') === undefined;
  if (!rebootsNodes(spec.action) || activeNode(status) || hasEndedWell) return new Map();
  return colocatedVms(homesOf(status), cluster);
}

/** Adds the message about colocated control-plane VMs, if any, to the condition about broken ties. */
export function withControlPlanes(ties: ConditionUpdate, message: string | undefined): ConditionUpdate {
  if (message === undefined) return ties;
  return ties.status === 'True'
    ? { ...ties, message: `${message} ${ties.message}` }
    : { type: 'GuestsDisplaced', status: 'True', reason: 'ControlPlaneJoined', message };
}
