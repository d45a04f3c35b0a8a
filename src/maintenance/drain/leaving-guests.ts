import type { NodeMaintenanceSpec } from '../../api/generated/node-maintenance.ts';
import { ACTIONS } from '../../api/maintenance-actions.ts';
import { needsPerson, type Remedy } from '../../api/remedies.ts';
import { withHiddenMemoryMoved } from '../../balancing/load/hidden-memory.ts';
import { accountMemory } from '../../balancing/load/memory-account.ts';
import type { Cluster, Guest } from '../../balancing/model/cluster.ts';
import {
  adviseOnOriginal,
  hasTaskLock,
  isStoppedAtRest,
  unlockCommand,
} from '../../balancing/model/guest-activity.ts';
import { type Plan, targetsOf } from '../../balancing/model/plan.ts';
import { predictAfterRun } from '../../balancing/prediction/predicted-cluster.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { ascending, indexBy, partition } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import type { PlanSettings } from '../../migrations/plan/planning-input.ts';
import { haErrorCommands, type NodeSurvey } from '../checks/obstacles.ts';
import { memoryLimitForHa } from '../moves/memory-limits.ts';
import type { LeavingGuest, StayReason } from '../state/stuck-guests.ts';
import { type FateScope, fateOf, type Stay } from './guest-fate.ts';
import { type HaEvacuation, NO_EVACUATION, predictHaEvacuation } from './ha-evacuation.ts';

export interface DrainQuestion {
  readonly node: string;
  readonly spec: NodeMaintenanceSpec;
  /** The settings that empty the node. */
  readonly settings: PlanSettings;
  readonly survey: NodeSurvey;
  /** Whether the node's drain has started. */
  readonly hasTurnBegun?: boolean;
}

/** A guest that cannot move and may go down with its node. */
export interface ShutdownCandidate extends Pick<Stay, 'permissions'> {
  readonly guest: Guest;
  readonly why: StayReason;
}

/** The guests of a node that its drain concerns. */
export interface NodeGuests {
  /** Those that have to leave before the node is drained, including any that migrate to it. */
  readonly leaving: readonly LeavingGuest[];
  /** Those that cannot move and may go down with the node, with the reason. Sorted by VMID. */
  readonly bound: readonly ShutdownCandidate[];
  /** Those that Proxmox HA moves away by itself while the node shuts down. */
  readonly leftToHa: readonly Guest[];
  /** What HA would do with the guests that only it can move. */
  readonly evacuation: HaEvacuation;
}

/** Templates always stay. For a reboot, stopped guests stay too, unless they may be stopped only for a moment. */
export function guestsOn({ node, spec }: DrainQuestion, { guests }: Cluster): readonly Guest[] {
  const { movesStoppedGuests } = ACTIONS[spec.action];
  return guests
    .filter((guest) => guest.node === node && !guest.template)
    .filter((guest) => movesStoppedGuests || !isStoppedAtRest(guest))
    .sort(ascending(({ vmid }) => vmid));
}

/** Sorts the guests of a node by what its drain does with them. */
export function sortGuests(question: DrainQuestion, cluster: Cluster, plan: Plan): NodeGuests {
  const { node } = question;
  const targets = targetsOf(plan.migrations);
  const onNode = guestsOn(question, cluster);
  const [movingGuests, unplannedGuests] = partition(onNode, ({ vmid }) => targets.has(vmid));
  const { stuck, ...others } = sortUnplanned(unplannedGuests, question, cluster, plan);
  const plannedGuests = movingGuests.map(({ vmid, name }) => ({ vmid, name, why: undefined }));
  const unreadGuests = cluster.unreadable
    .filter((guest) => guest.node === node || guest.node === '')
    .map(({ vmid, detail }): LeavingGuest => {
      const message = `it could not be read: ${detail}`;
      return { vmid, name: '', why: { reason: 'DataIncomplete', message, remedies: ['Wait'] } };
    });
  const arrivals = cluster.incoming
    .filter((guest) => guest.node === node && !onNode.some(({ vmid }) => vmid === guest.vmid))
    .map(({ vmid }) => ({
      vmid,
      name: cluster.guests.find((guest) => guest.vmid === vmid)?.name ?? '',
      why: undefined,
    }));
  return { ...others, leaving: [...plannedGuests, ...stuck, ...unreadGuests, ...arrivals] };
}

/**
 * Indexes the cluster before and after a plan. The plan's guests may take a node's room, or be the reason why a rule
 * forbids a node.
 */
export function indexAroundDrain(cluster: Cluster, plan: Plan, settings: PlanSettings) {
  const before = indexCluster(accountMemory(cluster, settings), settings);
  const drainedCluster = withHiddenMemoryMoved(
    predictAfterRun(before.cluster, targetsOf(plan.migrations)),
    before,
  );
  return { before, after: indexCluster(drainedCluster, settings) };
}

function sortUnplanned(unplanned: readonly Guest[], question: DrainQuestion, cluster: Cluster, plan: Plan) {
  const stuck: LeavingGuest[] = [];
  const bound: ShutdownCandidate[] = [];
  const leftToHa: Guest[] = [];
  if (unplanned.length === 0) return { stuck, bound, leftToHa, evacuation: NO_EVACUATION };
  const { node, spec, settings, survey, hasTurnBegun = false } = question;
  const { before, after } = indexAroundDrain(cluster, plan, settings);
  const scope: FateScope = {
    spec,
    haOnReboot: survey.impact.haOnReboot,
    index: after,
    degradedNodes: survey.degradedNodes,
    drainCommand: survey.drainCommand,
  };
  const skippedGuests = indexBy(plan.skipped, ({ vmid }) => vmid);
  const defaultSkip = {
    block: 'TargetUnavailable',
    reason: 'reason' in plan.result ? plan.result.reason : 'no other node may take it',
  } as const;
  const fates = unplanned.map((guest) => ({
    guest,
    fate: fateOf(guest, skippedGuests.get(guest.vmid) ?? defaultSkip, scope),
  }));
  const evacuation = predictHaEvacuation({
    node,
    guests: fates.flatMap(({ guest, fate }) =>
      fate.kind === 'LeftToHa' ? (scope.index.guest(guest.vmid) ?? guest) : [],
    ),
    index: scope.index,
    memoryLimit: memoryLimitForHa(before, hasTurnBegun),
  });
  for (const { guest, fate } of fates) {
    const { vmid, name } = guest;
    const stay = fate.kind === 'LeftToHa' ? evacuation.refusals.get(vmid) : fate.stay;
    const why = stay && stayReasonOf(guest, stay, question);
    if (!why) leftToHa.push(guest);
    else if (fate.kind === 'ShutDown') bound.push({ guest, why, permissions: fate.stay.permissions });
    else stuck.push({ vmid, name, why });
  }
  return { stuck, bound, leftToHa, evacuation };
}

function stayReasonOf(guest: Guest, stay: Stay, question: DrainQuestion): StayReason {
  const advice = unblockAdvice(guest, question.survey);
  const remedies: readonly Remedy[] = advice === undefined ? stay.remedies : ['ActOnGuests'];
  return {
    reason: stay.reason,
    message: present([stay.phrase, advice]).join('; '),
    stalled: remedies.some((remedy) => needsPerson({ remedy })),
    remedies,
    ...(stay.ignoreTies && { ignoreTies: stay.ignoreTies, ties: stay.ties }),
  };
}

/** Returns the commands that let a guest migrate again, if its problem will not clear by itself. */
function unblockAdvice(guest: Guest, survey: NodeSurvey): string | undefined {
  // A lock comes first, because it makes the other commands fail.
  if (hasLeftoverLock(guest, survey))
    return (
      adviseOnOriginal(guest) ?? `it has no running task, so remove the lock: \`${unlockCommand(guest)}\``
    );
  if (guest.ha?.state === 'error') return `it is in the HA error state: ${haErrorCommands(guest)}`;
  const { vmid, status } = guest;
  if (status !== 'paused') return undefined;
  // A process that a failed handover has left here passes for the VM after an offline migration, but its memory is outdated.
  return `if a user has paused it on this node, resume it with \`qm resume ${vmid}\`; otherwise it may be a leftover of a failed migration, which \`qm stop ${vmid}\` ends`;
}

/** Whether a guest has a task's lock, although no task of its node can hold that lock. */
function hasLeftoverLock(guest: Guest, { impact }: NodeSurvey): boolean {
  if (guest.activeTask !== undefined || !hasTaskLock(guest)) return false;
  // A task does not name every guest that it locks. Of the tasks that hang, only a backup counts.
  return guest.lock === 'backup'
    ? impact.backup === undefined
    : impact.tasks.length === impact.oldTasks.length;
}
