import type { Guest } from './cluster.ts';
/** A policy's placement constraints. */
export interface Placement {
  readonly rules: readonly PlacementRule[];
  /** The failure domains that rules with `acrossDomains` use. A node belongs to the first matching domain. */
  readonly domains?: readonly PlacementDomain[] | undefined;
  /**
   * Whether the VMs of each group of Kubernetes nodes (such as a worker pool) are spread evenly over the
   * Proxmox nodes. This does not apply to a group that another rule already covers.
   */
  readonly spreadsKubernetesNodes?: boolean;
  /** Whether ProxLB's tags count as rules and exclusions. If this is absent, plans warn about such tags. */
  readonly proxlbTags?: boolean;
  /**
   * Whether a ProxLB affinity group may be split temporarily so that its guests can migrate one by one. By
   * default, only a drain may split the group.
   */
  readonly movesProxlbGroups?: boolean;
  /** Globs of the nodes that all guests should leave. */
  readonly drainNodes: readonly string[];
  /**
   * When guests leave a drained node that is in HA's maintenance mode. By default, they wait until HA has moved its
   * own. `AtOnce` is for a preview, which shows what they will need then.
   */
  readonly leavesNodeInMode?: 'Never' | 'AtOnce';
  /** Whether stopped guests may stay on a drained node, as they do if the node only reboots. */
  readonly leavesStoppedGuests?: boolean;
  /** Set if the tied guests of a drained node come home after its reboot, except the VMIDs that could not return. */
  readonly roundTrips?: { readonly except: readonly number[] } | undefined;
  /** The opt-outs that do not apply, because the plan is not for balancing. */
  readonly liftedOptOuts?: readonly OptOut[];
  /** Whether a drain waits if it would push other nodes above `relieveAbove`. */
  readonly waitsForCapacity?: boolean;
  /** The fraction of a target's memory that must stay free, 0.1 for `10%`. */
  readonly memoryReserveFraction: number;
  /**
   * The maximum ratio of the running guests' configured memory to a target's memory, 1 for `100%`. There is
   * no limit if this is absent.
   */
  readonly memoryOvercommitRatio?: number;
  /** The maximum ratio of the running guests' configured CPUs to a target's CPUs, 4 for `400%`. */
  readonly cpuOvercommitRatio?: number;
  /** How many simultaneous node failures the cluster must survive. Nothing is checked if this is absent. */
  readonly failures?: 1 | 2;
}

/**
 * How a guest is exempted from balancing alone: by an exclusion with `duringMaintenance: Migrate`, by the tag
 * `pve-cslb-stay`, or by HA's `auto-rebalance 0`.
 */
export type OptOut = 'Exclusion' | 'StayTag' | 'HaFlag';

/** A failure domain: nodes that can fail together, such as those in one server room. */
export interface PlacementDomain {
  readonly name: string;
  /** Globs for node names. */
  readonly nodes: readonly string[];
}

/** The types of placement rules. `RULE_TYPES` defines the behaviour of each. */
export type RuleType = 'Affinity' | 'AntiAffinity' | 'Spread' | 'Pin';

export interface PlacementRule {
  readonly name: string;
  readonly type: RuleType;
  readonly guests: RuleGuests;
  /** A tag glob that is used instead of `guests`. Each matching tag gets its own copy of the rule. */
  readonly perTag?: string | undefined;
  /** Whether an `AntiAffinity` or a `Spread` counts guests by failure domain instead of by node. */
  readonly acrossDomains?: boolean | undefined;
  /** For a `Spread`, the maximum difference in guest count between any two nodes or domains; 1 by default. */
  readonly maxSkew?: number | undefined;
  /** Globs for the nodes of a `Pin`. */
  readonly nodes: readonly string[];
  /** A `Preferred` rule has a lower priority than balance and required rules. */
  readonly enforcement: 'Required' | 'Preferred';
  /** Set on a `Pin` that takes guests back to their home. No user has written it, so a migration does not cite it. */
  readonly isReturn?: true;
}

/** A rule or an exclusion applies to every guest that `vmids`, `names`, `tags` or `pools` match. */
export interface RuleGuests {
  readonly vmids: readonly number[];
  /** Globs for guest names. */
  readonly names?: readonly string[];
  /** Globs for tags. */
  readonly tags: readonly string[];
  /** Globs for pool names. */
  readonly pools: readonly string[];
}

export const NO_PLACEMENT: Placement = { rules: [], drainNodes: [], memoryReserveFraction: 0 };

/** A placement rule whose selectors have been resolved to the guests and nodes of a cluster. */
export interface BoundRule extends Pick<PlacementRule, 'type' | 'enforcement' | 'isReturn'> {
  /** The rule's name. A rule expanded from `perTag` has the tag appended: `apps/app-web`. */
  readonly name: string;
  /** The selected guests in any state, in ascending order. */
  readonly vmids: readonly number[];
  /**
   * The guests for which it is unknown whether the rule selects them, because their name, tags or pool could
   * not be read. They can block a migration, but never cause one, and never count as a conflict or a
   * violation.
   */
  readonly possibleMembers: readonly Pick<Guest, 'vmid' | 'node'>[];
  /** The existing nodes that the rule's `nodes` match, sorted by name. */
  readonly nodes: readonly string[];
  /** Whether the rule counts guests by failure domain. If so, its guests only move to nodes in a domain. */
  readonly acrossDomains: boolean;
  /** The domain in which each node's guests are counted. */
  readonly domainOf: DomainOfNode;
  /** For a `Spread`, the maximum difference in guest count between any two domains. */
  readonly maxSkew: number;
}

/**
 * Maps node names to domains. For a rule with `acrossDomains`, these are the policy's failure domains, and a
 * node outside all of them has no entry. For any other rule, each node is its own domain.
 */
export type DomainOfNode = ReadonlyMap<string, string>;
