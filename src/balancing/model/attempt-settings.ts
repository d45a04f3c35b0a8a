import type { Load } from './cluster.ts';
import type { ReliefScope } from './goals.ts';
import type { Waiver } from './impasse.ts';
import type { PlanBasis } from './plan-basis.ts';

/** What a stage or a trial changes for one attempt. No user sets it. */
export interface AttemptSettings {
  /** Narrows the goal `Relief`. Without it, optional relief is planned too. */
  readonly reliefScope?: ReliefScope;
  /** Whether the targets of `recentFailures` receive no guests. */
  readonly avoidsFailedTargets?: boolean;
  /** The guests that stay in this attempt, because others are tried first. */
  readonly sparedVmids?: readonly number[];
  /**
   * Overrides how a disk copy of unknown size counts. By default, its cost is a guess, and its space an upper bound.
   * - `Avoid`: Optimize also makes no copy of unknown length that has an alternative.
   * - `Ignore`: only known sizes count.
   */
  readonly unknownCopies?: 'Avoid' | 'Ignore';
  /** Whether the guests that are hard to migrate may move for the plan's goals (see `last-resort.ts`). */
  readonly usesLastResort?: boolean;
  /** The nodes that guests may leave for the plan's goals although they have started recently. */
  readonly startedGuestsMayLeave?: readonly string[];
  /** The nodes that control-plane VMs may leave although they then share a host (see `colocate-control-planes.ts`). */
  readonly controlPlanesMayLeave?: readonly string[];
  /** The fraction of its memory above which no step may take a target, even if memory has no weight. */
  readonly memoryCeiling?: number;
  /** What HA will add to each node after the plan. Optimize leaves room for it, and moves guests to make that room. */
  readonly expectedLoads?: readonly ExpectedLoad[] | undefined;
  readonly waiver?: Waiver;
  /** What the plan was made for. Only the preflight check of a policy's migrations has it. */
  readonly planBasis?: PlanBasis;
}

/** The load of the guests that HA will send to a node. Its CPUs are weighted by `cpuSpeeds`. */
export interface ExpectedLoad extends Load {
  readonly node: string;
  /** The memory that has to stay free for those guests, and for any single guest that HA may send instead. */
  readonly freeBytes: number;
}

export function expectedLoadOn(node: string, { expectedLoads }: AttemptSettings): ExpectedLoad | undefined {
  return expectedLoads?.find((load) => load.node === node);
}

export function withSpared<S extends AttemptSettings>(settings: S, vmids: readonly number[]): S {
  return { ...settings, sparedVmids: [...(settings.sparedVmids ?? []), ...vmids] };
}
