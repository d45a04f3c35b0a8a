import type { Guest } from '../../model/cluster.ts';
import type { FailoverAnswer, FailoverProblem } from '../../model/failover-verdict.ts';
import type { Loss } from './loss.ts';

/** The local resource that ties a guest to its node: a disk, an image or directory, or a device. */
export type BoundBy = 'LocalDisk' | 'LocalImage' | 'Passthrough';

/**
 * Returns the worst answer: `No` is worse than `Unknown`, which is worse than `Yes`. An empty list gives
 * `Yes`.
 */
export function worstAnswer(parts: readonly { readonly answer: FailoverAnswer }[]): FailoverAnswer {
  return (['No', 'Unknown'] as const).find((answer) => parts.some((part) => part.answer === answer)) ?? 'Yes';
}

/**
 * What happens to the running guests of failed nodes, assuming that the rest of the cluster keeps working.
 */
export interface LossPlacement {
  readonly loss: Loss;
  readonly answer: FailoverAnswer;
  /** The number of running guests on the lost nodes. */
  readonly guests: number;
  readonly restarts: readonly GuestRestart[];
  /** The migrations that must free capacity before the guests can restart, in execution order. */
  readonly migrations: readonly PriorMigration[];
  /** The guests that should restart elsewhere but for which no node was found, largest first. */
  readonly unplaced: readonly UnplacedGuest[];
  /** The guests that stay down by design until their node is back, sorted by VMID. */
  readonly waiting: readonly WaitingGuest[];
  /** Whether the search timed out, so that more time might have changed the answer. */
  readonly isCutShort: boolean;
}

export interface GuestRestart {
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
  /** What prevents the guest from starting. Absent if the cause is a lack of memory. */
  readonly obstacle?: RestartObstacle;
}

export interface RestartObstacle {
  /** The cause, as a message fragment about the guest, such as "it has disks on local storage". */
  readonly why: string;
  /** The fix, as a lower-case instruction without a final period, such as "add a node". */
  readonly remedy: string;
  /** Whether the guest might start despite the obstacle. */
  readonly isUncertain?: boolean;
}

export interface WaitingGuest {
  readonly guest: Guest;
  /**
   * Why the guest stays down. `KeptApart` means that an anti-affinity rule forbids every remaining node, and
   * `LostStorage` that a lost node serves the guest's storage.
   */
  readonly why: BoundBy | 'KeptApart' | 'LostStorage';
}

/** The complete result of the failover check for one failure scenario. */
export interface LossVerdict extends LossPlacement {
  /** The problems, the most severe first. Empty if and only if the answer is `Yes`. */
  readonly problems: readonly FailoverProblem[];
}
