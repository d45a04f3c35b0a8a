import type { MovePermission } from './permissions.ts';

/** Why an exhausted plan moves nothing, and what ends that (docs/development/decisions/advice.md#one-remedy). */
export interface Impasse {
  /** Whole sentences, or a clause that the remedy continues. If it is absent, the cause is the reason in the plan's result. */
  readonly cause?: string;
  readonly remedy: string;
  /** Set if the remedy is to choose Optimize alone, which views offer in their own way. */
  readonly isStrategyFault?: true;
  /** The permissions to grant, if that is the remedy. */
  readonly permissions?: readonly MovePermission[];
  /** Set if the remedy works only together with the strategy Optimize. */
  readonly needsOptimize?: true;
  /** Set if the trial plans have failed, so that it is unknown which remedy helps. */
  readonly isUntried?: true;
  /** Set if the guests stay for a backup job that is due or running, or because the jobs cannot be read. */
  readonly backupHold?: BackupHold;
  /** The unavailable target that the cause describes, so that no note repeats it. */
  readonly awaitedTarget?: string;
  /** Set if the guest that could help is in the backoff after a failed migration. */
  readonly awaitsBackoff?: true;
  /** Set if the remedy is the advice about an unstated ZFS cache, so that no warning repeats it. */
  readonly isCacheDoubt?: true;
}

/** The blocks that a trial plan disregards, to find out whether they matter. Such a plan is never executed. */
export interface Waiver {
  /** The guests whose own state and configuration do not count. The targets' capacity still does. */
  readonly vmids?: ReadonlySet<number>;
  /** The guests whose tasks, locks, pauses, cooldowns and failed reads do not count. Their configuration still does. */
  readonly endsWaitsOf?: ReadonlySet<number>;
  /** Whether nodes receive guests although they have just booted, or are unavailable targets for a time. */
  readonly usesAllTargets?: boolean;
  /** Whether Cslb sends guests back to nodes that they have left within a day. */
  readonly allowsReturns?: boolean;
  /** Whether the rules of HA and of the policy block no move, and control-plane VMs may share a node. */
  readonly liftsRules?: boolean;
}

export function isWaived(
  { vmid }: { readonly vmid: number },
  { waiver }: { readonly waiver?: Waiver },
): boolean {
  return waiver?.vmids?.has(vmid) === true;
}

export function areWaitsWaived(
  { vmid }: { readonly vmid: number },
  { waiver }: { readonly waiver?: Waiver },
): boolean {
  return waiver?.endsWaitsOf?.has(vmid) === true;
}

export type BackupHold = 'Job' | 'Unread';
