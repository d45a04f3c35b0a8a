import { describeWait, type Explanation, untilEvent, untilTime, type Wait } from '../../api/wait.ts';
import { type SettingTerms, SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { bulkShutdownWait } from '../../migrations/bulk-shutdown.ts';
import { type AbandonedMigrations, abandonedWait, untrackedWait } from '../../migrations/record/in-flight.ts';
import type { RunningMigration } from '../../proxmox/inventory/running-migration.ts';
import type { BulkShutdown } from '../../proxmox/tasks/bulk-shutdown.ts';
import { closedWindowWait, untilNextWindow } from '../windows.ts';

/** Another object that has the exclusive right to migrate guests in the cluster. */
export interface ClusterHolder {
  /** Names the object, such as `BalancePolicy 'lab/lab'`. */
  readonly by: string;
  /** Whether it is a policy that keeps the right after its migrations have ended. */
  readonly hasPrecedence: boolean;
}

export interface ApprovalRequest {
  readonly kind: 'AwaitingApproval';
  /** The command that approves the plan. */
  readonly command: string | undefined;
  readonly planId: string;
  readonly expires: number;
  /** The ID of another plan that a user has approved. */
  readonly stray?: string | undefined;
}

/** Whether a policy executes its plan, or why it does not. Times are on the operator's clock, unless noted. */
export type Activity =
  | { readonly kind: 'Suspended'; readonly isStopped?: boolean; readonly howToResume?: string | undefined }
  | { readonly kind: 'DryRun' }
  | { readonly kind: 'BulkShutdown'; readonly task: BulkShutdown }
  /** The policy is backing off after failed migrations. `until` is Proxmox time. */
  | { readonly kind: 'MigrationsFailing'; readonly failures: number; readonly until: number }
  /** A guest may have been harmed, and others are still watched. `until` is Proxmox time. */
  | { readonly kind: 'Watching'; readonly until: number }
  | { readonly kind: 'CooldownsFull' }
  | { readonly kind: 'DailyLimitReached'; readonly limit: number; readonly until: number }
  | {
      readonly kind: 'OutsideWindow';
      readonly opens: number;
      /** Set if a window is still open, but leaves too little time for the plan's exchange. */
      readonly closes?: number;
      readonly request?: ApprovalRequest | undefined;
      /** The approved plan, and a phrase for what it has to be when the window opens. */
      readonly approved?: { readonly planId: string; readonly condition: string } | undefined;
    }
  /** `delay` is set if an approved or kept plan waits for an obstacle to pass. */
  | {
      readonly kind: 'Stabilizing';
      readonly until: number;
      readonly delay?: {
        readonly reason: string;
        readonly advice?: string | undefined;
        readonly isApproved: boolean;
        readonly deadline: number;
      };
    }
  | ApprovalRequest
  | ({ readonly kind: 'ClusterHeld' } & (ClusterHolder | AbandonedMigrations))
  /** `by` is the key of the NodeMaintenance that drains or reboots the node. */
  | { readonly kind: 'NodeMaintenance'; readonly by: string; readonly node: string }
  | {
      readonly kind: 'ForeignMigrations';
      readonly user: string;
      readonly tasks: readonly Pick<RunningMigration, 'vmid' | 'upid'>[];
    }
  /** Every guest whose migration would help is in cooldown. */
  | { readonly kind: 'CoolingDown'; readonly until: number }
  /** A refresh of the status has made a plan, which only an evaluation may start. */
  | { readonly kind: 'AwaitingEvaluation'; readonly due: number }
  | { readonly kind: 'Acting' };

type Idle = Exclude<Activity, { kind: 'Acting' }>;

/** Activities that set `Ready` to False. */
const NOT_READY_ACTIVITIES: readonly Activity['kind'][] = [
  'MigrationsFailing',
  'CooldownsFull',
  'ForeignMigrations',
];

export function isReadyDuring({ kind }: Activity): boolean {
  return !NOT_READY_ACTIVITIES.includes(kind);
}

/** Returns why the policy does not execute its plan, and how that ends. */
export function waitDuring(activity: Idle, terms = SPEC_TERMS): Wait {
  // The API has no reason of its own for a plan that only awaits the next evaluation.
  const reason = activity.kind === 'AwaitingEvaluation' ? 'Imbalanced' : activity.kind;
  return { ...explainActivity(activity, terms), reason };
}

function explainActivity(activity: Idle, terms: SettingTerms): Explanation {
  switch (activity.kind) {
    case 'Suspended':
      return {
        cause: `The policy is ${activity.isStopped ? 'stopped' : 'suspended'}:`,
        until: untilEvent('nothing migrates until it is resumed.'),
      };
    case 'DryRun':
      return {
        cause: 'This is a dry run: nothing migrates.',
        advice: `To migrate guests, ${terms.enableMigrations}.`,
      };
    case 'BulkShutdown':
      return bulkShutdownWait(activity.task);
    case 'MigrationsFailing':
      return {
        cause: `${activity.failures} migrations in a row have failed,`,
        until: untilTime(activity.until, (time) => `so the policy pauses until ${time}.`),
      };
    case 'Watching':
      return {
        cause: 'A guest had a problem after its migration,',
        until: untilTime(
          activity.until,
          (time) =>
            `so balancing pauses to watch the other migrated guests. If they keep running, it goes on by itself at ${time}.`,
        ),
      };
    case 'CooldownsFull':
      return {
        cause: `Too many guests are in cooldown (${terms.cooldowns} is full), so nothing migrates until some cooldowns end.`,
        advice: 'To end them sooner, shorten spec.stabilization.guestCooldown.',
      };
    case 'DailyLimitReached':
      return {
        cause: `spec.maxMigrationsPerDay (${activity.limit}) is used up:`,
        until: untilTime(
          activity.until,
          (time) => `until ${time}, guests migrate only for rules, drains and nodes that are too full.`,
        ),
      };
    case 'OutsideWindow': {
      const { request, approved } = activity;
      if (request) {
        const wait = explainActivity(request, terms);
        const outlook = `Once approved, it can run in the window that opens at ${formatTime(activity.opens)}.`;
        return { ...wait, details: present([outlook, wait.details]).join(' ') };
      }
      const details =
        approved && `Plan ${approved.planId} is approved, and runs then if it is ${approved.condition}.`;
      if (activity.closes === undefined) return { ...closedWindowWait(activity.opens), details };
      return {
        cause: `The window closes at ${formatTime(activity.closes)}, too soon to finish an exchange of guests.`,
        until: untilNextWindow(activity.opens),
      };
    }
    case 'Stabilizing':
      if (activity.delay !== undefined) {
        const { reason, advice, isApproved, deadline } = activity.delay;
        const state = isApproved ? 'approved' : 'planned';
        const limit = Number.isFinite(deadline) ? ` until ${formatTime(deadline)}` : '';
        return {
          cause: `The ${isApproved ? 'approved plan' : 'plan'} cannot start yet: ${reason}.`,
          advice,
          until: untilTime(
            activity.until,
            (time) => `It stays ${state}${limit}, and is checked again at ${time}.`,
          ),
        };
      }
      return {
        cause: 'Guests migrate if the imbalance lasts',
        until: untilTime(activity.until, (time) => `until ${time}.`),
      };
    case 'AwaitingApproval': {
      const { planId, expires, stray } = activity;
      return {
        cause: `Plan ${planId} waits for approval`,
        until: untilTime(expires, (time) => `until ${time}.`),
        ...(stray !== undefined && {
          details: `The last approval is ignored, because '${stray}' is not this plan's ID.`,
        }),
      };
    }
    case 'ClusterHeld':
      if ('deletedOwner' in activity) return abandonedWait(activity, 'policy');
      return {
        cause: `${activity.by} acts on this cluster, so this policy migrates nothing.`,
        ...(activity.hasPrecedence
          ? { advice: 'If this policy should act instead, suspend the other one.' }
          : { until: untilEvent('The wait ends once its migrations have finished.') }),
      };
    case 'NodeMaintenance':
      return {
        cause: `NodeMaintenance '${activity.by}' works on ${activity.node}.`,
        until: untilEvent('The policy migrates nothing until that is done.'),
      };
    case 'ForeignMigrations':
      return untrackedWait(activity.tasks, activity.user, 'policy');
    case 'AwaitingEvaluation':
      return {
        cause: 'Guests migrate at the next evaluation,',
        until: untilTime(activity.due, (time) => `at ${time}, if that is still needed.`),
      };
    case 'CoolingDown':
      return cooldownWait(activity.until);
  }
}

/** @param endTime When the first guest that could help may migrate. */
export function cooldownWait(endTime: number) {
  return {
    cause:
      'The guests whose move would improve the balance are in a cooldown, which follows each start and each attempt to migrate.',
    until: untilTime(endTime, (time) => `The first cooldown ends at ${time}.`),
  };
}

/** Describes a wait for a view that already says whether the plan is a dry run, is approved, or awaits approval. */
export function waitRemarks(activity: Activity, terms = SPEC_TERMS): readonly (string | undefined)[] {
  if (activity.kind === 'Acting') return [];
  const wait = explainActivity(activity, terms);
  if (activity.kind === 'AwaitingApproval' || activity.kind === 'DryRun') return [wait.advice, wait.details];
  if (activity.kind !== 'OutsideWindow') return [describeWait(wait)];
  const { cause, until } = activity.request ? closedWindowWait(activity.opens) : wait;
  return [cause, until?.text, activity.request && explainActivity(activity.request, terms).details];
}

/**
 * Returns the advice that closes the message of `Ready`, because it ends with a command that can be pasted. Views
 * leave it out, and offer their own way to approve or resume.
 */
export function closingAdvice(activity: Activity): string | undefined {
  if (activity.kind === 'Suspended') return activity.howToResume;
  if (activity.kind === 'OutsideWindow') return activity.request && closingAdvice(activity.request);
  if (activity.kind !== 'AwaitingApproval') return undefined;
  return activity.command && `To approve plan ${activity.planId}, run: ${activity.command}`;
}
