import { describeFullNodes, describeIdleness } from '../../balancing/load/load-messages.ts';
import type { Imbalance, NodeAssessment, Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import { formatBytes } from '../../lib/bytes.ts';
import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import { GUEST, LOADS, NAME } from '../terminal/guest-columns.ts';
import { ROLE_FORMATS, type Style } from '../terminal/style.ts';
import {
  type ItemColumn,
  paragraphs,
  printable,
  tableOf,
  wrapText,
  wrapWithPrefix,
} from '../terminal/table.ts';

/**
 * Formats a plan for the terminal, in 80 columns unless names are too long. The last sentence says whether
 * the cluster is balanced and what the migrations would change.
 */
export function formatPlan(plan: Plan, notes: readonly string[], style: Style): string {
  return paragraphs([
    nodeLines(plan.nodes, style),
    plan.migrations.length > 0 ? migrationLines(plan.migrations, style) : [],
    plan.skipped.length > 0 ? skippedLines(plan) : [],
    notes,
    wrapText(verdict(plan, style)),
  ]);
}

export function nodeLines(nodes: readonly NodeAssessment[], style: Style): string[] {
  const columns: readonly ItemColumn<NodeAssessment>[] = [
    { title: 'NODE', cell: ({ name }) => printable(name, 63) },
    {
      title: 'ROLE',
      cell({ role }) {
        const format = ROLE_FORMATS[role];
        return format === undefined ? role : style(format, role);
      },
    },
    { title: 'WEIGHT', align: 'right', cell: ({ weight }) => String(weight ?? '-') },
    ...LOADS,
    { title: 'GUESTS', align: 'right', cell: ({ guests }) => String(guests) },
  ];
  return tableOf(nodes, columns, style);
}

/** Formats each migration, with its reason on the next line. */
export function migrationLines(migrations: readonly PlannedMigration[], style: Style): string[] {
  const columns: readonly ItemColumn<PlannedMigration>[] = [
    { title: '#', align: 'right', cell: (_, index) => String(index + 1) },
    GUEST,
    NAME,
    { title: 'FROM', cell: ({ source }) => source },
    { title: 'TO', cell: ({ target }) => target },
    {
      title: 'MEMORY',
      align: 'right',
      cell: (guest) =>
        formatBytes([guest, ...guest.companions].reduce((sum, each) => sum + each.memoryBytes, 0)),
    },
  ];
  const indent = ' '.repeat(String(migrations.length).length + 2);
  return tableOf(migrations, columns, style, (migration) =>
    wrapWithPrefix(indent, explanation(migration)).map((line) => style('dim', line)),
  );
}

function explanation({ companions, reason }: PlannedMigration): string {
  if (companions.length === 0) return reason;
  const named = companions.map((guest) => `${GUEST.cell(guest)} ${NAME.cell(guest)}`);
  return `${reason}; HA moves ${abbreviateList(named)} along`;
}

export function skippedLines({ skipped }: Plan): string[] {
  const rows = [...Map.groupBy(skipped, ({ reason }) => reason)]
    .map(([reason, guests]) => ({ reason, count: String(guests.length) }))
    .sort((left, right) => Number(right.count) - Number(left.count) || (left.reason < right.reason ? -1 : 1));
  const width = Math.max(...rows.map(({ count }) => count.length));
  return [
    `${countOf(skipped.length, 'guest')} may not move (which ones: --output json):`,
    ...rows.flatMap(({ reason, count }) => wrapWithPrefix(`  ${count.padStart(width)}  `, printable(reason))),
  ];
}

export function verdict(plan: Plan, style: Style): string {
  const nothing = 'nothing would be migrated';
  if (plan.undecided !== undefined) {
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
  if (plan.balanced && plan.violations?.length)
    return `${style('yellow', 'Not as required')}: ${found}; ${outlook}.`;
  if (plan.balanced) return `${style('green', 'Balanced')}: ${found}; ${outlook}.`;
  const isLoadFine =
    plan.fullNodes.length === 0 &&
    resources.length > 0 &&
    (plan.idleBelow !== undefined || (value ?? 0) <= tolerance);
  return `${style('yellow', isLoadFine ? 'Not as required' : 'Not balanced')}: ${found}; ${outlook}.`;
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
