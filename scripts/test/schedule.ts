import type { Tier } from './tiers.ts';

/** Whether a part often waits for servers and timers, or keeps a core busy. */
export type Workload = 'waiting' | 'computing';

/** How many parts may run at once, in all and of each workload. */
export type Limits = Readonly<Record<Workload | 'total', number>>;

/** The extended tier and the searches have more parts that wait. */
const PARTS_PER_CORE: Readonly<Record<Tier, number>> = { core: 1.5, extended: 2, search: 2 };
/** Waiting parts leave the remaining places to computing parts, which use the idle CPU time. */
const WAITING_FRACTION = 0.8;
/** The memory reserved per part. A control plane with an operator and its tests uses about half of this. */
const MEMORY_OF_PART_BYTES = 2 * 2 ** 30;

export function limitsOf(tier: Tier, cores: number, memoryBytes: number): Limits {
  const fitting = Math.max(1, Math.floor(memoryBytes / MEMORY_OF_PART_BYTES));
  const total = Math.min(Math.ceil(cores * PARTS_PER_CORE[tier]), fitting);
  return {
    total,
    waiting: Math.max(1, Math.floor(total * WAITING_FRACTION)),
    // Further computing parts would only slow each other down: with five on two cores, each needs a quarter more CPU time.
    computing: cores,
  };
}

/** Runs all parts. Whenever there is room, it starts the first part whose workload is below its limit. */
export async function runWithinLimits<T extends { readonly workload: Workload }>(
  parts: readonly T[],
  limits: Limits,
  run: (part: T) => Promise<void>,
): Promise<void> {
  const queued = new Set(parts);
  const running = new Map<T, Promise<void>>();
  const hasRoom = ({ workload }: T) =>
    running.size < limits.total &&
    [...running.keys()].filter((other) => other.workload === workload).length < limits[workload];

  while (queued.size + running.size > 0) {
    for (const part of queued) {
      if (!hasRoom(part)) continue;
      queued.delete(part);
      running.set(
        part,
        run(part).finally(() => running.delete(part)),
      );
    }
    await Promise.race(running.values());
  }
}
