import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import type { PlannedMigration } from '../../balancing/model/plan.ts';
import type { ClusterIndex } from '../../balancing/rules/cluster-index.ts';
import { dependsOnOtherGuests, isExclusive, keepsTogether } from '../../balancing/rules/rule-types.ts';
import type { EndedMove, Run } from '../migration-memory.ts';
import { type GuestMove, guestMovesOf } from '../record/companions.ts';

/**
 * Orders the migrations ("steps") of a plan that is being executed (a "run"). A step waits for any earlier
 * migration that frees capacity on its target node, moves the same guest, or moves a conflicting guest away.
 * This file does no I/O, and all its times are on the Proxmox clock.
 *
 * A run cannot deadlock, because a step never waits for a later pending step. The first pending step waits
 * only for in-flight migrations to end, and briefly for the statistics to catch up.
 */

/** The state of a run, from the point of view of one pending step. */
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
  step: PlannedMigration,
  inFlight: readonly MigrationEntry[],
  relations: GuestRelations,
): RunState {
  const before = run.remaining.slice(0, run.remaining.indexOf(step)).flatMap(guestMovesOf);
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
export function readinessOf(step: GuestMove, { before, inFlight, ended, relations }: RunState): Readiness {
  const same = before.find(({ vmid }) => vmid === step.vmid);
  if (same) return waits(`it goes to ${same.target} first`);
  if (inFlight.some((move) => leadsTo(move, step))) return waits(`it is on its way to ${step.source}`);
  const last = ended.findLast((move) => leadsTo(move, step));
  if (last && !last.succeeded) {
    return { kind: 'Never', reason: `its migration to ${step.source} did not succeed` };
  }
  const sameTarget = before.find(({ target }) => target === step.target);
  if (sameTarget) return waits(`guest ${sameTarget.vmid} comes to ${step.target} first`);
  const sameRule = before.find(({ vmid }) => relations.shareRule(vmid, step.vmid));
  if (sameRule) return waits(`guest ${sameRule.vmid} of the same rule goes first`);
  for (const { vmid } of inFlight) {
    const relation = relations.concurrencyConflict(vmid, step.vmid);
    if (relation !== undefined) return waits(`guest ${vmid}${relation} is being migrated`);
  }
  return { kind: 'Now' };
}

/** Whether a blocked step may become possible after other migrations end and the statistics catch up. */
export function mayStillBecomePossible(step: GuestMove, state: RunState, proxmoxTime: number): boolean {
  const { before, inFlight, ended, relations } = state;
  const recent = ended.filter(({ endTime }) => proxmoxTime - endTime < STATS_LAG_MS);
  return (
    before.some((move) => mayUnblock(move, step, relations)) ||
    // A move to the same target can also block the step temporarily, because the arriving guest's memory is
    // briefly counted twice: in the target's statistics and as a reservation.
    [...inFlight, ...recent].some((move) => mayUnblock(move, step, relations) || move.target === step.target)
  );
}

/** Whether `move` migrates the same guest as `step`, to the node where `step` starts. */
function leadsTo(move: GuestMove, step: GuestMove): boolean {
  return move.vmid === step.vmid && move.target === step.source;
}

function mayUnblock(move: GuestMove, step: GuestMove, relations: GuestRelations): boolean {
  return move.source === step.target || leadsTo(move, step) || relations.shareRule(move.vmid, step.vmid);
}

function waits(reason: string): Readiness {
  return { kind: 'Waits', reason };
}

/** Returns the most restrictive readiness among the guests of a step. */
export function stepReadiness(step: PlannedMigration, state: RunState): Readiness {
  const all = guestMovesOf(step).map((move) => readinessOf(move, state));
  return (
    all.find(({ kind }) => kind === 'Never') ?? all.find(({ kind }) => kind === 'Waits') ?? { kind: 'Now' }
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
    const relation = keepsTogether(rule) ? BROUGHT_TOGETHER : KEPT_APART;
    const isStrict = isExclusive(rule) || rule.enforcement === 'Required';
    return { vmids: new Set(rule.vmids), relation: isStrict ? relation : undefined };
  });
  const haRules = ha.rules
    .filter((rule) => rule.kind === 'ResourceAffinity')
    .map(({ vmids, affinity }) => ({
      vmids: new Set(vmids),
      relation: affinity === 'Negative' ? KEPT_APART : undefined,
    }));
  const rules = [...policyRules, ...haRules];
  const strict = rules.filter(({ relation }) => relation !== undefined);
  const shared = (among: typeof rules, left: number, right: number) =>
    left === right ? undefined : among.find(({ vmids }) => vmids.has(left) && vmids.has(right));
  const controlPlaneOf = (vmid: number) => {
    const role = guest(vmid)?.kubernetesNode;
    return role?.isControlPlane ? role.cluster : undefined;
  };
  return {
    shareRule: (left, right) => shared(rules, left, right) !== undefined,
    concurrencyConflict(left, right) {
      const cluster = left === right ? undefined : controlPlaneOf(left);
      const shareControlPlane = cluster !== undefined && cluster === controlPlaneOf(right);
      return shared(strict, left, right)?.relation ?? (shareControlPlane ? CONTROL_PLANE : undefined);
    },
  };
}
