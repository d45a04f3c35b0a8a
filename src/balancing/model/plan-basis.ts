/** A node that a plan takes guests from, because the node is short of a resource. */
export interface RelievedNode {
  readonly node: string;
  readonly resource: 'cpu' | 'memory';
  /** Whether the node was above `relieveAbove` for that resource, and not only close to it. */
  readonly isAboveLimit: boolean;
  /** The node's busiest guests when it was last short of CPU. Only a stored plan has them. */
  readonly busyVmids?: readonly number[];
}

/** What a plan was made for. Its limits and its lifetime follow from this, however the load changes afterwards. */
export interface PlanBasis {
  readonly relieves: readonly RelievedNode[];
  /** Whether Optimize has planned the migrations for the strategy Cslb, with `reliefSettings`. */
  readonly isSharedRelief: boolean;
  /** See `isUrgentPlan`. */
  readonly isUrgent: boolean;
  /** By how many guests the plan lowers the number of those that break required rules or are on drained nodes. */
  readonly repairedGuests: number;
  /** The nodes that control-plane VMs leave although they then join another. */
  readonly controlPlanesMayLeave: readonly string[];
  /** The nodes that could take no guests when the plan was made. Only a stored plan has them. */
  readonly closedNodes?: readonly string[];
}

export function relievesNode({ relieves }: PlanBasis, name: string): boolean {
  return relieves.some(({ node }) => node === name);
}

/** Whether a plan relieves every node that another plan does, and repairs as much. */
export function coversBasis(basis: PlanBasis, other: PlanBasis): boolean {
  return (
    basis.repairedGuests >= other.repairedGuests &&
    other.relieves.every(({ node }) => relievesNode(basis, node))
  );
}

/** Returns the nodes whose CPU a plan relieves. */
export function cpuReliefNodes(basis: Pick<PlanBasis, 'relieves'> | undefined): readonly string[] {
  return (basis?.relieves ?? []).filter(({ resource }) => resource === 'cpu').map(({ node }) => node);
}
