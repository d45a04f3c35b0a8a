import type { Guest } from '../../model/cluster.ts';
import type { FailoverAnswer, FailoverProblem } from '../../model/failover-verdict.ts';
import type { Loss } from './loss.ts';

/** The local resource that ties a guest to its node: a disk, an image or directory, or a device. */
export type BoundBy = 'LocalDisk' | 'LocalImage' | 'Passthrough';

/** The worst of several answers; `Yes` if there are none. */
export function worstAnswer(parts: readonly { readonly answer: FailoverAnswer }[]): FailoverAnswer {
  return (['No', 'Unknown'] as const).find((answer) => parts.some((part) => part.answer === answer)) ?? 'Yes';
}

/** What becomes of the running guests of lost nodes, provided that the rest of the cluster keeps working. */
export interface LossPlacement {
  readonly loss: Loss;
  readonly answer: FailoverAnswer;
  /** The number of running guests on the lost nodes. */
  readonly guests: number;
  readonly restarts: readonly Restart[];
  /** The migrations of other guests that have to come first, in order. */
  readonly migrations: readonly PriorMigration[];
  /** The guests that should restart elsewhere but have no node, the largest first. */
  readonly unplaced: readonly UnplacedGuest[];
  /** The guests that stay down by design until their node is back, sorted by VMID. */
  readonly waiting: readonly WaitingGuest[];
  /** Whether more time might have changed the answer. */
  readonly isCutShort: boolean;
}

export interface Restart {
  readonly guest: Guest;
  readonly node: string;
  readonly by: 'HA' | 'Admin';
}

export interface PriorMigration {
  readonly guest: Guest;
  readonly source: string;
  readonly target: string;
}

export interface UnplacedGuest {
  readonly guest: Guest;
  /** The node on which Proxmox HA would try to start the guest. */
  readonly haNode: string | undefined;
  /** What keeps the guest down. Absent if the cause is a lack of memory. */
  readonly obstacle?: Obstacle;
}

export interface Obstacle {
  /** The cause, as a clause in which "it" refers to the guest. */
  readonly why: string;
  /** The fix, as an imperative in lower case without a period. */
  readonly remedy: string;
  /** Whether the guest might start despite the obstacle. */
  readonly isUncertain?: boolean;
}

export interface WaitingGuest {
  readonly guest: Guest;
  /** The cause. `KeptApart` means that an anti-affinity rules out every remaining node. */
  readonly why: BoundBy | 'KeptApart';
}

/** The complete result of the failover check for one loss. */
export interface LossVerdict extends LossPlacement {
  /** The problems, the most severe first. Empty if and only if the answer is `Yes`. */
  readonly problems: readonly FailoverProblem[];
}
