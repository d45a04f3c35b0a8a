import { stringify } from 'yaml';
import { isPartialPlan, wholeJob } from '../../balancing/model/forecast.ts';
import type { Plan, PlannedMigration } from '../../balancing/model/plan.ts';
import type { CommandIo } from '../command.ts';
import { noteLines } from '../terminal/table.ts';

/** Prints a machine-readable report to stdout, and the notes to stderr. */
export function writeReport(
  report: object,
  output: 'json' | 'yaml',
  notes: readonly string[],
  { stdout, stderr }: CommandIo,
): void {
  for (const line of noteLines(notes)) stderr.write(`${line}\n`);
  stdout.write(output === 'json' ? `${JSON.stringify(report, undefined, 2)}\n` : stringify(report));
}

/**
 * Returns the policy's part of `cslb plan --output json|yaml`. Loads and imbalances are fractions (0.2 for 20 %).
 * Unknown values are null, and `balanced` is null if the cluster cannot be evaluated.
 */
export function planReport(plan: Plan): object {
  const job = wholeJob(plan);
  return {
    strategy: plan.strategy,
    balanced: plan.result.kind === 'Undecided' ? null : plan.result.kind === 'Balanced',
    imbalance: imbalanceReport(plan.imbalance),
    nodes: plan.nodes.map(({ name, weight, cpuUsedShare, memoryUsedShare, guests, role }) => ({
      name,
      weight: weight ?? null,
      cpu: cpuUsedShare ?? null,
      memory: memoryUsedShare ?? null,
      guests,
      role,
    })),
    migrations: plan.migrations.map(migrationReport),
    predicted: imbalanceReport(plan.predicted),
    laterMigrations: (plan.forecast?.migrations ?? []).map(migrationReport),
    laterPredicted: imbalanceReport(job.predicted),
    leavesWork: isPartialPlan(plan),
    skipped: job.skipped.map(({ vmid, reason }) => ({ vmid, reason })),
    problems: [...plan.problems, ...(plan.violations ?? [])].map(({ subject, reason }) => ({
      subject,
      reason,
    })),
    fullNodes: plan.fullNodes,
    unmet: plan.unmet,
  };
}

export function migrationReport(migration: PlannedMigration): object {
  const { vmid, type, name, source, target, memoryBytes, companions, reason } = migration;
  return {
    vmid,
    type,
    name,
    source,
    target,
    memoryBytes,
    ...(companions.length > 0 && { companions }),
    reason,
  };
}

function imbalanceReport({ value, tolerance, mean, deviation, resources }: Plan['imbalance']): object {
  return {
    value: value ?? null,
    tolerance,
    mean: mean ?? null,
    deviation: deviation ?? null,
    resources: resources.map(({ name, spread }) => ({ name, spread })),
  };
}
