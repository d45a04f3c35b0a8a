/** The nodes of a cluster, and the scales on which their loads are drawn. */
export interface NodesView {
  readonly scales: readonly Scale[];
  readonly nodes: readonly NodeView[];
}

export type ScaleName = 'weight' | 'memory' | 'cpu';

/** A measure of load by which nodes are compared. */
export interface Scale {
  readonly name: ScaleName;
  readonly title: string;
  /** The maximum of the axis. Memory and CPU are fractions, so their axes end at 1. */
  readonly end: number;
  /**
   * The load range that the chart shades as balanced. Its width follows from the tolerance, and it holds the
   * middle node and as many others as possible. Undefined if the policy does not balance this measure.
   */
  readonly band: readonly [number, number] | undefined;
}

export interface NodeView {
  readonly name: string;
  /** The number of running guests. Undefined if the node could not be read. */
  readonly guests: number | undefined;
  readonly state: NodeState;
  readonly loads: Readonly<Partial<Record<ScaleName, NodeLoadView>>>;
  /** Whether the loads include an estimate for migrations that ended after the last evaluation. */
  readonly isEstimated: boolean;
  /**
   * Whether the cluster survives losing this node. Undefined if failover is not checked or the node is
   * offline.
   */
  readonly failover: NodeFailoverView | undefined;
}

export type NodeState =
  | 'Active'
  | 'Overloaded'
  | 'Draining'
  | 'Excluded'
  | 'Maintenance'
  | 'Offline'
  | 'Unknown';

export interface NodeLoadView {
  readonly now: number;
  /** The forecast after the plan. Undefined if no change is expected. */
  readonly after: number | undefined;
  /** Whether the load is outside the scale's band, and not near the mean. */
  readonly isOut: boolean;
}

/** Whether the cluster survives the loss of one particular node. */
export interface NodeFailoverView {
  readonly answer: 'Yes' | 'No' | 'Unknown';
  readonly message: string;
  /**
   * The number of guests that cannot start on any other node. They would stay down even if `answer` is `Yes`.
   */
  readonly guestsDown?: number;
}
