import { countOf, present } from '../../lib/text/listing.ts';
import { GUEST, MIGRATION } from '../terminal/guest-columns.ts';
import { printable, wrapWithPrefix } from '../terminal/table.ts';
import type { Comparison, Difference, Versions } from './compare-outcomes.ts';
import type { MaintenancePreview } from './maintenance-preview.ts';
import type { ReportSection } from './markdown.ts';
import type { BrokenRule, Execution, GuestMobility, OwnedMigration } from './plan-outcome.ts';
import type { PlanPreview } from './plan-preview.ts';

const EXECUTIONS: Readonly<Record<Execution['state'], string>> = {
  NoPolicy: 'There is no policy',
  Suspended: 'The policy is suspended, and migrates nothing',
  DryRun: 'The policy is a dry run, and migrates nothing',
  Approve: 'The policy migrates guests after approval',
  Automatic: 'The policy migrates guests without approval',
};

export function describeExecution({ state, windows }: Execution): string {
  const times = windows.map(
    ({ schedule, duration, timeZone = 'UTC' }) => `'${schedule}' ${timeZone} for ${duration}`,
  );
  if (state !== 'Approve' && state !== 'Automatic') return `${EXECUTIONS[state]}.`;
  return `${EXECUTIONS[state]}, ${times.length === 0 ? 'at any time' : `at ${times.join(' and ')}`}.`;
}

/** Sums up a comparison in one sentence, which contains no text from users. */
export function summarizeComparison(comparison: Comparison, preview: PlanPreview): string {
  const { execution, maxMigrations, drains, migrations, guests, brokenRules, failover } = comparison;
  const counted = ({ length }: readonly unknown[], noun: string, what: string) =>
    length > 0 && `${countOf(length, noun)} ${what}`;
  const { before, after } = execution;
  const transition = before.state === 'NoPolicy' ? 'new policy,' : `${before.state} becomes`;
  const phrases = present([
    execution.changed && (before.state === after.state ? 'other windows' : `${transition} ${after.state}`),
    maxMigrations && `maxMigrations ${maxMigrations.before} becomes ${maxMigrations.after}`,
    counted(drains.added, 'drain', 'added'),
    counted(drains.removed, 'drain', 'removed'),
    counted(migrations.added, 'migration', 'added'),
    counted(migrations.removed, 'migration', 'removed'),
    counted(guests.movable, 'guest', 'made movable'),
    counted(guests.staying, 'guest', 'made to stay'),
    counted(brokenRules.added, 'rule', 'broken'),
    counted(brokenRules.removed, 'rule', 'no longer broken'),
    failover.changed && `failover ${failover.before.answer} becomes ${failover.after.answer}`,
  ]);
  const rest = comparison.leavesWork ? '; later migrations were not compared' : '';
  if (phrases.length > 0)
    return `${isConclusive(preview) ? 'Changes' : 'Changes, as far as known'}: ${phrases.join('; ')}${rest}`;
  if (!isConclusive(preview)) return 'The effect of this change is not known';
  return `No difference in the plan for the cluster as it was read${rest}`;
}

/** Whether the lack of a difference in the comparison means that the change does nothing. */
function isConclusive({ plan, doubts, maintenances }: PlanPreview): boolean {
  const mayActUnseen = (each: MaintenancePreview) =>
    each.kind === 'Reboot' || (each.kind === 'LeftOut' && each.reason === 'Invalid');
  return doubts.length === 0 && plan.result.kind !== 'Undecided' && !maintenances.some(mayActUnseen);
}

/** Lists a comparison in 80 columns, with + for what the change brings and - for what it removes. */
export function comparisonSections(comparison: Comparison): readonly ReportSection[] {
  const { execution, drains, migrations, guests, brokenRules, failover } = comparison;
  const section = (title: string, ...lines: readonly (readonly string[])[]) =>
    ({ title, lines: lines.flat(), syntax: 'diff' }) as const;
  const { unchanged } = migrations;
  return [
    section(
      'Whether the plan runs',
      versions(execution, describeExecution),
      changes(drains, ({ maintenance, node }) => `NodeMaintenance '${maintenance}' drains ${node}`),
    ),
    section(
      'Migrations that appear or disappear',
      changes(migrations, describeMigration),
      marked(' ', present([unchanged > 0 && `${countOf(unchanged, 'migration')} unchanged`])),
    ),
    section('Guests that become movable', marked('+', guests.movable.map(describeGuest))),
    section('Guests that now stay', marked('-', guests.staying.map(describeGuest))),
    section(
      'Broken rules',
      marked('-', brokenRules.removed.map(describeRepaired)),
      marked('+', brokenRules.added.map(describeBroken)),
    ),
    section(
      'Failover, with guests where they are now',
      versions(failover, ({ answer, message }) => `${answer}. ${message}`),
    ),
  ];
}

function changes<T>({ removed, added }: Difference<T>, describe: (item: T) => string): readonly string[] {
  return [...marked('-', removed.map(describe)), ...marked('+', added.map(describe))];
}

function versions<T>(
  { changed, before, after }: Versions<T>,
  describe: (item: T) => string,
): readonly string[] {
  const differs = changed && describe(before) !== describe(after);
  return differs ? changes({ removed: [before], added: [after] }, describe) : marked(' ', [describe(after)]);
}

function marked(sign: '+' | '-' | ' ', texts: readonly string[]): readonly string[] {
  return texts.flatMap((text) => wrapWithPrefix(`${sign} `, printable(text)));
}

function describeMigration(migration: OwnedMigration): string {
  const owner = migration.maintenance === null ? '' : `, for NodeMaintenance '${migration.maintenance}'`;
  return `${GUEST.cell(migration)} ${printable(migration.name, 40)}: ${MIGRATION.cell(migration)}${owner}`;
}

function describeRepaired({ subject }: BrokenRule): string {
  return `${subject} is no longer broken, or no longer required`;
}

function describeBroken({ subject, reason, isRepairedByPlan }: BrokenRule): string {
  return `${subject} ${reason}; the plan ${isRepairedByPlan ? 'repairs' : 'does not repair'} that`;
}

function describeGuest({ vmid, name, mobility, reason }: GuestMobility): string {
  const detail = mobility === 'Unknown' ? 'unless its configuration, which was not read, forbids it' : reason;
  return `${vmid} ${printable(name, 40)}${detail === null ? '' : `: ${detail}`}`;
}
