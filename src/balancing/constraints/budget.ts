import { GIB } from '../../lib/bytes.ts';
import type { TargetBlock } from '../model/block.ts';
import type { Guest, OnlineNode } from '../model/cluster.ts';

/** An amount that arriving guests use up, in GiB or in CPUs. Optimize weighs one of each equally. */
export interface Budget {
  /** The row of `TARGET_LIMITS` that the budget belongs to. */
  readonly limit: 'Overcommit' | 'HostRoom' | 'StoppedRoom';
  /** Set if the budget holds only because the size of this node is unknown. */
  readonly unreadNode?: string | undefined;
  /** Returns what the node has left, or Infinity if it has no limit. */
  left(node: OnlineNode): number;
  /** Returns what the guest takes on a target. */
  taken(guest: Guest): number;
  /** Returns what the guest's node gets back if the guest leaves. */
  freed(guest: Guest): number;
  /** Returns why a node that has too little left rejects a guest. */
  block(node: OnlineNode): Extract<TargetBlock, { kind: 'Overcommitted' }>;
}

/** Sums accumulate floating-point errors, so a budget may be exceeded by this much, which is half a byte. */
const BUDGET_SLACK = 0.5 / GIB;

export function exceeds(amount: number, left: number): boolean {
  return amount > BUDGET_SLACK && amount > left + BUDGET_SLACK;
}
