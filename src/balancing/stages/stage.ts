import type { FailoverCapacity } from '../capacity/node-loss.ts';
import type { Cluster } from '../model/cluster.ts';
import type { BalanceSettings, Plan } from '../model/plan.ts';
import type { TimeCheck } from '../optimize/state/deadlines.ts';

export interface StageInput {
  readonly cluster: Cluster;
  readonly settings: BalanceSettings;
  readonly shouldStop: TimeCheck;
  /** The failover capacity that the plan has to keep, if the failover check has found any. */
  readonly capacity?: FailoverCapacity | undefined;
}

/** Plans with the later stages and the strategy. They get the calling stage's input, with these changes. */
export type NextStage = (changes?: Partial<StageInput>) => Plan;
