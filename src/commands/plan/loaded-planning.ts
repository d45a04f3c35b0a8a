import type { FailoverFacts } from '../../balancing/model/cluster.ts';
import type { GuestExamination } from '../../balancing/model/guest-examination.ts';
import { systemClock } from '../../lib/clock.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { asPhrase } from '../../lib/text/sentence.ts';
import { commandPlanning, type Planning } from '../../migrations/plan/plan-migrations.ts';
import { createBlockingPlanner } from '../../plan-worker/planner.ts';
import type { GuestOnNode } from '../../proxmox/responses/guest-responses.ts';
import type { LoadedCluster } from './cluster-source.ts';

/**
 * Returns how to plan for a loaded cluster, as of the time when it was read.
 * @param onExamined Receives each examination that rests on real data, and not on a snapshot's defaults.
 */
export function planningFor(
  cluster: LoadedCluster,
  signal: AbortSignal,
  onExamined?: (vmid: number, examination: GuestExamination) => void,
): Planning {
  const proxmox: Planning['proxmox'] = {
    async examineGuest(guest) {
      const examination = await cluster.examine(guest);
      if (cluster.hasExamination(guest)) onExamined?.(guest.vmid, examination);
      return examination;
    },
    cachedExaminations: () => new Map(),
    refreshExaminations: () => undefined,
    readFailoverFacts: () => failoverFactsOf(cluster),
  };
  const clock = { ...systemClock, now: () => cluster.inventory.proxmoxTime };
  return commandPlanning({ proxmox, clock, signal }, createBlockingPlanner(cluster.onSearching));
}

/** Returns a cluster that reads everything at most once, so that all plans for it rest on the same data. */
export function readingOnce(cluster: LoadedCluster): LoadedCluster {
  let reboot: ReturnType<LoadedCluster['rebootFacts']> | undefined;
  let facts: ReturnType<LoadedCluster['failoverFacts']> | undefined;
  return {
    ...cluster,
    examine: oncePerGuest(cluster.examine),
    examineLocked: oncePerGuest(cluster.examineLocked),
    rebootFacts() {
      reboot ??= cluster.rebootFacts();
      return reboot;
    },
    failoverFacts() {
      facts ??= cluster.failoverFacts();
      return facts;
    },
  };
}

function oncePerGuest(examine: LoadedCluster['examine']): LoadedCluster['examine'] {
  const known = new Map<number, Promise<GuestExamination>>();
  return (guest: GuestOnNode) => {
    const examination = known.get(guest.vmid) ?? examine(guest);
    known.set(guest.vmid, examination);
    return examination;
  };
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
