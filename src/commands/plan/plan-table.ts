import { BLOCK_REASONS } from '../../api/block-reasons.ts';
import { describeFullNodes, describeIdleness } from '../../balancing/load/load-messages.ts';
import { byVmid } from '../../balancing/model/order.ts';
import type { Imbalance, NodeAssessment, Plan } from '../../balancing/model/plan.ts';
import { indexBy } from '../../lib/collections.ts';
import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import { summarizeMovability } from '../../presentation/movability-summary.ts';
import { LOADS, NODE } from '../terminal/guest-columns.ts';
import { movabilityLines, plannedLines, type TableView } from '../terminal/plan-lines.ts';
import { ROLE_FORMATS, type Style } from '../terminal/style.ts';
import {
  type ItemColumn,
  noteLines,
  paragraphs,
  printable,
  tableOf,
  wrapText,
  wrapWithPrefix,
} from '../terminal/table.ts';
import type { PlanPreview } from './plan-preview.ts';

const MAX_NAMED_GUESTS = 3;

/**
 * Formats a plan for the terminal, in 80 columns unless names are too long. The last sentence says whether
 * the cluster is balanced and what the migrations would change.
 */
export function formatPlan(preview: PlanPreview, view: TableView): string {
  const { cluster, plan, notes, movability } = preview;
  const movabilitySummary = summarizeMovability(movability, cluster.terms);
  const { style } = view;
  const summary = movabilityLines(movabilitySummary, view);
  return paragraphs([
    movabilitySummary?.isFew ? summary : [],
    nodeLines(plan.nodes, style),
    plannedLines(plan.migrations, view),
    stayingLines(preview, view),
    movabilitySummary?.isFew ? [] : summary,
    noteLines(notes),
    wrapText(verdict(plan, style)),
  ]);
}

export function nodeLines(nodes: readonly NodeAssessment[], style: Style): string[] {
  const columns: readonly (ItemColumn<NodeAssessment> | false)[] = [
    NODE,
    {
      title: 'ROLE',
      cell({ role }) {
        const format = ROLE_FORMATS[role];
        return format === undefined ? role : style(format, role);
      },
    },
    nodes.some(({ weight }) => weight !== undefined) && {
      title: 'WEIGHT',
      align: 'right',
      cell: ({ weight }) => String(weight ?? '-'),
    },
    ...LOADS,
    { title: 'GUESTS', align: 'right', cell: ({ guests }) => String(guests) },
  ];
  return tableOf(nodes, columns, style);
}

/** Groups the guests that stay by their reason, and names the first of each group, or all in a verbose view. */
export function stayingLines({ plan, guests }: PlanPreview, { isVerbose }: TableView): string[] {
  // The plan does not know about the guests that were examined after it was made.
  const blocked = guests.guests.flatMap(({ vmid, name, reason, detail }) =>
    name !== undefined && detail !== undefined && reason in BLOCK_REASONS
      ? [{ vmid, name, reason: detail }]
      : [],
  );
  const skipped = [...indexBy([...plan.skipped, ...blocked], ({ vmid }) => vmid).values()].sort(byVmid);
  if (skipped.length === 0) return [];
  const groups = [...Map.groupBy(skipped, ({ reason }) => reason)].sort(
    ([left, some], [right, others]) => others.length - some.length || (left < right ? -1 : 1),
  );
  const width = String(groups[0]?.[1].length).length;
  return [
    `${countOf(skipped.length, 'guest')} may not move:`,
    ...groups.flatMap(([reason, guests]) => {
      const named = guests.map(({ vmid, name }) => `${printable(name, 20)} (${vmid})`.trim());
      const text = `${abbreviateList(named, isVerbose ? named.length : MAX_NAMED_GUESTS)}: ${reason}`;
      return wrapWithPrefix(`  ${String(guests.length).padStart(width)}  `, printable(text));
    }),
  ];
}

export function verdict(plan: Plan, style: Style): string {
  const nothing = 'nothing would be migrated';
  if (plan.result.kind === 'Undecided') {
    return `${style('red', 'Cannot be evaluated')}: too few online nodes are known; ${nothing}.`;
  }
  const { value, tolerance, resources } = plan.imbalance;
  const outlook =
    plan.migrations.length === 0
      ? nothing
      : `${countOf(plan.migrations.length, 'migration')} ${outcome(plan.imbalance, plan.predicted)}${partialPlanClause(plan)}`;
  // Strategy Optimize reports a separate imbalance, called the spread, for each resource.
  const load = resources.length === 0 ? `imbalance ${percent(value)}` : `spread ${spreads(resources)}`;
  const found = present([
    value === undefined
      ? 'fewer than two nodes take part'
      : // The tolerance is formatted as in a policy: `5%`, not `5.0%`.
        `${load}, tolerance ${Number((tolerance * 100).toFixed(2))}%`,
    plan.idleBelow !== undefined && describeIdleness(plan.idleBelow),
    plan.fullNodes.length > 0 && describeFullNodes(plan.fullNodes),
  ]).join('; ');
  return `${styledResult(plan, style)}: ${found}; ${outlook}.`;
}

function styledResult(
  { result, violations = [], imbalance, fullNodes, idleBelow }: Plan,
  style: Style,
): string {
  if (result.kind === 'Balanced')
    return violations.length > 0 ? style('yellow', 'Not as required') : style('green', 'Balanced');
  const { value = 0, tolerance, resources } = imbalance;
  const isLoadFine =
    fullNodes.length === 0 && resources.length > 0 && (idleBelow !== undefined || value <= tolerance);
  return style('yellow', isLoadFine ? 'Not as required' : 'Not balanced');
}

function spreads(resources: Imbalance['resources']): string {
  return resources.map(({ name, spread }) => `${name} ${percent(spread)}`).join(', ');
}

function outcome(before: Imbalance, after: Imbalance): string {
  const verb = (after.value ?? 0) < (before.value ?? 0) ? 'would bring it to' : 'would make it';
  return `${verb} ${after.resources.length === 0 ? percent(after.value) : spreads(after.resources)}`;
}

/**
 * Returns a clause that announces more migrations if the plan balances the cluster only in part. The clause
 * explains why a plan may, for example, reduce the memory imbalance but increase the CPU imbalance.
 */
function partialPlanClause({ evensOut, postponed }: Plan): string {
  return evensOut === 'InPart' && postponed === undefined ? ', and more would follow in the next run' : '';
}

function percent(fraction: number | undefined): string {
  return formatPercent(fraction, '-');
}
