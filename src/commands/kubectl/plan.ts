import type { BlockedEntry, PlanStatus } from '../../api/generated/balance-policy.ts';
import { isAboutPermission } from '../../balancing/model/block.ts';
import { partition } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import { type ClusterFacts, type FactsWithPolicy, factsOfPolicy } from '../../presentation/cluster-facts.ts';
import { asksForApproval } from '../../presentation/cluster-headline.ts';
import type { PlanView } from '../../presentation/cluster-view.ts';
import { summarizeMovability } from '../../presentation/movability-summary.ts';
import { planHeading } from '../../presentation/plan-heading.ts';
import { readyRemarks } from '../../presentation/readiness.ts';
import { describePlanExpiry, describePlanState, relativeTime } from '../../presentation/relative-time.ts';
import { viewPlan, viewPolicyPlan } from '../../presentation/view-migrations.ts';
import type { StoredPolicy } from '../../resources/kinds.ts';
import { readerAt } from '../terminal/fit-terminal.ts';
import { planLines, type TableView, tableViewOf } from '../terminal/plan-lines.ts';
import { wrapText } from '../terminal/table.ts';
import { describeBlocks, labelOf } from './shared/blocked-guests.ts';
import { outputPerPolicy, type PolicyCommandInput, policyCommand } from './shared/policy-command.ts';
import { readVisibleObjects } from './shared/selection.ts';
import { verdictLines } from './shared/verdict-lines.ts';

const MAX_MIGRATIONS = 12;

export const currentPlan = policyCommand({
  name: 'plan',
  about: ['Shows the current plan or whether the cluster is balanced, and why guests do not migrate.'],
  examples: ['plan', 'plan lab --output json'],
  async execute(request) {
    const objects = await readVisibleObjects(request);
    // The lines may cost a request, and the JSON output does not show them.
    const shownPolicies = request.format === 'json' ? [] : objects.policies;
    const lines = new Map(
      await Promise.all(
        shownPolicies.map(
          async (policy) => [policy, await clusterLines(factsOfPolicy(policy, objects), request)] as const,
        ),
      ),
    );
    return outputPerPolicy(objects.policies, request.style, (policy) => ({
      lines: lines.get(policy) ?? [],
      report: { plan: factsOfPolicy(policy, objects).policy.status?.plan ?? null },
    }));
  },
});

async function clusterLines(facts: FactsWithPolicy, request: PolicyCommandInput): Promise<readonly string[]> {
  const { policy } = facts;
  const plan = policy.status?.plan;
  const view = viewPolicyPlan(facts);
  const sections =
    plan && plan.migrationCount > 0 && view
      ? await planSections({ policy, plan, view }, facts, request)
      : await verdictSections(policy, facts, request);
  return sections
    .filter((lines) => lines.length > 0)
    .flatMap((lines, index) => (index === 0 ? lines : ['', ...lines]));
}

type Sections = readonly (readonly string[])[];

/** Shows a plan that has migrations. Only warnings and a maintenance's migrations precede its heading. */
async function planSections(
  shown: { readonly policy: StoredPolicy; readonly plan: PlanStatus; readonly view: PlanView },
  facts: ClusterFacts,
  request: PolicyCommandInput,
): Promise<Sections> {
  const { policy, plan, view } = shown;
  const { io, style, wrap, commandFor } = request;
  const now = io.clock.now();
  const table = tableViewOf(io, style);
  const { warnings, activity, isStale, problems } = verdictLines(facts, request, { messageOf: readyRemarks });
  const heading = planHeading({ ...shown, name: facts.name, problems }, now);
  const movability = isStale
    ? undefined
    : summarizeMovability(policy.status?.movability, true, policy.status?.plan?.blocked);
  const staying = await describeStaying(
    policy,
    listedBlocks(policy, table),
    listsPermissions(policy, table) && movability?.settings,
    request,
  );
  return [
    warnings,
    maintenanceLines(facts, table),
    present([describePlanState(heading, now), heading.effect]).flatMap((line) => wrap(line)),
    migrationLines(view, table),
    [
      ...present([view.outlook, describePlanExpiry(heading, readerAt(io))]).flatMap((line) => wrap(line)),
      ...activity,
    ],
    asksForApproval(policy, problems)
      ? [`Approve it with: ${commandFor('approve', policy)} --plan ${plan.id}`]
      : [],
    [...stayingLines(staying, table), ...(movability ? wrap(movability.count) : [])],
  ];
}

/** Shows whether the cluster is balanced, and why the policy plans no migration. */
async function verdictSections(
  policy: StoredPolicy,
  facts: ClusterFacts,
  request: PolicyCommandInput,
): Promise<Sections> {
  const { io, style, wrap } = request;
  const { evaluation, plan } = policy.status ?? {};
  const table = tableViewOf(io, style);
  const { verdict, movability, activity } = verdictLines(facts, request);
  const view = viewPlan(facts);
  const running =
    view && view.maintenance === undefined ? migrationLines(view, table) : maintenanceLines(facts, table);
  const details = [...movability, ...activity];
  // If few guests can move, the details name everything that the others need. An exhausted plan names one cause instead.
  const isSummarized =
    evaluation?.result !== 'Exhausted' && summarizeMovability(policy.status?.movability)?.isFew;
  const blocked = listedBlocks(policy, table).filter(
    ({ reason }) => !isSummarized || !isAboutPermission(reason),
  );
  const made = plan && relativeTime(plan.time, io.clock.now(), 'is made', 'was made');
  return [
    ...(view ? [verdict, running, details] : [[...verdict, ...details]]),
    plan ? wrap(`Plan ${plan.id} ${made} and migrates nothing.`) : [],
    plan ? stayingLines(await describeBlocks(blocked, policy, request), table) : [],
  ];
}

/** Whether to suggest restarts and copies, which a cluster that needs no migration is spared. */
function listsPermissions({ status }: StoredPolicy, { isVerbose }: TableView): boolean {
  const result = status?.evaluation?.result;
  return isVerbose || (result !== 'Balanced' && result !== 'Undecided');
}

function listedBlocks(policy: StoredPolicy, table: TableView): readonly BlockedEntry[] {
  const blocked = policy.status?.plan?.blocked ?? [];
  return blocked.filter(({ reason }) => listsPermissions(policy, table) || !isAboutPermission(reason));
}

function maintenanceLines(facts: ClusterFacts, table: TableView): readonly string[] {
  const view = viewPlan(facts);
  if (view?.maintenance === undefined) return [];
  return [
    `The policy waits while maintenance ${view.maintenance} is at work. Plan of that maintenance: ${view.summary}.`,
    ...migrationLines(view, table),
  ];
}

function migrationLines({ migrations, count }: PlanView, table: TableView): readonly string[] {
  const shown = table.isVerbose ? migrations : migrations.slice(0, MAX_MIGRATIONS);
  const hidden = count - shown.length;
  const advice = shown.length < migrations.length ? ' (see --verbose)' : '';
  return [...planLines(shown, table), ...(hidden > 0 ? [`and ${hidden} more${advice}`] : [])];
}

/** @param settings The settings that would free guests. They share one entry, because a guest may need several. */
async function describeStaying(
  policy: StoredPolicy,
  blocked: readonly BlockedEntry[],
  settings: string | false | undefined,
  request: PolicyCommandInput,
): Promise<readonly string[]> {
  if (!settings) return await describeBlocks(blocked, policy, request);
  const [lackingPermission, others] = partition(blocked, ({ reason }) => isAboutPermission(reason));
  const labels = lackingPermission.map(labelOf);
  return [
    ...(await describeBlocks(others, policy, request)),
    labels.length === 0 ? settings : `${labels.join(', ')}: ${settings}`,
  ];
}

function stayingLines(entries: readonly string[], { columns, style }: TableView): readonly string[] {
  const lines = entries.flatMap((entry) => {
    const [first = '', ...rest] = wrapText(entry, columns - 1, '    ');
    return [first.slice(2), ...rest];
  });
  return lines.length === 0 ? [] : [style('bold', 'Guests that cannot migrate at present'), ...lines];
}
