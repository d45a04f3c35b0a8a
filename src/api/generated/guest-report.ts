// Generated from crds/ by `npm run generate`. Do not edit.

/**
 * A GuestReport explains why each guest stays on its node, and where else it could go. The operator updates the reports of a BalancePolicy when an evaluation finds a change. They are deleted with the policy.
 */
export interface GuestReport {
  /**
   * The version of this schema, `pve-cslb.io/v1alpha1`.
   */
  readonly apiVersion: 'pve-cslb.io/v1alpha1';
  /**
   * The kind of this object, `GuestReport`.
   */
  readonly kind: 'GuestReport';
  /**
   * The BalancePolicy's name. The report is as recent as that policy's `status.lastEvaluationTime`.
   */
  readonly policy: string;
  /**
   * The number of guests in the report.
   */
  readonly count?: number;
  /**
   * The nodes of the cluster.
   */
  readonly nodes: readonly ReportedNode[];
  /**
   * Reasons that keep guests off nodes. Guests refer to them by index.
   */
  readonly obstacles?: readonly ReportedObstacle[];
  /**
   * The guests, sorted by VMID.
   */
  readonly guests: readonly ReportedGuest[];
}
/**
 * A node.
 */
export interface ReportedNode {
  /**
   * The node's name.
   */
  readonly name: string;
  /**
   * True if the node was offline. Absent otherwise.
   */
  readonly offline?: boolean;
  /**
   * Why the node accepts no guests, such as `is being drained`. Absent if it does.
   */
  readonly closed?: string;
}
/**
 * A reason and the nodes that it applies to.
 */
export interface ReportedObstacle {
  /**
   * The reason, such as `it is not replicated to that node`.
   */
  readonly detail: string;
  /**
   * The names of the nodes.
   *
   * Items: The name of a node.
   */
  readonly nodes: readonly string[];
}
/**
 * A guest.
 */
export interface ReportedGuest {
  /**
   * The guest's VMID.
   */
  readonly vmid: number;
  /**
   * The guest's type, if known.
   */
  readonly type?: 'qemu' | 'lxc';
  /**
   * The guest's name, if known.
   */
  readonly name?: string;
  /**
   * The guest's node.
   */
  readonly node: string;
  /**
   * The guest's configured memory, such as `8Gi`. Absent if unknown.
   */
  readonly memory?: string;
  /**
   * The guest's tags.
   *
   * Items: A tag.
   */
  readonly tags?: readonly string[];
  /**
   * The guest's Kubernetes Node, if it is one.
   */
  readonly kubernetesNode?: string;
  /**
   * A reason as in `status.plan.blocked` of a BalancePolicy, or NotNeeded (migrating would gain nothing), Stopped (only drains move stopped guests), DailyLimitReached, or Planned.
   */
  readonly reason: string;
  /**
   * Details, such as `locked (backup)`.
   */
  readonly detail?: string;
  /**
   * When the reason expires, such as at the end of a cooldown.
   */
  readonly until?: string;
  /**
   * If another tool manages the guest, or a disk has no size, what a migration risks and how to allow it.
   */
  readonly advice?: string;
  /**
   * True until the guest's configuration has been read. Until then, `obstacles` may be incomplete.
   */
  readonly unexamined?: boolean;
  /**
   * The planned target node.
   */
  readonly target?: string;
  /**
   * The required placement rules that apply. A `perTag` rule's name ends in the tag, such as `apps/web`.
   *
   * Items: The name of a rule.
   */
  readonly rules?: readonly string[];
  /**
   * The HA rules that apply.
   *
   * Items: The name of a rule.
   */
  readonly haRules?: readonly string[];
  /**
   * Zero-based indexes into the report's `obstacles`. The guest could go to any other node that accepts guests and has enough capacity.
   *
   * Items: An index.
   */
  readonly obstacles?: readonly number[];
}
