import type { Scenario } from '../scenario/scenario.ts';

/** The jobs that copy the local disks of guests to other nodes. */
export interface Replication {
  jobs(): readonly ReplicationJob[];
  /** The nodes a guest is replicated to. */
  targetsOf(vmid: number): readonly string[];
  /** Reverses the direction of a replication job when the guest migrates to the job's target, as PVE does. */
  reverse(vmid: number, source: string, target: string): void;
}

export interface ReplicationJob {
  readonly guest: number;
  /** The job's index among the guest's replication jobs, starting at 0. */
  readonly number: number;
  readonly target: string;
  readonly schedule: string;
  /** Whether the job is marked for removal. */
  readonly removing: boolean;
  /** Whether the job no longer runs on its schedule. A migration still runs it. */
  readonly disabled: boolean;
}

export function createReplication(replication: Scenario['replication']): Replication {
  const numbers = new Map<number, number>();
  let jobs = replication.map(({ guest, target, schedule, removing, disabled }): ReplicationJob => {
    const number = numbers.get(guest) ?? 0;
    numbers.set(guest, number + 1);
    return { guest, number, target, schedule, removing, disabled };
  });
  return {
    jobs: () => jobs,
    targetsOf: (vmid) => jobs.filter((job) => job.guest === vmid).map((job) => job.target),
    reverse(vmid, source, target) {
      jobs = jobs.map((job) =>
        job.guest === vmid && job.target === target ? { ...job, target: source } : job,
      );
    },
  };
}
