import type { HaGroup, HaRule } from '../scenario/ha-document.ts';
import type { Guest } from './guest.ts';

/** The cluster-wide state of the HA manager (CRM). Each guest's state is in its `Service`. */
export interface Ha {
  /**
   * Whether HA rules have replaced the legacy HA groups, which happens once every node supports rules. Until
   * then, both groups and rules apply.
   */
  readonly groupsMigrated: boolean;
  readonly groups: readonly HaGroup[];
  /** The configured rules, including those made from groups. */
  readonly rules: readonly HaRule[];
  /** The errors of invalid rules, by rule name. */
  readonly ruleErrors: ReadonlyMap<string, readonly string[]>;
  /** The compiled rules: `all` for a PVE 9 manager, and `groups` for a PVE 8 manager. */
  readonly compiled: { readonly all: CompiledRules; readonly groups: CompiledRules };
  /** The node that runs the active manager, if any. */
  master: string | undefined;
  /** Moves requested since the manager's last round. */
  readonly requests: { readonly guest: Guest; readonly target: string }[];
  disarmed: 'freeze' | 'ignore' | undefined;
  /** The number of consecutive manager rounds in which the load imbalance has exceeded the threshold. */
  unbalancedRounds: number;
}

/** The combined effect of all rules on each resource (`vm:100`), as HA's manager uses it. */
export interface CompiledRules {
  /**
   * The node priorities of each resource that has a node affinity rule. The resource may not run on nodes
   * that its map omits.
   */
  readonly priorities: ReadonlyMap<string, ReadonlyMap<string, number>>;
  /** For each resource, the resources that must share its node. */
  readonly together: ReadonlyMap<string, ReadonlySet<string>>;
  /** For each resource, the resources that must be on other nodes. */
  readonly apart: ReadonlyMap<string, ReadonlySet<string>>;
}
