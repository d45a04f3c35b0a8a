/**
 * The failed migrations that make another failure likely. They order the steps of an exchange, and choose between guests
 * (docs/development/decisions/exchanges.md#after-failures).
 */
export interface RecentFailures {
  /** The guests whose last migrations have failed. */
  readonly guests: ReadonlyMap<number, FailureCount>;
  /** The nodes that guests have failed to reach. Each guest counts once. */
  readonly targets: ReadonlyMap<string, FailureCount>;
}

export interface FailureCount {
  readonly count: number;
  /** When the failures are forgotten, in epoch milliseconds. */
  readonly untilMs: number;
}

/** From this count, the next migration is expected to fail too. A single failure may have had a passing cause. */
const EXPECTED_FROM = 2;

/** Returns the failures that speak against a migration of the guests to the target. */
export function failuresAgainst(
  failures: RecentFailures | undefined,
  vmids: readonly number[],
  target: string,
): readonly FailureCount[] {
  if (failures === undefined) return [];
  const found = [...vmids.map((vmid) => failures.guests.get(vmid)), failures.targets.get(target)];
  return found.filter((each) => each !== undefined);
}

export function makesFailureLikely({ count }: FailureCount): boolean {
  return count >= EXPECTED_FROM;
}
