import type { ReliefScope } from './goals.ts';
import type { Waiver } from './impasse.ts';

/** What a stage or a trial changes for one attempt. No user sets it. */
export interface AttemptSettings {
  /** Narrows the goal `Relief`. Without it, optional relief is planned too. */
  readonly reliefScope?: ReliefScope;
  /** Whether the targets of `recentFailures` receive no guests. */
  readonly avoidsFailedTargets?: boolean;
  /** The guests that stay in this attempt, because others are tried first. */
  readonly sparedVmids?: readonly number[];
  /** Whether the guests that are hard to migrate may move for the plan's goals (see `last-resort.ts`). */
  readonly usesLastResort?: boolean;
  /** The nodes that guests may leave for the plan's goals although they have started recently. */
  readonly startedGuestsMayLeave?: readonly string[];
  /** The nodes that control-plane VMs may leave although they then join another (see `join-control-planes.ts`). */
  readonly controlPlanesMayLeave?: readonly string[];
  readonly waiver?: Waiver;
}
