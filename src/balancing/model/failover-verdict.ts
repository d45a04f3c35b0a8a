import type { OutageFinding, OutageSubject } from '../outage/outage.ts';

/** Whether the cluster survives a node failure. The answer is `Unknown` unless `Yes` or `No` is proven. */
export type FailoverAnswer = 'Yes' | 'No' | 'Unknown';

/** One reason why an answer is not `Yes`. */
export interface FailoverProblem extends Pick<OutageFinding, 'affectedPart'> {
  readonly answer: Exclude<FailoverAnswer, 'Yes'>;
  /**
   * The category of the problem. Besides `Quorum` and `Ceph`, it can be:
   *
   * - `Storage`: a lost node serves a storage that guests use;
   * - `Placement`: some guests fit on no node;
   * - `NoRestart`: guests stay down regardless of capacity;
   * - `Data`: something could not be read;
   * - `Search`: the placement search was inconclusive.
   */
  readonly cause:
    | Extract<OutageSubject, 'Quorum' | 'Ceph'>
    | 'Storage'
    | 'Placement'
    | 'NoRestart'
    | 'Data'
    | 'Search';
  /** A clause that completes "If pve1 is lost, ...", without the final period. */
  readonly message: string;
  /** The cheapest known fix, as an imperative in lower case without a period. */
  readonly remedy?: string | undefined;
}

/** The verdict on the loss of one node, without the lists of guests. */
export interface NodeVerdict {
  readonly name: string;
  readonly answer: FailoverAnswer;
  /** The most severe cause. Undefined if the answer is `Yes`. */
  readonly cause: FailoverProblem['cause'] | undefined;
  /** The number of running guests on the node. */
  readonly guests: number;
  readonly restartedByHa: number;
  readonly startedByHand: number;
  readonly message: string;
}

/** The worst-case effect on running guests if `Placement.failures` nodes fail. */
export interface NodeLoss {
  readonly survives: FailoverAnswer;
  /** Why the check did not pass, or undefined if it did. */
  readonly cause: FailoverProblem['cause'] | undefined;
  readonly message: string;
  /** The most severe problem without its remedy, as a sentence. Absent if no loss has a problem. */
  readonly effect?: string;
  /** Whether the check timed out, so that more time might have changed the result. */
  readonly isCutShort: boolean;
  /** The verdict for each node that was checked in time. Offline nodes have none. */
  readonly nodes: readonly NodeVerdict[];
}
