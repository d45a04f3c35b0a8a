import { meaningOf } from '../../api/block-reasons.ts';
import { findCondition } from '../../api/condition-updates.ts';
import type { BlockedEntry, PlanStatus } from '../../api/generated/balance-policy.ts';
import { isAboutPermission } from '../../balancing/model/block.ts';
import { present } from '../../lib/text/listing.ts';
import { type ClusterFacts, factsOfPolicy } from '../../presentation/cluster-facts.ts';
import type { PlanView } from '../../presentation/cluster-view.ts';
import { summarizeMovability } from '../../presentation/movability-summary.ts';
import { relativeTime } from '../../presentation/relative-time.ts';
import { viewPlan } from '../../presentation/view-migrations.ts';
import type { StoredPolicy } from '../../resources/kinds.ts';
import { movabilityLines, planLines, type TableView, tableViewOf } from '../terminal/plan-lines.ts';
import { wrapText } from '../terminal/table.ts';
import { outputPerPolicy, type PolicyCommandInput, policyCommand } from './shared/policy-command.ts';
import { readPoliciesAndMaintenances } from './shared/selection.ts';

const MAX_MIGRATIONS = 12;

export const currentPlan = policyCommand({
  name: 'plan',
  about: [
    'Shows the plan that the operator made at its last evaluation, and why other guests may not migrate.',
  ],
  examples: ['plan', 'plan lab --output json'],
  async execute(request) {
    const objects = await readPoliciesAndMaintenances(request);
    return outputPerPolicy(objects.policies, request.style, (policy) => ({
      lines: [
        ...maintenanceLines(factsOfPolicy(policy, objects), tableViewOf(request.io, request.style)),
        ...withMovability(policyLines(policy, request), policy, request),
      ],
      report: { plan: policy.status?.plan ?? null },
    }));
  },
});

function maintenanceLines(facts: ClusterFacts, table: TableView): readonly string[] {
  const view = viewPlan(facts);
  if (view?.maintenance === undefined) return [];
  return [
    `Maintenance ${view.maintenance}: ${view.summary}. The policy waits until it is done.`,
    ...migrationLines(view, table),
    '',
  ];
}

/** Adds what can move: before the plan if that is little, and otherwise after it. */
function withMovability(
  lines: readonly string[],
  { status }: StoredPolicy,
  { io, style }: PolicyCommandInput,
): readonly string[] {
  const summary = summarizeMovability(status?.movability);
  if (summary === undefined) return lines;
  const own = movabilityLines(summary, tableViewOf(io, style));
  return summary.isFew ? [...own, '', ...lines] : [...lines, '', ...own];
}

function policyLines(
  policy: StoredPolicy,
  { io, style, wrap, commandFor }: PolicyCommandInput,
): readonly string[] {
  const { plan, activity, conditions, movability } = policy.status ?? {};
  if (!plan) {
    const balanced = findCondition(conditions, 'Balanced');
    const isKnown = balanced !== undefined && balanced.status !== 'Unknown';
    const found = balanced?.message ?? 'The cluster was not evaluated yet.';
    return wrap(`${isKnown ? 'There is nothing to migrate.' : 'There is no plan.'} ${found}`);
  }
  const view = viewPlan({ policy, maintenances: [] });
  // If few guests can move, the output opens with everything that the others need.
  const isSummarized = summarizeMovability(movability)?.isFew === true;
  const blocked = (plan.blocked ?? []).filter(({ reason }) => !isSummarized || !isAboutPermission(reason));
  return [
    ...wrap(headline(policy, plan, view, io.clock.now())),
    ...(view ? migrationLines(view, tableViewOf(io, style)) : []),
    ...(activity === 'AwaitingApproval'
      ? ['', `Approve it with: ${commandFor('approve', policy)} --plan ${plan.id}`]
      : []),
    ...blocked.flatMap((entry, index) => [
      ...(index === 0 ? ['', style('bold', 'Guests that may not migrate at present')] : []),
      ...blockedLines(entry, io.screenSize().columns),
    ]),
  ];
}

function headline(
  { status }: StoredPolicy,
  plan: PlanStatus,
  view: PlanView | undefined,
  now: number,
): string {
  const made = `Plan ${plan.id} ${relativeTime(plan.time, now, 'is made', 'was made')}`;
  if (plan.migrationCount === 0) return `${made} and migrates nothing.`;
  if (view?.migrations.some(({ state }) => state === 'Failed'))
    return `${made}. Migrations: ${view.summary}.`;
  const after = plan.predictedImbalance;
  const trend = present([status?.imbalance?.value, after]).join(' → ');
  const effect = after === undefined ? '' : ` Imbalance: ${trend} afterwards.`;
  return `${made}. Migrations: ${plan.migrationCount}.${effect}`;
}

function migrationLines({ migrations, count }: PlanView, table: TableView): readonly string[] {
  const shown = table.isVerbose ? migrations : migrations.slice(0, MAX_MIGRATIONS);
  const hidden = count - shown.length;
  const advice = shown.length < migrations.length ? ' (see --verbose)' : '';
  return [...planLines(shown, table), ...(hidden > 0 ? [`and ${hidden} more${advice}`] : [])];
}

function blockedLines({ reason, count, examples = [] }: BlockedEntry, columns: number): readonly string[] {
  const named = examples.length > 0 && examples.map(({ vmid }) => vmid).join(', ');
  const more = count > examples.length && `${count - examples.length} more`;
  const guests = present([named, more]).join(' and ');
  const [first = '', ...rest] = wrapText(`${reason} (${guests}): ${meaningOf(reason)}`, columns - 1, '    ');
  return [first.slice(2), ...rest];
}
