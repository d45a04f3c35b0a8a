import type { BaseMaintenanceContext } from './maintenance-context.ts';
import type { PreRebootFacts } from './next-step.ts';
import type { WaitReason } from './obstacles.ts';

/**
 * Delays a new or changed maintenance briefly. The objects of one commit or `kubectl apply` arrive in any
 * order, and a policy among them may exclude guests.
 */

const GRACE_MS = 10_000;

type GraceContext = Pick<BaseMaintenanceContext, 'record' | 'memory' | 'clock'>;

/**
 * Starts or ends the delay after a spec change. It must run before the policies are read, so that slow
 * requests to Proxmox do not use up the delay.
 */
export function trackSpecChange({ record, memory, clock }: GraceContext): void {
  const { observedGeneration } = record.status;
  const now = clock.monotonic();
  if (observedGeneration !== undefined && observedGeneration !== record.object.metadata.generation)
    memory.specChangedAt = now;
  else if (memory.specChangedAt !== undefined && now - memory.specChangedAt >= GRACE_MS)
    memory.specChangedAt = undefined;
}

/** Returns a reason to delay a drain or a reboot that affects guests. */
export function awaitPolicies(
  { record, memory, clock }: GraceContext,
  { guests, shutDown }: Pick<PreRebootFacts, 'guests' | 'shutDown'>,
): WaitReason | undefined {
  const ageMs = clock.now() - Date.parse(record.object.metadata.creationTimestamp ?? '');
  // The age can be negative, because the API server's clock may be ahead of the operator's clock.
  const isRecent = Math.abs(ageMs) < GRACE_MS || memory.specChangedAt !== undefined;
  if (!isRecent || guests.length + shutDown.length === 0) return undefined;
  return {
    reason: 'Maintaining',
    message: 'Starting in a few seconds, in case policies are still being applied.',
  };
}
