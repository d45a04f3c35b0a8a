import { memoryOutlookOf } from '../../balancing/model/memory-outlook.ts';
import { unique } from '../../lib/collections.ts';
import { countOf, present } from '../../lib/text/listing.ts';
import { readTimeOf } from '../connection/loaded-cluster.ts';
import { plannedLines, type TableView } from '../terminal/plan-lines.ts';
import { plainStyle } from '../terminal/style.ts';
import { noteLines, paragraphs } from '../terminal/table.ts';
import type { Comparison } from './compare-outcomes.ts';
import { comparisonSections, describeExecution, summarizeComparison } from './comparison-text.ts';
import type { MaintenancePreview } from './maintenance-preview.ts';
import { maintenanceLines, maintenanceNotes } from './maintenance-text.ts';
import { formatMarkdown } from './markdown.ts';
import { executionOf } from './plan-outcome.ts';
import { countMigrations, type PlanPreview, warningsOf } from './plan-preview.ts';
import { migrationReport, planReport } from './plan-report.ts';
import { formatPlan, nodeLines, verdict } from './plan-table.ts';
import { boundLines, remedyLines, waitingLines } from './staying-lines.ts';

const PLAIN_VIEW: TableView = { columns: 80, style: plainStyle, isVerbose: false };

/** Formats the plan and its drains for the terminal, or the comparison if there is one. */
export function previewTable(
  preview: PlanPreview,
  comparison: Comparison | undefined,
  view: TableView,
): string {
  const { notes, doubts, maintenances } = preview;
  const aboutMaintenances = noteLines(maintenanceNotes(maintenances));
  if (comparison === undefined) {
    const plan = formatPlan(preview, view);
    if (maintenances.length === 0) return plan;
    return `${plan}\n${paragraphs([maintenanceLines(maintenances, view), aboutMaintenances])}`;
  }
  const sections = comparisonSections(comparison).filter(({ lines }) => lines.length > 0);
  return paragraphs([
    ...sections.map(({ title, lines }) => [view.style('bold', `${title}:`), ...lines]),
    maintenanceLines(maintenances, view),
    noteLines(unique(present([...notes, preview.impasse, ...doubts]))),
    aboutMaintenances,
    noteLines([`${summarizeComparison(comparison, preview)}.`]),
  ]);
}

/** Formats a review comment: the comparison if there is one, and then the whole plan. */
export function previewMarkdown(preview: PlanPreview, comparison: Comparison | undefined): string {
  const { cluster, job: plan, maintenances, notes } = preview;
  const warnings = warningsOf(preview);
  const leftOut = maintenances.filter(({ kind }) => kind === 'LeftOut').length;
  const headline = present([
    comparison
      ? summarizeComparison(comparison, preview)
      : `Plan: ${countOf(countMigrations(preview), 'migration')}`,
    leftOut > 0 && `${countOf(leftOut, 'NodeMaintenance')} left out`,
    warnings.length > 0 && countOf(warnings.length, 'warning'),
  ]).join('; ');
  const text = (title: string, sentences: readonly string[]) => ({ title, lines: noteLines(sentences) });
  return formatMarkdown(headline, [
    text('Warnings', warnings),
    text('Maintenances', maintenanceNotes(maintenances)),
    ...(comparison
      ? comparisonSections(comparison)
      : [text('Whether the plan runs', [describeExecution(executionOf(cluster.policy))])]),
    { title: 'Drains and reboots', lines: maintenanceLines(maintenances, PLAIN_VIEW) },
    text(
      "The policy's plan",
      present([verdict(plan, plainStyle, preview), preview.impasse, memoryOutlookOf(plan)]),
    ),
    { title: 'Its migrations', lines: plannedLines(plan.migrations, PLAIN_VIEW) },
    {
      title: 'What can move',
      lines: [...boundLines(preview, PLAIN_VIEW), ...(preview.impasse ? [] : remedyLines(preview))],
    },
    { title: 'Guests that stay', lines: waitingLines(preview, PLAIN_VIEW) },
    { title: 'Nodes', lines: nodeLines(plan.nodes, plainStyle) },
    text('Notes', [
      `The cluster was read at ${readTimeOf(cluster)}.`,
      ...notes.filter((note) => !warnings.includes(note)),
    ]),
  ]);
}

/** Returns the output of `cslb plan --output json|yaml`. */
export function previewReport(
  { plan, movability, maintenances }: PlanPreview,
  comparison: Comparison | undefined,
): object {
  return {
    ...planReport(plan),
    movability,
    ...(maintenances.length > 0 && { maintenances: maintenances.map(maintenanceReport) }),
    ...(comparison && { comparison }),
  };
}

function maintenanceReport(preview: MaintenancePreview): object {
  const { name } = preview;
  if (preview.kind === 'LeftOut') return { name, leftOut: preview.reason, message: preview.message };
  if (preview.kind === 'Reboot')
    return { name, preview: preview.summary, missingPrivileges: preview.missingPrivileges };
  const { node, migrations, staying, summary } = preview;
  return { name, node, migrations: migrations.map(migrationReport), staying, preview: summary };
}
