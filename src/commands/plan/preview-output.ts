import { countOf, present } from '../../lib/text/listing.ts';
import { movabilityText } from '../../presentation/movability-summary.ts';
import type { TableView } from '../terminal/plan-lines.ts';
import { plainStyle } from '../terminal/style.ts';
import { noteLines, paragraphs } from '../terminal/table.ts';
import {
  comparisonSections,
  describeExecution,
  summarizeComparison,
  textSection,
} from './comparison-text.ts';
import { drainsIn, type MaintenancePreview } from './maintenance-preview.ts';
import { maintenanceLines, maintenanceNotes } from './maintenance-text.ts';
import { formatMarkdown } from './markdown.ts';
import { executionOf } from './plan-outcome.ts';
import { isConclusive, type PlanPreview, warningsOf } from './plan-preview.ts';
import { migrationReport, planReport } from './plan-report.ts';
import { formatPlan, migrationLines, nodeLines, stayingLines, verdict } from './plan-table.ts';

const PLAIN_VIEW: TableView = { columns: 80, style: plainStyle, isVerbose: false };

/** Formats the plan and its drains for the terminal, or the comparison if there is one. */
export function previewTable(preview: PlanPreview, view: TableView): string {
  const { explained, maintenances, comparison } = preview;
  const aboutMaintenances = noteLines(maintenanceNotes(maintenances));
  if (comparison === undefined) {
    const plan = formatPlan(explained, view);
    if (maintenances.length === 0) return plan;
    return `${plan}\n${paragraphs([maintenanceLines(maintenances, view), aboutMaintenances])}`;
  }
  const sections = comparisonSections(comparison).filter(({ lines }) => lines.length > 0);
  return paragraphs([
    ...sections.map(({ title, lines }) => [view.style('bold', `${title}:`), ...lines]),
    maintenanceLines(maintenances, view),
    noteLines([...new Set([...explained.notes, ...explained.doubts])]),
    aboutMaintenances,
    noteLines([`${summarizeComparison(comparison, isConclusive(preview))}.`]),
  ]);
}

/** Formats a review comment: the comparison if there is one, and then the whole plan. */
export function previewMarkdown(preview: PlanPreview): string {
  const { explained, maintenances, comparison } = preview;
  const { made, policy, notes, time, movabilitySummary: summary } = explained;
  const warnings = warningsOf(preview);
  const count = [made, ...drainsIn(maintenances)].reduce((sum, each) => sum + each.migrations.length, 0);
  const leftOut = maintenances.filter(({ kind }) => kind === 'LeftOut').length;
  const headline = [
    comparison
      ? summarizeComparison(comparison, isConclusive(preview))
      : `Plan: ${countOf(count, 'migration')}`,
    ...(leftOut > 0 ? [`${countOf(leftOut, 'NodeMaintenance')} left out`] : []),
    ...(warnings.length > 0 ? [countOf(warnings.length, 'warning')] : []),
  ].join('; ');
  const block = (title: string, lines: readonly string[]) => ({ title, lines, syntax: 'text' }) as const;
  return formatMarkdown(headline, [
    textSection('Warnings', warnings),
    textSection('Maintenances', maintenanceNotes(maintenances)),
    ...(comparison
      ? comparisonSections(comparison)
      : [textSection('Whether the plan runs', [describeExecution(executionOf(policy))])]),
    block('Drains and reboots', maintenanceLines(maintenances, PLAIN_VIEW)),
    textSection(
      "The policy's plan",
      present([verdict(made, plainStyle), summary && movabilityText(summary)]),
    ),
    block('Its migrations', made.migrations.length > 0 ? migrationLines(made.migrations, PLAIN_VIEW) : []),
    block('Guests that stay', stayingLines(explained, PLAIN_VIEW)),
    block('Nodes', nodeLines(made.nodes, plainStyle)),
    textSection('Notes', [
      `The cluster was read at ${new Date(time).toISOString().slice(0, 16).replace('T', ' ')} UTC.`,
      ...notes.filter((note) => !warnings.includes(note)),
    ]),
  ]);
}

/** Returns the output of `cslb plan --output json|yaml`. */
export function previewReport({ explained, maintenances, comparison }: PlanPreview): object {
  return {
    ...planReport(explained.made),
    movability: explained.movability,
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
