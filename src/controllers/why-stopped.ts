import type { MigrationWindow } from '../api/generated/balance-policy.ts';
import type { Run } from '../migrations/migration-memory.ts';
import { windowState } from './windows.ts';

/** What people stop migrations with, in the objects of both kinds. */
interface Steered {
  readonly metadata?: { readonly deletionTimestamp?: string };
  readonly spec: { readonly suspend: boolean; readonly windows: readonly MigrationWindow[] };
  readonly status?: { readonly lastEvaluationTime?: string };
}

/**
 * Why a run may begin nothing more; undefined when it may. It ends when the spec, the physical cluster or the status changes under it.
 *
 * @param wanted What a run would be made for now.
 */
export function whyStopped(
  { metadata, spec, status }: Steered,
  run: Run,
  wanted: Pick<Run, 'identity' | 'specDigest'>,
  now: number,
): string | undefined {
  if (metadata?.deletionTimestamp !== undefined) return 'the object is being deleted';
  if (spec.suspend) return 'spec.suspend is set';
  if (run.specDigest !== wanted.specDigest) return 'the spec was changed';
  if (run.identity !== wanted.identity) return 'the PveCluster is another physical cluster now';
  if (windowState(spec.windows, now).kind === 'Closed') return 'the window has closed';
  // The plan's own record stored it; without it our entries are gone as well, and with them the limits.
  if (status?.lastEvaluationTime === undefined) return 'the status was wiped';
  return undefined;
}
