import type { PlanStatus } from '../api/generated/balance-policy.ts';
import { isSuspended } from '../api/suspension.ts';
import { present } from '../lib/text/listing.ts';
import { formatTime } from '../lib/timestamp.ts';
import { pendingPlan } from '../policy/evaluation/approval.ts';
import type { StoredPolicy } from '../resources/kinds.ts';
import { policyOf } from '../resources/stored-policy.ts';
import { hidesActivity } from './cluster-headline.ts';
import { isOutdated, type PlanHeading, type PlanView, type ProblemView } from './cluster-view.ts';
import { approvalState, describePause, keptReliefNodes } from './readiness.ts';
import { storedJob } from './stored-job.ts';

const MAX_NAMED_MIGRATIONS = 3;

interface ShownPlan {
  readonly name: string;
  readonly policy: StoredPolicy;
  readonly plan: PlanStatus;
  readonly view: PlanView;
  /** The problems that the view lists above the heading. */
  readonly problems: readonly ProblemView[];
}

/** Returns the state and the effect of a plan, with which `kubectl cslb plan` and the web UI open. */
export function planHeading(shown: ShownPlan, now: number): PlanHeading {
  const { name, policy, plan } = shown;
  const pending =
    (approvalState(policy) ?? keptReliefNodes(policy)) ? pendingPlan(policyOf(policy), now) : undefined;
  return {
    subject: `Plan ${plan.id} for ${name}`,
    state: describeState(shown),
    made: plan.time,
    expires: pending && formatTime(pending.expires),
    effect: describeEffect(shown),
  };
}

/** Names the first migrations of a plan in a sentence. Returns undefined once the plan has started. */
export function describeNextMigrations({ migrations, count }: PlanView): string | undefined {
  if (migrations.some(({ state }) => state !== 'Waiting')) return undefined;
  const named = migrations
    .slice(0, MAX_NAMED_MIGRATIONS)
    .map(
      ({ name, vmid, type, source, target, isForecast }) =>
        `${name || 'guest'} (${vmid}${type === 'lxc' ? ', restarts' : ''}${isForecast ? ', forecast' : ''}) from ${source} to ${target}`,
    );
  return `Move ${named.join(', ')}${count > named.length ? ` and ${count - named.length} more` : ''}.`;
}

function describeState({ policy, view, problems }: ShownPlan): string {
  const { metadata, status = {} } = policy;
  if (isOutdated(problems)) return 'may be outdated because of the problem above';
  if (isSuspended(policy)) return `is on hold: the policy is ${describePause(policy)}`;
  if (status.activity === 'Migrating') return 'is running';
  if (status.activity === 'Settling') return describeEnd(view);
  if (status.observedGeneration !== undefined && status.observedGeneration !== metadata.generation)
    return 'predates a policy change';
  const approval = approvalState(policy);
  if (approval) return approval === 'Approved' ? 'is approved' : 'awaits approval';
  const relieved = keptReliefNodes(policy);
  if (relieved) return `is waiting to relieve ${relieved}`;
  if (hidesActivity(problems)) return 'is on hold because of the problem above';
  return status.activity === 'DryRun' ? 'is a dry run' : 'has not started yet';
}

function describeEnd({ migrations, count }: PlanView): string {
  if (migrations.some(({ state }) => state === 'Failed')) return 'has ended with a failed migration';
  const succeeded = migrations.filter(({ state }) => state === 'Succeeded');
  return succeeded.length === count ? 'has been carried out' : 'has ended';
}

function describeEffect({ policy, plan, view }: ShownPlan): string | undefined {
  if (view.migrations.some(({ state }) => state === 'Failed')) return `Migrations: ${view.summary}.`;
  const { value, tolerance = policy.spec.tolerance } = policy.status?.imbalance ?? {};
  if (value === undefined) return undefined;
  return `Imbalance: ${present([value, storedJob(plan).predictedImbalance]).join(' → ')} (tolerance ${Number.parseFloat(tolerance)}%)`;
}
