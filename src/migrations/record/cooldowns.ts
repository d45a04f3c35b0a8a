import type { CooldownEntry, MigrationEntry } from '../../api/generated/balance-policy.ts';
import { POLICY_LIMITS } from '../../api/generated/status-limits.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { exponentialBackoff } from '../../lib/backoff.ts';
import { ascending } from '../../lib/collections.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { isFailure, type MigrationRecord, type OutcomeName } from './migration-record.ts';

/**
 * Maintains `status.cooldowns`, which lists the guests that may not migrate for a while. The list is stored
 * so that cooldowns survive an operator restart. Times use the operator's clock.
 */

/** The CRD's limit on entries. While the list is full, no migration starts, because its cooldown could not be stored. */
export const MAX_COOLDOWNS = POLICY_LIMITS.cooldowns;

const BACKOFF_BASE_MS = 600_000;
const MAX_BACKOFF_MS = 86_400_000;
/**
 * How long a guest's failure count is kept after its cooldown ends. Another failed migration within this time
 * doubles the backoff.
 */
const FAILURE_RETENTION_MS = 86_400_000;

/** Returns the entries whose cooldown is active, or whose failure count must still be kept. */
export function liveCooldowns(status: MigrationRecord, now: number): readonly CooldownEntry[] {
  return (status.cooldowns ?? []).filter((entry) => forgottenAt(entry) > now);
}

/** Returns when an entry is dropped, in epoch milliseconds. */
export function forgottenAt({ until, failures }: CooldownEntry): number {
  return Date.parse(until) + (failures > 0 ? FAILURE_RETENTION_MS : 0);
}

/** Returns the entry as it would be with a `guestCooldown` of 0, which leaves only the backoff after failures. */
export function withOnlyBackoff(entry: CooldownEntry, cooldownMs: number): CooldownEntry {
  const savedMs = cooldownDurationMs(entry.failures, cooldownMs) - cooldownDurationMs(entry.failures, 0);
  return { ...entry, until: formatTime(Date.parse(entry.until) - savedMs) };
}

/** Maps the VMID of each guest in cooldown to the cooldown's end time, in epoch milliseconds. */
export function cooldownEndTimes(
  cooldowns: readonly CooldownEntry[],
  now: number,
): ReadonlyMap<number, number> {
  const endTimes = new Map<number, number>();
  for (const { vmid, until } of cooldowns) {
    const end = Date.parse(until);
    if (end > (endTimes.get(vmid) ?? now)) endTimes.set(vmid, end);
  }
  return endTimes;
}

/**
 * Returns the live entries, of which none ends later than one that starts now. This cap matters if the clock was set
 * back, the status was edited or `guestCooldown` was shortened.
 */
export function cappedCooldowns(
  { cooldowns = [] }: MigrationRecord,
  cooldownMs: number,
  now: number,
): readonly CooldownEntry[] {
  const entries = cooldowns.map((entry) => {
    const latestEnd = now + cooldownDurationMs(entry.failures, cooldownMs);
    return Date.parse(entry.until) > latestEnd ? { ...entry, until: formatTime(latestEnd) } : entry;
  });
  return liveCooldowns({ cooldowns: entries }, now);
}

/**
 * Caps the cooldowns before they are stored. Also fills in the guest type, which is missing for example in
 * entries for other users' migrations.
 */
export function normalizeCooldowns(
  status: MigrationRecord,
  guests: readonly Pick<Guest, 'vmid' | 'type'>[],
  cooldownMs: number,
  now: number,
): readonly CooldownEntry[] {
  const types = new Map(guests.map(({ vmid, type }) => [vmid, type]));
  return cappedCooldowns(status, cooldownMs, now).map((entry) => {
    const type = entry.type ?? types.get(entry.vmid);
    return { ...entry, ...(type && { type }) };
  });
}

/** Returns the status with the guest's cooldown set according to the migration's outcome. */
export function withCooldown<S extends MigrationRecord>(
  status: S,
  { vmid, type }: Pick<MigrationEntry, 'vmid' | 'type'>,
  outcome: OutcomeName,
  cooldownMs: number,
  now: number,
): S {
  const liveEntries = liveCooldowns(status, now);
  // Set no cooldown for a migration that never started, because the guest was not affected.
  if (outcome === 'NotStarted') return { ...status, cooldowns: liveEntries };
  const otherEntries = liveEntries.filter((entry) => entry.vmid !== vmid);
  const oldFailures = liveEntries.find((entry) => entry.vmid === vmid)?.failures ?? 0;
  const failures = isFailure(outcome) ? Math.min(oldFailures + 1, POLICY_LIMITS['cooldowns[].failures']) : 0;
  const durationMs = cooldownDurationMs(failures, cooldownMs);
  const entry: CooldownEntry = { vmid, type, until: formatTime(now + durationMs), failures };
  const cooldowns = durationMs > 0 ? [entry, ...otherEntries].slice(0, MAX_COOLDOWNS) : otherEntries;
  return { ...status, cooldowns };
}

/** A guest that has migrated. */
export interface PastMove {
  readonly vmid: number;
  readonly source: string;
  readonly millisecondsAgo: number;
}

/** Adds cooldowns for guests that other users migrated, so that the next plan does not move them back. */
export function withForeignMoves<S extends MigrationRecord>(
  status: S,
  moves: readonly PastMove[],
  cooldownMs: number,
  now: number,
): S {
  const { cooldowns = [] } = status;
  const endTimes = cooldownEndTimes(cooldowns, now);
  const newEntries = new Map<number, CooldownEntry>();
  for (const { vmid, millisecondsAgo } of moves.toSorted(ascending((move) => move.millisecondsAgo))) {
    const end = now + cooldownMs - Math.max(0, millisecondsAgo);
    if (end <= now || endTimes.has(vmid) || newEntries.has(vmid)) continue;
    newEntries.set(vmid, { vmid, until: formatTime(end), failures: 0 });
  }
  if (newEntries.size === 0) return status;
  const otherEntries = cooldowns.filter(({ vmid }) => !newEntries.has(vmid));
  return { ...status, cooldowns: [...newEntries.values(), ...otherEntries].slice(0, MAX_COOLDOWNS) };
}

function cooldownDurationMs(failures: number, cooldownMs: number): number {
  if (failures === 0) return cooldownMs;
  return Math.max(cooldownMs, exponentialBackoff(failures - 1, BACKOFF_BASE_MS, MAX_BACKOFF_MS));
}
