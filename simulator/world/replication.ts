import type { Scenario } from '../scenario/scenario.ts';

/** The jobs that copy the local disks of guests to other nodes. */
export interface Replication {
  jobs(): readonly ReplicationJob[];
  /** The nodes a guest is replicated to. */
  targetsOf(vmid: number): readonly string[];
  /** Reverses the direction of a replication job when the guest migrates to the job's target, as PVE does. */
  reverse(vmid: number, source: string, target: string): void;
  /** Notes that a guest was taken from a dead node. Its jobs keep their direction until `catchUp`. */
  recover(vmid: number, deadNode: string): void;
  /** Does what a node's next look at its jobs does: it reverses the job of a recovered guest that points at it. */
  catchUp(vmid: number, node: string): void;
  /** The dead node that the jobs of a recovered guest still name as their source. */
  outdatedSourceOf(vmid: number): string | undefined;
  /** Makes every run of the guest's jobs fail with this error. Undefined repairs the jobs. */
  setError(vmid: number, error: string | undefined): void;
}

export interface ReplicationJob {
  readonly guest: number;
  /** The job's index among the guest's replication jobs, starting at 0. */
  readonly number: number;
  readonly target: string;
  /** Undefined for the default, which is every 15 minutes. */
  readonly schedule: string | undefined;
  /** Whether the job is marked for removal. */
  readonly removing: boolean;
  /** Whether the job no longer runs on its schedule. A migration still runs it. */
  readonly disabled: boolean;
  /** The error with which every run fails, including that of a migration. */
  readonly error: string | undefined;
}

export function createReplication(replication: Scenario['replication']): Replication {
  const numbers = new Map<number, number>();
  const outdatedSources = new Map<number, string>();
  let jobs = replication.map(({ guest, target, schedule, removing, disabled, error }): ReplicationJob => {
    const number = numbers.get(guest) ?? 0;
    numbers.set(guest, number + 1);
    return { guest, number, target, schedule, removing, disabled, error };
  });

  function reverse(vmid: number, source: string, target: string): void {
    jobs = jobs.map((job) =>
      job.guest === vmid && job.target === target ? { ...job, target: source } : job,
    );
  }

  return {
    jobs: () => jobs,
    targetsOf: (vmid) => jobs.filter((job) => job.guest === vmid).map((job) => job.target),
    reverse,
    recover(vmid, deadNode) {
      if (!outdatedSources.has(vmid)) outdatedSources.set(vmid, deadNode);
    },
    catchUp(vmid, node) {
      const source = outdatedSources.get(vmid);
      if (source !== undefined) reverse(vmid, source, node);
      outdatedSources.delete(vmid);
    },
    outdatedSourceOf: (vmid) => outdatedSources.get(vmid),
    setError(vmid, error) {
      jobs = jobs.map((job) => (job.guest === vmid ? { ...job, error } : job));
    },
  };
}
