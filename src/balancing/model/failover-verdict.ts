import type { OutageFinding, OutageSubject } from '../outage/outage.ts';

/** `Yes` and `No` are proven. Everything else is `Unknown`. */
export type FailoverAnswer = 'Yes' | 'No' | 'Unknown';

/** One reason why an answer is not `Yes`. */
export interface FailoverProblem extends Pick<OutageFinding, 'affectedPart'> {
  readonly answer: Exclude<FailoverAnswer, 'Yes'>;
  /**
   * - `Placement`: guests have no place;
   * - `NoRestart`: guests stay down however much capacity there is;
   * - `Data`: something could not be read;
   * - `Search`: the search gave up.
   */
  readonly cause: Extract<OutageSubject, 'Quorum' | 'Ceph'> | 'Placement' | 'NoRestart' | 'Data' | 'Search';
  /** Completes "If pve1 is lost, ...", without the final period. */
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
