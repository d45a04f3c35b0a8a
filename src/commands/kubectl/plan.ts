import { meaningOf } from '../../api/block-reasons.ts';
import type { BlockedEntry, PlanStatus } from '../../api/generated/balance-policy.ts';
import { isAboutPermission } from '../../balancing/model/block.ts';
import { present } from '../../lib/text/listing.ts';
import { type ClusterFacts, factsOfPolicy } from '../../presentation/cluster-facts.ts';
import type { PlanView } from '../../presentation/cluster-view.ts';
import { summarizeMovability } from '../../presentation/movability-summary.ts';
import { relativeTime } from '../../presentation/relative-time.ts';
import { viewPlan } from '../../presentation/view-migrations.ts';
import type { StoredPolicy } from '../../resources/kinds.ts';
import { planLines, type TableView, tableViewOf } from '../terminal/plan-lines.ts';
import { wrapText } from '../terminal/table.ts';
import { outputPerPolicy, type PolicyCommandInput, policyCommand } from './shared/policy-command.ts';
import { readVisibleObjects } from './shared/selection.ts';
import { verdictLines } from './shared/verdict-lines.ts';

const MAX_MIGRATIONS = 12;

export const currentPlan = policyCommand({
  name: 'plan',
  about: [
    'Shows whether the cluster is balanced, the plan of the last evaluation, and why guests do not migrate.',
  ],
  examples: ['plan', 'plan lab --output json'],
  async execute(request) {
    const objects = await readVisibleObjects(request);
    return outputPerPolicy(objects.policies, request.style, (policy) => ({
      lines: clusterLines(policy, factsOfPolicy(policy, objects), request),
      report: { plan: policy.status?.plan ?? null },
    }));
  },
});

function clusterLines(
  policy: StoredPolicy,
  facts: ClusterFacts,
  request: PolicyCommandInput,
): readonly string[] {
  const { verdict, movability, activity } = verdictLines(facts, request);
  const table = tableViewOf(request.io, request.style);
  const listsPermissions = table.isVerbose || needsMigrations(policy);
  const plan = [...maintenanceLines(facts, table), ...policyLines(policy, request, listsPermissions)];
  return [...verdict, ...movability, ...activity, ...(plan.length > 0 ? ['', ...plan] : [])];
}

function needsMigrations({ status }: StoredPolicy): boolean {
  const result = status?.evaluation?.result;
  return result !== 'Balanced' && result !== 'Undecided';
}

function maintenanceLines(facts: ClusterFacts, table: TableView): readonly string[] {
  const view = viewPlan(facts);
  if (view?.maintenance === undefined) return [];
  return [
    `Maintenance ${view.maintenance}: ${view.summary}. The policy waits until it is done.`,
    ...migrationLines(view, table),
    '',
  ];
}

function policyLines(
  policy: StoredPolicy,
  { io, style, wrap, commandFor }: PolicyCommandInput,
  listsPermissions: boolean,
): readonly string[] {
  const { plan, activity, movability, evaluation } = policy.status ?? {};
  if (!plan) return [];
  const view = viewPlan({ policy, maintenances: [] });
  // If few guests can move, the output opens with everything that the others need. An exhausted plan opens with
  // one cause instead.
  const isSummarized = evaluation?.result !== 'Exhausted' && summarizeMovability(movability)?.isFew === true;
  const hidesPermissions = !listsPermissions || isSummarized;
  const blocked = (plan.blocked ?? []).filter(
    ({ reason }) => !hidesPermissions || !isAboutPermission(reason),
  );
  return [
    ...wrap(headline(policy, plan, view, io.clock.now())),
    ...(view ? migrationLines(view, tableViewOf(io, style)) : []),
    ...(view?.outlook ? wrap(view.outlook) : []),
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
