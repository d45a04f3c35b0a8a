import type { Reason } from '../../api/reasons.ts';
import { type SettingTerms, SPEC_TERMS } from '../../balancing/model/setting-terms.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { shorten } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';

/** Whether a policy executes its plan, or why it does not. */
export type Activity =
  | { readonly kind: 'Suspended' }
  | { readonly kind: 'DryRun' }
  /** The policy is backing off after failed migrations. `until` is Proxmox time. */
  | { readonly kind: 'MigrationsFailing'; readonly failures: number; readonly until: number }
  /** A guest may have been harmed, and others are still watched. `until` is Proxmox time. */
  | { readonly kind: 'Watching'; readonly until: number }
  | { readonly kind: 'CooldownsFull' }
  | { readonly kind: 'DailyLimitReached'; readonly limit: number; readonly until: number }
  /** `closes` is set if a window is still open, but leaves too little time for the plan's exchange. */
  | { readonly kind: 'OutsideWindow'; readonly opens: number; readonly closes?: number }
  | { readonly kind: 'Stabilizing'; readonly until: number }
  | {
      readonly kind: 'AwaitingApproval';
      /** The command that approves the plan. */
      readonly command: string | undefined;
      readonly planId: string;
      readonly expires: number;
      /** The ID of another plan that a user has approved. */
      readonly stray?: string | undefined;
    }
  /**
   * Another object has the exclusive right to migrate guests in the cluster. `by` names that object, such as
   * `BalancePolicy 'lab/lab'`.
   */
  | { readonly kind: 'ClusterHeld'; readonly by: string }
  /** `by` is the key of the NodeMaintenance that drains or reboots the node. */
  | { readonly kind: 'NodeMaintenance'; readonly by: string; readonly node: string }
  | { readonly kind: 'ForeignMigrations'; readonly user: string; readonly tasks: readonly string[] }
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

export function reportActivity(activity: Idle, terms = SPEC_TERMS) {
  const { kind } = activity;
  const reason: Reason = kind === 'AwaitingEvaluation' ? 'Imbalanced' : kind;
  return { reason, ready: !NOT_READY_ACTIVITIES.includes(kind), message: describe(activity, terms) };
}

// The maximum length of a plan ID in a message. A user can write anything into the approval annotation.
const MAX_PLAN_ID_LENGTH = 64;

function describe(activity: Idle, terms: SettingTerms): string {
  switch (activity.kind) {
    case 'Suspended':
      return 'The policy is suspended: nothing migrates.';
    case 'DryRun':
      return `This is a dry run: nothing migrates. To migrate guests, ${terms.enableMigrations}.`;
    case 'MigrationsFailing':
      return `The last ${activity.failures} migrations failed, see ${terms.history}. The policy pauses until ${formatTime(activity.until)}.`;
    case 'Watching':
      return `A guest may have been harmed, so balancing pauses until the other migrated guests have been watched, at ${formatTime(activity.until)}.`;
    case 'CooldownsFull':
      return `${terms.cooldowns} is full, so nothing migrates: shorten spec.stabilization.guestCooldown, or wait.`;
    case 'DailyLimitReached':
      return `spec.maxMigrationsPerDay (${activity.limit}) is used up: until ${formatTime(activity.until)}, guests migrate only for rules, drains and nodes above relieveAbove.`;
    case 'OutsideWindow':
      return activity.closes === undefined
        ? `No window is open. The next one opens at ${formatTime(activity.opens)}.`
        : `The window closes at ${formatTime(activity.closes)}, too soon to finish an exchange of guests. The next one opens at ${formatTime(activity.opens)}.`;
    case 'Stabilizing':
      return `Guests migrate if the imbalance lasts until ${formatTime(activity.until)}.`;
    case 'AwaitingApproval': {
      const { planId, expires, stray } = activity;
      const waits = `Plan ${planId} waits for approval until ${formatTime(expires)}.`;
      if (stray === undefined) return waits;
      return `${waits} The approval of '${shorten(stray, MAX_PLAN_ID_LENGTH)}' is for another plan.`;
    }
    case 'ClusterHeld':
      return `${activity.by} acts on this cluster. Only one at a time may migrate guests.`;
    case 'NodeMaintenance':
      return `NodeMaintenance '${activity.by}' works on ${activity.node}. The policy migrates nothing until that is done.`;
    case 'ForeignMigrations':
      return `Another client is migrating guests as ${activity.user}: ${abbreviateList(activity.tasks, 3)}. The policy waits until these migrations have ended. If another operator started them, give each operator a token of its own.`;
    case 'AwaitingEvaluation':
      return `Guests migrate at the next evaluation, at ${formatTime(activity.due)}, if that is still needed.`;
    case 'CoolingDown':
      return `The guests that could help have just started, migrated, or failed to migrate. The first may migrate at ${formatTime(activity.until)}.`;
  }
}

/** Returns the user's next step, if there is one. The text ends with a command that can be pasted. */
export function adviceFor(activity: Activity): string | undefined {
  if (activity.kind !== 'AwaitingApproval') return undefined;
  return activity.command && `To approve it, run: ${activity.command}`;
}
