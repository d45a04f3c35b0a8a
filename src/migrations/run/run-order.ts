import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { controlPlaneOf } from '../../balancing/constraints/control-planes.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { dependsOnOtherGuests, isExclusive, keepsTogether } from '../../balancing/rules/rule-types.ts';
import type { EndedMove, Run } from '../migration-scratch.ts';
import { type GuestMove, guestMovesOf } from '../record/companions.ts';

/**
 * Orders the migrations of a plan that is being executed (a "run"). A migration waits for the start of each earlier
 * one that enters or leaves its target, and for the end of one that moves the same guest or a conflicting guest.
 * This file does no I/O, and all its times are on the Proxmox clock.
 *
 * A run cannot deadlock, because a migration never waits for a later one. The first pending migration waits
 * only for in-flight migrations to end, and briefly for the statistics to catch up.
 */

/** The state of a run, from the point of view of one pending migration. */
export interface RunState {
  /** Earlier migrations of the plan that have not started. */
  readonly before: readonly GuestMove[];
  /** All our in-flight migrations in the cluster. */
  readonly inFlight: readonly GuestMove[];
  /** The finished moves of this run, oldest first. */
  readonly ended: readonly EndedMove[];
  readonly relations: GuestRelations;
}

export function runStateAt(
  run: Run,
  migration: PlannedMigration,
  inFlight: readonly MigrationEntry[],
  relations: GuestRelations,
): RunState {
  const before = run.remaining.slice(0, run.remaining.indexOf(migration)).flatMap(guestMovesOf);
  return { before, inFlight: inFlight.flatMap(guestMovesOf), ended: run.ended, relations };
}

export type Readiness =
  | { readonly kind: 'Now' }
  | { readonly kind: 'Waits'; readonly reason: string }
  | { readonly kind: 'Never'; readonly reason: string };

/** How long the statistics may lag behind a finished migration, including a margin. */
const STATS_LAG_MS = 60_000;

/**
 * Returns whether the ordering constraints allow this move to start. The state of the guest and of the target
 * node is checked later, by the preflight check.
 */
export function readinessOf(
  nextMove: GuestMove,
  { before, inFlight, ended, relations }: RunState,
): Readiness {
  const ownMove = before.find(({ vmid }) => vmid === nextMove.vmid);
  if (ownMove) return waits(`it has moved to ${ownMove.target}`);
  if (inFlight.some((move) => leadsTo(move, nextMove))) return waits(`it has arrived on ${nextMove.source}`);
  const previousMove = ended.findLast((move) => leadsTo(move, nextMove));
  if (previousMove && !previousMove.succeeded) {
    return { kind: 'Never', reason: `its migration to ${nextMove.source} did not succeed` };
  }
  const arrival = before.find(({ target }) => target === nextMove.target);
  if (arrival) return waits(`guest ${arrival.vmid} has started to migrate to ${nextMove.target}`);
  const departure = before.find(({ source }) => source === nextMove.target);
  if (departure) return waits(`guest ${departure.vmid} has started to leave ${nextMove.target}`);
  const ruleMove = before.find(({ vmid }) => relations.shareRule(vmid, nextMove.vmid));
  if (ruleMove) return waits(`guest ${ruleMove.vmid} of the same rule has started to migrate`);
  for (const { vmid } of before) {
    const conflict = relations.concurrencyConflict(vmid, nextMove.vmid);
    if (conflict !== undefined) return waits(`guest ${vmid}${conflict} has migrated`);
  }
  for (const { vmid } of inFlight) {
    const conflict = relations.concurrencyConflict(vmid, nextMove.vmid);
    if (conflict !== undefined) return waits(`guest ${vmid}${conflict} has migrated`);
  }
  return { kind: 'Now' };
}

/** Whether a blocked migration may become possible after other migrations end and the statistics catch up. */
export function mayStillBecomePossible(nextMove: GuestMove, state: RunState, proxmoxTime: number): boolean {
  const { before, inFlight, ended, relations } = state;
  const recentMoves = ended.filter(({ endTime }) => proxmoxTime - endTime < STATS_LAG_MS);
  return (
    before.some((move) => mayUnblock(move, nextMove, relations)) ||
    // A move to the same target can also block the migration temporarily, because the arriving guest's memory is
    // briefly counted twice: in the target's statistics and as a reservation.
    [...inFlight, ...recentMoves].some(
      (move) => mayUnblock(move, nextMove, relations) || move.target === nextMove.target,
    )
  );
}

/** Whether `move` migrates the same guest as `nextMove`, to the node where `nextMove` starts. */
function leadsTo(move: GuestMove, nextMove: GuestMove): boolean {
  return move.vmid === nextMove.vmid && move.target === nextMove.source;
}

function mayUnblock(move: GuestMove, nextMove: GuestMove, relations: GuestRelations): boolean {
  return (
    move.source === nextMove.target ||
    leadsTo(move, nextMove) ||
    relations.shareRule(move.vmid, nextMove.vmid)
  );
}

function waits(reason: string): Readiness {
  return { kind: 'Waits', reason };
}

/** Returns the most restrictive readiness among the guests of a migration. */
export function migrationReadiness(migration: PlannedMigration, state: RunState): Readiness {
  const results = guestMovesOf(migration).map((move) => readinessOf(move, state));
  return (
    results.find(({ kind }) => kind === 'Never') ??
    results.find(({ kind }) => kind === 'Waits') ?? { kind: 'Now' }
  );
}

/** The relations between guests that affect the migration order. */
export interface GuestRelations {
  /** Whether both guests are in the same placement rule or HA rule. */
  shareRule(left: number, right: number): boolean;
  /**
   * Returns why two guests may not migrate concurrently, or undefined if they may. The reason is a phrase for
   * the message "guest <left><reason> is being migrated".
   */
  concurrencyConflict(left: number, right: number): string | undefined;
}

/** A placeholder for use before the cluster has been read. */
export const NO_RELATIONS: GuestRelations = { shareRule: () => false, concurrencyConflict: () => undefined };

// Guests that must stay apart migrate one at a time, because a migrating guest occupies both of its nodes.
const KEPT_APART = ' of the same AntiAffinity or Spread rule';
// Guests that belong together also migrate one at a time. Otherwise the second guest could arrive first and
// be alone on the target node.
const BROUGHT_TOGETHER = ' of the same Affinity rule';
const CONTROL_PLANE = ', another control-plane node of its Kubernetes cluster,';

export function guestRelations({ placementRules, ha, guest }: ClusterIndex): GuestRelations {
  const policyRules = placementRules.filter(dependsOnOtherGuests).map((rule) => {
    const conflict = keepsTogether(rule) ? BROUGHT_TOGETHER : KEPT_APART;
    const isStrict = isExclusive(rule) || rule.enforcement === 'Required';
    return { vmids: new Set(rule.vmids), conflict: isStrict ? conflict : undefined };
  });
  const haRules = ha.rules
    .filter((rule) => rule.kind === 'ResourceAffinity')
    .map(({ vmids, affinity }) => ({
      vmids: new Set(vmids),
      conflict: affinity === 'Negative' ? KEPT_APART : undefined,
    }));
  const rules = [...policyRules, ...haRules];
  const strictRules = rules.filter(({ conflict }) => conflict !== undefined);
  const ruleOf = (candidates: typeof rules, left: number, right: number) =>
    left === right ? undefined : candidates.find(({ vmids }) => vmids.has(left) && vmids.has(right));
  return {
    shareRule: (left, right) => ruleOf(rules, left, right) !== undefined,
    concurrencyConflict(left, right) {
      const controlPlane = left === right ? undefined : controlPlaneOf(guest(left));
      const shareControlPlane = controlPlane !== undefined && controlPlane === controlPlaneOf(guest(right));
      return ruleOf(strictRules, left, right)?.conflict ?? (shareControlPlane ? CONTROL_PLANE : undefined);
    },
  };
}
