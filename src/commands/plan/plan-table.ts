import { describeIdleness, describeShortage, RESOURCE_NAMES } from '../../balancing/load/load-messages.ts';
import { announcedImbalance } from '../../balancing/model/forecast.ts';
import { memoryOutlookOf } from '../../balancing/model/memory-outlook.ts';
import type { Imbalance, NodeAssessment, Plan } from '../../balancing/model/plan.ts';
import { unique } from '../../lib/collections.ts';
import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList, countOf, present } from '../../lib/text/listing.ts';
import { summarizeMovability } from '../../presentation/movability-summary.ts';
import { LOADS, NODE } from '../terminal/guest-columns.ts';
import { plannedLines, type TableView } from '../terminal/plan-lines.ts';
import { ROLE_FORMATS, type Style } from '../terminal/style.ts';
import { type ItemColumn, noteLines, paragraphs, tableOf, wrapText } from '../terminal/table.ts';
import { isBlockedByBoundGuests, type PlanPreview } from './plan-preview.ts';
import { adviceLines, boundLines, remedyLines, waitingLines } from './staying-lines.ts';

/**
 * Formats a plan for the terminal, in 80 columns unless names are too long. It ends with a sentence that says whether
 * the cluster is balanced and what the migrations would change. If the plan is empty because guests are bound to
 * their nodes, those guests come first, and the setting that frees them comes last.
 */
export function formatPlan(preview: PlanPreview, view: TableView): string {
  const { job: plan, notes } = preview;
  const bound = [...boundLines(preview, view), ...(showsRemedies(preview, view) ? remedyLines(preview) : [])];
  const boundPlace = placeOfBoundGuests(preview);
  const advicePlace = placeOfAdvice(preview);
  return paragraphs([
    boundPlace === 'First' ? bound : [],
    nodeLines(plan.nodes, view.style),
    plannedLines(plan.migrations, view),
    noteLines([memoryOutlookOf(plan)]),
    boundPlace === 'AfterMigrations' ? bound : [],
    waitingLines(preview, view),
    noteLines(notes),
    advicePlace === 'BeforeVerdict' ? adviceLines(preview) : [],
    wrapText(verdict(plan, view.style, preview)),
    advicePlace === 'Last' ? adviceLines(preview) : [],
  ]);
}

/** The guests that are bound to their nodes come first if they are why the plan can do little or nothing. */
function placeOfBoundGuests(preview: PlanPreview): 'First' | 'AfterMigrations' {
  const canFewMove = summarizeMovability(preview.movability)?.isFew === true;
  return isBlockedByBoundGuests(preview) || canFewMove ? 'First' : 'AfterMigrations';
}

/** Whether the list of bound guests also names the settings that free them. By default, it leaves that to any advice. */
function showsRemedies(preview: PlanPreview, { isVerbose }: TableView): boolean {
  if (isBlockedByBoundGuests(preview)) return false;
  if (isVerbose) return true;
  return preview.job.result.kind !== 'Balanced' && !preview.impasse;
}

/** Advice to let guests move comes last, as the user's next step. Any other advice explains the verdict. */
function placeOfAdvice(preview: PlanPreview): 'BeforeVerdict' | 'Last' | 'Nowhere' {
  if (preview.impasse) return preview.job.impasse?.permissions === undefined ? 'BeforeVerdict' : 'Last';
  return isBlockedByBoundGuests(preview) ? 'Last' : 'Nowhere';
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
      title: 'SCORE',
      align: 'right',
      cell: ({ weight }) => String(weight ?? '-'),
    },
    ...LOADS,
    { title: 'GUESTS', align: 'right', cell: ({ guests }) => String(guests) },
  ];
  return tableOf(nodes, columns, style);
}

export function verdict(
  plan: Plan,
  style: Style,
  { hasKeptRelief }: Pick<PlanPreview, 'hasKeptRelief'> = {},
): string {
  const nothing = 'nothing would be migrated';
  if (plan.result.kind === 'Undecided') {
    return `${style('red', 'Cannot be evaluated')}: too few online nodes are known; ${nothing}.`;
  }
  const { value, tolerance } = plan.imbalance;
  const emptyPlan = plan.result.kind === 'Exhausted' ? 'no helpful migration was found' : nothing;
  const withoutMigrations = hasKeptRelief ? 'at most the kept relief would run' : emptyPlan;
  const outlook =
    plan.migrations.length === 0
      ? withoutMigrations
      : `${countOf(plan.migrations.length, 'migration')} ${outcome(plan)}${partialPlanClause(plan)}`;
  const found = present([
    value === undefined
      ? 'fewer than two nodes take part'
      : // The tolerance is formatted as in a policy: `5%`, not `5.0%`.
        `imbalance ${describeImbalance(plan.imbalance)}, tolerance ${Number((tolerance * 100).toFixed(2))}%`,
    plan.idleBelow !== undefined && describeIdleness(plan.idleBelow),
    describeShortage(plan),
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

/** The strategy Optimize has a separate imbalance for each resource. */
function describeImbalance({ value, resources }: Pick<Imbalance, 'value' | 'resources'>): string {
  if (resources.length === 0) return percent(value);
  return resources.map(({ name, spread }) => `${percent(spread)} in ${RESOURCE_NAMES[name]}`).join(' and ');
}

function outcome(plan: Plan): string {
  const { imbalance: before, predicted: after, migrations } = plan;
  if (after.value !== announcedImbalance(plan))
    return `would take load off ${abbreviateList(unique(migrations.map(({ source }) => source)))}`;
  // After a clause about the nodes' load, a pronoun would refer to that load.
  const subject = (describeShortage(plan) ?? plan.idleBelow) === undefined ? 'it' : 'the imbalance';
  const verb =
    (after.value ?? 0) < (before.value ?? 0) ? `would bring ${subject} to` : `would make ${subject}`;
  return `${verb} ${describeImbalance(after)}`;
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
