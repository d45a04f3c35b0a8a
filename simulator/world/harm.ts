import type { HarmEffect, HarmRuleSpecification } from '../scenario/harm-document.ts';
import type { Node } from './node.ts';

/** The rules that harm guests, and the harm that has been done. */
export interface Harm {
  rules: readonly HarmRule[];
  /** The harm so far, oldest first. */
  readonly done: HarmDone[];
  /** Resets a node. `startCluster` sets it, because the code that boots a node imports the code that harms guests. */
  panic?: (node: Node) => void;
}

export interface HarmRule extends HarmRuleSpecification {
  /** How often each node had booted when the rule was added, by the node's name. */
  readonly bootsBefore: ReadonlyMap<string, number>;
  timesApplied: number;
}

export interface HarmDone {
  readonly vmid: number;
  readonly node: string;
  readonly effect: HarmEffect;
  /** The simulated time, in milliseconds since the epoch. */
  readonly time: number;
}
