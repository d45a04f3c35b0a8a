import type { FailoverFacts } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { systemClock } from '../../lib/clock.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { commandPlanning, type Planning } from '../../migrations/plan/plan-migrations.ts';
import { createBlockingPlanner } from '../../plan-worker/planner.ts';
import type { LoadedCluster } from '../connection/loaded-cluster.ts';

/**
 * Returns how to plan for a loaded cluster, as of the time when it was read.
 * @param onExamined Receives each examination that rests on real data, and not on a snapshot's defaults.
 */
export function planningFor(
  cluster: LoadedCluster,
  onExamined?: (vmid: number, examination: GuestExamination) => void,
): Planning {
  const proxmox: Planning['proxmox'] = {
    async examineGuest(guest) {
      const examination = await cluster.examine(guest);
      if (cluster.hasExamination(guest)) onExamined?.(guest.vmid, examination);
      return examination;
    },
    async examineDeparture(departure) {
      const examination = await cluster.examineDeparture(departure);
      if (examination !== departure.examination) onExamined?.(departure.vmid, examination);
      return examination;
    },
    cachedExaminations: () => new Map(),
    refreshExaminations: () => undefined,
    readCommitments: (_inventory, _signal, vmids) => cluster.commitments(vmids),
    readBackupSchedule: () => cluster.backupSchedule(),
    readFailoverFacts: () => failoverFactsOf(cluster),
  };
  const clock = { ...systemClock, now: () => cluster.inventory.proxmoxTime };
  return commandPlanning(
    { proxmox, clock, logger: cluster.logger, signal: cluster.signal },
    createBlockingPlanner(cluster.onSearching),
  );
}

/** Returns the failover facts. They are unreadable if a snapshot has only some, because a plan needs none. */
export async function failoverFactsOf(cluster: LoadedCluster): Promise<FailoverFacts> {
  try {
    return (await cluster.failoverFacts()).facts;
  } catch (error) {
    if (!isOperatorError(error, 'InvalidInput')) throw error;
    const unreadable = { kind: 'Unreadable', detail: asPhrase(error.message) } as const;
    return { quorum: unreadable, ceph: unreadable, seesAllGuests: false };
  }
}
