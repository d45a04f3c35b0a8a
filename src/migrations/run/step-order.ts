import type { ClusterIndex } from '../../balancing/cluster-index.ts';
import type { PlannedMigration } from '../../balancing/plan.ts';
import { dependsOnOtherGuests, isExclusive, keepsTogether } from '../../balancing/rules/rule-types.ts';
import type { EndedMove } from '../migration-memory.ts';
import { type GuestMove, guestMovesOf } from '../record/companions.ts';

/**
 * In which order the migrations of one run begin, where one builds on another: it makes room, takes the guest to where the
 * next one fetches it, or takes it from the side of one that it must not be with. Pure. All times are Proxmox time.
 *
 * No run waits for ever: a migration waits only for those before it in the plan, for what is under way, and for a moment
 * after that has ended; and the first that has not begun has none before it.
 */

/** The state of a run, for one of its migrations. */
export interface RunState {
  /** Earlier migrations of the plan that have not begun. */
  readonly before: readonly GuestMove[];
  /** All our migrations under way in the cluster. */
  readonly underWay: readonly GuestMove[];
  /** Of this run, in the order they ended. */
  readonly ended: readonly EndedMove[];
  readonly bonds: RuleBonds;
  readonly proxmoxTime: number;
}

export type Readiness =
  | { readonly kind: 'Now' }
  | { readonly kind: 'Waits'; readonly why: string }
  | { readonly kind: 'Never'; readonly why: string };

/** How long the statistics may still be wrong after a migration has ended, with some reserve. */
const FIGURES_LAG_MS = 60_000;

/** Whether the other migrations let it begin. Does not look at the guest and the target themselves. */
export function readinessOf(step: GuestMove, { before, underWay, ended, bonds }: RunState): Readiness {
  const same = before.find(({ vmid }) => vmid === step.vmid);
  if (same) return waits(`it goes to ${same.target} first`);
  if (underWay.some((move) => leadsTo(move, step))) return waits(`it is on its way to ${step.source}`);
  const last = ended.findLast((move) => leadsTo(move, step));
  if (last && !last.succeeded) {
    return { kind: 'Never', why: `its migration to ${step.source} did not succeed` };
  }
  const sameTarget = before.find(({ target }) => target === step.target);
  if (sameTarget) return waits(`guest ${sameTarget.vmid} comes to ${step.target} first`);
  const bound = before.find(({ vmid }) => bonds.shareRule(vmid, step.vmid));
  if (bound) return waits(`guest ${bound.vmid} of the same rule goes first`);
  for (const { vmid } of underWay) {
    const relation = bonds.whyNotAtOnce(vmid, step.vmid);
    if (relation !== undefined) return waits(`guest ${vmid}${relation} is being migrated`);
  }
  return { kind: 'Now' };
}

/** Whether an obstacle may disappear once other migrations have ended, and the statistics show it. */
export function mayStillBecomePossible(step: GuestMove, state: RunState): boolean {
  const { before, underWay, ended, bonds, proxmoxTime } = state;
  const recent = ended.filter(({ endTime }) => proxmoxTime - endTime < FIGURES_LAG_MS);
  return (
    before.some((move) => makesWayFor(move, step, bonds)) ||
    // For a while, an arriving guest counts twice: in the target's statistics, and as on its way there.
    [...underWay, ...recent].some((move) => makesWayFor(move, step, bonds) || move.target === step.target)
  );
}

/** Whether it takes the guest to where the step fetches it. */
function leadsTo(move: GuestMove, step: GuestMove): boolean {
  return move.vmid === step.vmid && move.target === step.source;
}

function makesWayFor(move: GuestMove, step: GuestMove, bonds: RuleBonds): boolean {
  return move.source === step.target || leadsTo(move, step) || bonds.shareRule(move.vmid, step.vmid);
}

function waits(why: string): Readiness {
  return { kind: 'Waits', why };
}

/** When all guests of a step may begin: it never begins where one of them never does. */
export function stepReadiness(step: PlannedMigration, state: RunState): Readiness {
  const all = guestMovesOf(step).map((move) => readinessOf(move, state));
  return (
    all.find(({ kind }) => kind === 'Never') ?? all.find(({ kind }) => kind === 'Waits') ?? { kind: 'Now' }
  );
}

/** What binds guests to each other. */
export interface RuleBonds {
  /** Whether both are in a rule of the policy or of HA. */
  shareRule(left: number, right: number): boolean;
  /** What the left one is to the right one where they are never migrated at the same time: follows its VMID in a sentence. */
  whyNotAtOnce(left: number, right: number): string | undefined;
}

/** Before the cluster has been read. */
export const NO_BONDS: RuleBonds = { shareRule: () => false, whyNotAtOnce: () => undefined };

// Between its nodes a guest counts on both.
const KEPT_APART = ' of the same AntiAffinity or Spread rule';
// The second could arrive first, and be alone there.
const BROUGHT_TOGETHER = ' of the same Affinity rule';
const CONTROL_PLANE = ', another control plane of its Kubernetes cluster,';

export function ruleBonds({ placementRules, ha, guest }: ClusterIndex): RuleBonds {
  const ofPolicy = placementRules.filter(dependsOnOtherGuests).map((rule) => {
    const relation = keepsTogether(rule) ? BROUGHT_TOGETHER : KEPT_APART;
    const isStrict = isExclusive(rule) || rule.enforcement === 'Required';
    return { vmids: new Set(rule.vmids), relation: isStrict ? relation : undefined };
  });
  const ofHa = ha.rules
    .filter((rule) => rule.kind === 'ResourceAffinity')
    .map(({ vmids, affinity }) => ({
      vmids: new Set(vmids),
      relation: affinity === 'Negative' ? KEPT_APART : undefined,
    }));
  const rules = [...ofPolicy, ...ofHa];
  const strict = rules.filter(({ relation }) => relation !== undefined);
  const shared = (among: typeof rules, left: number, right: number) =>
    left === right ? undefined : among.find(({ vmids }) => vmids.has(left) && vmids.has(right));
  const controlPlaneOf = (vmid: number) => {
    const role = guest(vmid)?.kubernetesNode;
    return role?.isControlPlane ? role.cluster : undefined;
  };
  return {
    shareRule: (left, right) => shared(rules, left, right) !== undefined,
    whyNotAtOnce(left, right) {
      const cluster = left === right ? undefined : controlPlaneOf(left);
      const takeTurns = cluster !== undefined && cluster === controlPlaneOf(right);
      return shared(strict, left, right)?.relation ?? (takeTurns ? CONTROL_PLANE : undefined);
    },
  };
}
