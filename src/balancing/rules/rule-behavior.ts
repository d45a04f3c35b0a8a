import type { TargetBlock } from '../model/block.ts';
import type { Cluster, Guest } from '../model/cluster.ts';
import type { HaRule } from '../model/high-availability.ts';
import type { BoundRule, DomainOfNode } from '../model/placement.ts';
import type { CountMove } from './skew.ts';

/**
 * The behaviour of one type of placement rule. No member is optional, so the compiler checks that a new type
 * implements all of them.
 */
export type RuleBehavior = TogetherBehavior | ApartBehavior | NodesBehavior;

/** A rule type that wants all of its guests on one node. */
export interface TogetherBehavior extends CommonBehavior {
  readonly relation: 'Together';
}

/**
 * A rule type that limits how many of its guests share a domain. A domain is a single node or a failure
 * domain, depending on the rule.
 */
export interface ApartBehavior extends CommonBehavior {
  readonly relation: 'Apart';
  /**
   * Whether a domain may have only one of the rule's guests. If so, these guests never migrate concurrently.
   */
  readonly isExclusive: boolean;
  /**
   * Whether a domain's limit depends on the guest counts of the other domains, as in a Spread. If so, domains
   * that cannot host any of the rule's guests are ignored.
   */
  readonly comparesDomains: boolean;
  /** Returns the highest guest count that a domain may have. */
  maxPerDomain(counts: Int16Array, maxSkew: number): number;
  /** Whether the search may move guests between two domains. This must agree with `targetBlock`. */
  allowsMove(counts: Int16Array, maxSkew: number, move: CountMove): boolean;
  /**
   * Explains why a guest has to move, as a phrase that follows the rule's name. `place` is the guest's
   * current location, such as `on pve1`.
   */
  describeExcess(place: string): string;
}

/** A rule type that restricts the nodes of each guest, regardless of where other guests are. */
export interface NodesBehavior extends CommonBehavior {
  readonly relation: 'Nodes';
  allowsNode(rule: BoundRule, node: string): boolean;
}

interface CommonBehavior {
  /** Returns a block if the move would break a required rule or make its violation worse. */
  targetBlock(rule: BoundRule, move: ProposedMove, index: RuleIndex): TargetBlock | undefined;
  /** Returns why a required rule can never be satisfied, as a phrase that follows the rule's name. */
  findConflict(rule: BoundRule, context: ConflictContext): string | undefined;
  /** Returns the members whose current placement breaks the rule. */
  findOffenders(rule: BoundRule, members: readonly PlacedGuest[]): readonly PlacedGuest[];
  /**
   * Returns how the Optimize search groups nodes into domains when it counts the rule's guests. `byNode` is
   * the mapping in which each node is its own domain.
   */
  searchDomains(rule: BoundRule, byNode: DomainOfNode): DomainOfNode;
  /**
   * Returns how many guests must move to satisfy the rule. `counts` has the number of guests in each domain
   * of `searchDomains`.
   */
  countBroken(counts: Int16Array, maxSkew: number): number;
  /**
   * Returns how a move between two domains changes `countBroken`. This must be fast, because a search calls
   * it millions of times.
   */
  brokenChange(counts: Int16Array, maxSkew: number, move: CountMove): number;
}

export type PlacedGuest = Pick<Guest, 'vmid' | 'node'>;

export interface ProposedMove {
  readonly guest: Guest;
  readonly target: string;
  /** All guests that the same migration moves, including `guest`. */
  readonly moved: readonly Guest[];
}

export interface ConflictContext {
  readonly index: RuleIndex;
  /** Maps a VMID to the name of the affinity rule that keeps the guest together with other guests. */
  readonly groupOf: ReadonlyMap<number, string>;
  /** The nodes that are neither excluded nor drained. */
  readonly usable: readonly string[];
  /** Names the required placement rule or the HA rule that forbids the node for the guest, if any. */
  readonly ruleAgainst: (vmid: number, node: string) => string | undefined;
}

/** The part of `ClusterIndex` that rule types use. It is declared here to avoid an import cycle. */
export interface RuleIndex extends Pick<Cluster, 'nodes' | 'ha'> {
  rulesOf(vmid: number): readonly HaRule[];
  requiredRulesOf(vmid: number): readonly BoundRule[];
  isOnOrMigratingTo(vmid: number, node: string): boolean;
  membersOn(rule: BoundRule, node: string): readonly number[];
  membersIn(rule: BoundRule, domain: string): readonly number[];
}
