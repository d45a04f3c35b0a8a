import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import { fieldsOf } from '../../../src/lib/fields.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import { runBackupsOn } from '../simulator/backup-scheduler.ts';
import { MINUTE_MS } from './balanced-cluster.ts';
import { sitesWithPast } from './site-with-past.ts';

/** A Sunday at 01:00. */
const JOB_TIME = Date.UTC(2026, 0, 4, 1);
export const NIGHTLY = { id: 'nightly', schedule: '01:00' };
/** How messages name the first run of that job. */
export const NAMED = "backup job 'nightly', scheduled for 2026-01-04T01:00:00Z, is pending";

export function localDisk(gibibytes: number): Partial<GuestDocument> {
  return { disks: [{ storage: 'zfs', size: `${gibibytes}Gi` }] };
}

/** Returns so many VMs of 8 GiB for each node. */
export function vmsOn(counts: readonly number[], more: Partial<GuestDocument> = {}): GuestDocument[] {
  const demand = { cpu: 0.1, memory: '7600Mi' };
  return counts.flatMap((length, node) =>
    Array.from({ length }, (_, at) => vm(100 * (node + 1) + at, `pve${node + 1}`, 8, { demand, ...more })),
  );
}

interface Night extends Partial<ScenarioDocument> {
  /** How long before 01:00 the test begins. */
  readonly minutesBefore: number;
  /** How long a job takes for each guest. Without it, the jobs are only listed. */
  readonly savingMinutes?: number;
}

/** Returns a function that starts three nodes with backup jobs, by default `NIGHTLY`. */
export function backupSites() {
  const sites = sitesWithPast();
  return async (guests: readonly GuestDocument[], { minutesBefore, savingMinutes, ...changes }: Night) => {
    const scenario = ordinaryCluster(guests, {
      backupJobs: [NIGHTLY],
      migrationBandwidth: '10Gi',
      ...changes,
    });
    const site = await sites(scenario, JOB_TIME - minutesBefore * MINUTE_MS);
    const { cluster } = site.proxmox;
    const failures = cluster.scenario.backupJobs.flatMap(({ schedule, node }) =>
      savingMinutes ? [runBackupsOn(cluster, schedule, savingMinutes * MINUTE_MS, node)] : [],
    );
    const maintenance = () => site.api.all<StoredMaintenance>('NodeMaintenance')[0]?.status ?? {};
    const warnings = () =>
      site.api
        .all('Event')
        .map(fieldsOf)
        .filter(({ type }) => type === 'Warning');
    return {
      ...site,
      maintenance,
      /** Returns a condition of the maintenance. */
      condition: (type: 'Ready' | 'Stalled' | 'Complete') => findCondition(maintenance().conditions, type),
      failedBackups: () => failures.flatMap((list) => list()),
      isSaved: (vmid: number) =>
        cluster.tasks.all().some(({ log }) => log.includes(`INFO: Finished Backup of VM ${vmid}`)),
      hasRebooted: () => cluster.tasks.all().some(({ type }) => type === 'stopall'),
      nodeOf: (vmid: number) => cluster.guests.get(vmid)?.node,
      warnings: () => warnings().map(({ reason, note }) => `${reason}: ${note}`),
      /** Counts the repetitions too, which Kubernetes keeps in one Event. */
      warningCount: () => sumBy(warnings(), ({ series }) => Number(fieldsOf(series).count ?? 1)),
    };
  };
}
