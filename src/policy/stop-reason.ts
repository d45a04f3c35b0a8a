import type { MigrationWindow } from '../api/generated/balance-policy.ts';
import { isStopped, isSuspended, type Suspendable } from '../api/suspension.ts';
import type { Run } from '../migrations/migration-scratch.ts';
import { windowState } from './windows.ts';

/** The fields of a BalancePolicy or NodeMaintenance that can stop the execution of a plan (a "run"). */
interface RunOwner {
  readonly metadata?: Suspendable['metadata'] & { readonly deletionTimestamp?: string };
  readonly spec: { readonly suspend: boolean; readonly windows: readonly MigrationWindow[] };
  readonly status?: Suspendable['status'] & { readonly lastEvaluationTime?: string };
}

/** Whether the object may migrate nothing at all. A closed window holds back only plans. */
export function isOwnerHalted(owner: RunOwner & { readonly spec: { readonly mode?: string } }): boolean {
  return (
    isSuspended(owner) || owner.metadata?.deletionTimestamp !== undefined || owner.spec.mode === 'DryRun'
  );
}

/**
 * Returns why a run may start no more migrations, or undefined if it may continue.
 *
 * @param presentState The current Proxmox cluster identity and spec digest. The run stops if either has changed
 *   since the plan was made. The identity is absent while the cluster cannot be reached. With `outlastsWindow`, the
 *   run goes on after its window has closed.
 */
export function runStopReason(
  { metadata, spec, status }: RunOwner,
  run: Run,
  presentState: {
    readonly identity?: string;
    readonly specDigest: string;
    readonly outlastsWindow?: boolean;
  },
  now: number,
): string | undefined {
  if (metadata?.deletionTimestamp !== undefined) return 'the object is being deleted';
  if (spec.suspend) return 'spec.suspend is set';
  if (isStopped({ metadata, status })) return 'a user has stopped it';
  if (run.specDigest !== presentState.specDigest) return 'the spec was changed';
  if (presentState.identity !== undefined && run.identity !== presentState.identity)
    return 'the cluster has another name or CA now';
  if (!presentState.outlastsWindow && windowState(spec.windows, now).kind === 'Closed')
    return 'the window has closed';
  // Planning always sets `lastEvaluationTime`. If it is missing, the status was wiped, including the
  // in-flight entries that enforce the concurrency limits.
  if (status?.lastEvaluationTime === undefined) return 'the status was wiped';
  return undefined;
}
