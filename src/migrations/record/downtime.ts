import type { MigrationEntry } from '../../api/generated/balance-policy.ts';
import { descending } from '../../lib/collections.ts';
import { type Downtime, type GuestImpact, LONG_DOWNTIME_MS } from '../../proxmox/tasks/migration-log.ts';

/** Formats a Go-style duration that keeps milliseconds: `45ms`, `9.4s`. */
export function formatDowntime(milliseconds: number): string {
  const wholeMs = Math.round(milliseconds);
  return wholeMs < 1_000 ? `${wholeMs}ms` : `${wholeMs / 1_000}s`;
}

/**
 * Whether a migration paused a VM for too long. Always false for containers, because they migrate only if the
 * policy allows them to be restarted.
 */
export function isLongDowntime(downtime: Downtime | undefined): boolean {
  return downtime?.type === 'qemu' && downtime.milliseconds > LONG_DOWNTIME_MS;
}

/** Returns the text that is shown instead of a percentage while a migration is not converging. */
export function describeNotConverging({ allowedDowntime }: Pick<MigrationEntry, 'allowedDowntime'>): string {
  return `not converging${allowedDowntime === undefined ? '' : ` within the allowed downtime of ${allowedDowntime}`}`;
}

/** Describes the progress of an in-flight migration. Returns undefined if the progress is unknown. */
export function describeProgress(entry: MigrationEntry): string | undefined {
  return entry.notConverging ? describeNotConverging(entry) : entry.progress;
}

/**
 * Combines the downtime and convergence data of guests that Proxmox HA moves together. Reports the longest VM
 * downtime or, if there is none, the longest container downtime.
 */
export function worstImpact(impacts: readonly GuestImpact[]): GuestImpact {
  const downtimes = impacts
    .flatMap(({ downtime }) => downtime ?? [])
    .sort(descending(({ milliseconds }) => milliseconds));
  const downtime = downtimes.find(({ type }) => type === 'qemu') ?? downtimes[0];
  const limitsMs = impacts.flatMap(({ allowedDowntimeMs }) => allowedDowntimeMs ?? []);
  return {
    ...(downtime && { downtime }),
    ...(impacts.some(({ notConverging }) => notConverging) && { notConverging: true }),
    ...(limitsMs.length > 0 && { allowedDowntimeMs: Math.max(...limitsMs) }),
  };
}
