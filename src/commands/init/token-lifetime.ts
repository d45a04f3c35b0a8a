import { DAY_MS, formatDuration } from '../../lib/duration.ts';
import { invalidInput } from '../../lib/errors.ts';
import type { TokenPolicy } from '../../proxmox/access/token-expiry.ts';

const DEFAULT_LIFETIME_MS = 365 * DAY_MS;

export interface LifetimeRequest {
  /** The value of `--token-days`. */
  readonly days: number | undefined;
  readonly policy: TokenPolicy;
  /** Whether the token succeeds one that expires. */
  readonly succeedsExpiring: boolean;
}

/**
 * Returns how many milliseconds a new token lasts, or undefined if it does not expire.
 * @throws OperatorError `InvalidInput` if the datacenter's policy forbids the requested lifetime
 */
export function tokenLifetimeMs({ days, policy, succeedsExpiring }: LifetimeRequest): number | undefined {
  const { requiresExpiry, maxLifetimeMs = Number.POSITIVE_INFINITY } = policy;
  if (days === undefined)
    return requiresExpiry || succeedsExpiring ? Math.min(DEFAULT_LIFETIME_MS, maxLifetimeMs) : undefined;
  if (days * DAY_MS <= maxLifetimeMs) return days * DAY_MS;
  const limit =
    maxLifetimeMs < DAY_MS ? formatDuration(maxLifetimeMs) : `${Math.floor(maxLifetimeMs / DAY_MS)} days`;
  throw invalidInput(`The datacenter's token policy allows at most ${limit}: lower or omit --token-days.`);
}
