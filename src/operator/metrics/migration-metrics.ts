import { Counter, Histogram, type Registry } from 'prom-client';
import { type NamespacedName, objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import { OUTCOMES } from '../../migrations/record/migration-record.ts';
import type { StoredPolicy } from '../../resources/kinds.ts';
import type { MigrationObserver } from '../controllers/shared/migration-observer.ts';

/** Duration buckets, in seconds. A small VM migrates in seconds; a large one with local disks takes hours. */
const DURATION_BUCKETS_SECONDS = [5, 10, 20, 30, 60, 120, 300, 600, 1_200, 1_800, 3_600, 7_200, 14_400];
/** Downtime buckets. A VM pauses for a fraction of a second; a container's restart can take minutes. */
const DOWNTIME_BUCKETS_SECONDS = [0.1, 0.3, 1, 3, 10, 30, 120];
const GUEST_TYPES = ['qemu', 'lxc'] as const;

type PolicyLabels = Readonly<Record<'namespace' | 'policy', string>>;

/** Registers metrics for the migrations that ended since the process started. */
export function registerMigrationMetrics(
  registry: Registry,
  detailed: Registry,
  policies: () => readonly StoredPolicy[],
): MigrationObserver {
  const counters = [
    registerSeries(registry, policies, 'WhenNeeded'),
    registerSeries(detailed, policies, 'FromStart'),
  ];
  return {
    migrationEnded(migration) {
      for (const count of counters) count(migration);
    },
  };
}

/**
 * A policy's series are initialized to 0 as soon as the policy may migrate guests, so that PromQL's
 * `increase()` sees the first failure. If `start` is `FromStart`, the series are initialized as soon as the
 * policy exists. The series are removed when the policy is deleted.
 */
function registerSeries(
  registry: Registry,
  policies: () => readonly StoredPolicy[],
  start: 'WhenNeeded' | 'FromStart',
): MigrationObserver['migrationEnded'] {
  const counted = new Map<string, PolicyLabels>();
  const timed = new Set<string>();

  /**
   * Initializes the policy's missing series to 0. To limit cardinality, the histograms are initialized only
   * once a migration awaits approval or is in flight. PromQL misses a first migration if no scrape falls into that time.
   */
  function initializeSeries({ namespace, name }: NamespacedName, withHistograms: boolean): PolicyLabels {
    const key = objectKey({ metadata: { namespace, name } });
    const labels = { namespace, policy: name };
    if (!counted.has(key)) {
      counted.set(key, labels);
      for (const outcome of OUTCOMES) migrations.inc({ ...labels, outcome }, 0);
      bytes.inc(labels, 0);
    }
    if (withHistograms && !timed.has(key)) {
      timed.add(key);
      duration.zero(labels);
      for (const type of GUEST_TYPES) downtimes.zero({ ...labels, type });
    }
    return labels;
  }

  /** Removes the series of deleted policies and initializes those of new ones. Runs before each scrape. */
  function synchronize(): void {
    const present = policies();
    const keys = new Set(present.map(objectKey));
    for (const [key, labels] of counted) {
      if (keys.has(key)) continue;
      counted.delete(key);
      timed.delete(key);
      for (const outcome of OUTCOMES) migrations.remove({ ...labels, outcome });
      bytes.remove(labels);
      duration.remove(labels);
      for (const type of GUEST_TYPES) downtimes.remove({ ...labels, type });
    }
    for (const { metadata, spec, status } of present) {
      const isMigrating = start === 'FromStart' || (status?.migrations ?? []).length > 0;
      const isPending = status?.activity === 'AwaitingApproval';
      if (isMigrating || spec.mode !== 'DryRun') initializeSeries(metadata, isMigrating || isPending);
    }
  }

  const common = { labelNames: ['namespace', 'policy'], registers: [registry], collect: synchronize };
  const migrations = new Counter({
    ...common,
    name: 'pve_cslb_migrations_total',
    help: 'How many migrations of the policy have ended, by outcome. Absent while the policy only makes plans.',
    labelNames: ['namespace', 'policy', 'outcome'],
  });
  const bytes = new Counter({
    ...common,
    name: 'pve_cslb_migrated_bytes_total',
    help: 'How much memory the migrated guests of the policy had, rounded, in bytes.',
  });
  const duration = new Histogram({
    ...common,
    name: 'pve_cslb_migration_duration_seconds',
    help: 'How long the migration tasks of the policy took, in seconds of Proxmox time, including failed ones. Absent until a migration is pending.',
    buckets: DURATION_BUCKETS_SECONDS,
  });
  const downtimes = new Histogram({
    ...common,
    name: 'pve_cslb_migration_downtime_seconds',
    help: 'How long the migrations of the policy paused a VM or stopped a container, in seconds, by the task log. Absent until a migration is pending.',
    labelNames: ['namespace', 'policy', 'type'],
    buckets: DOWNTIME_BUCKETS_SECONDS,
  });

  return ({ namespace, policy, outcome, memoryBytes, milliseconds, downtime }) => {
    const labels = initializeSeries({ namespace, name: policy }, (milliseconds ?? downtime) !== undefined);
    migrations.inc({ ...labels, outcome });
    if (outcome === 'Succeeded') bytes.inc(labels, memoryBytes ?? 0);
    if (milliseconds !== undefined) duration.observe(labels, Math.max(0, milliseconds) / 1_000);
    if (downtime) downtimes.observe({ ...labels, type: downtime.type }, downtime.milliseconds / 1_000);
  };
}
