/**
 * The state and rules of PVE's HA manager that migrations must respect (docs/development/proxmox-api.md
 * §4.11, §10).
 */

/** The HA state of a managed guest. Resources in the state `ignored` do not count as managed. */
export interface HaService {
  /** The service state, normally `started`. Undefined until the HA manager has noticed the guest. */
  readonly state: string | undefined;
  /** Whether HA moves the guest back to a node that its rules prefer. */
  readonly failback: boolean;
  /** The guest's HA group of PVE 8, which decides about its failback. */
  readonly group?: string;
  /** Whether the guest takes part in PVE's own rebalancing, if that is enabled. */
  readonly autoRebalance: boolean;
  /** How many other nodes HA tries if the guest does not start; 1 if absent. */
  readonly maxRelocate?: number;
  /** The node from which HA has taken the guest for a maintenance or a shutdown, and to which HA will return it. */
  readonly maintenanceNode?: string;
  /** The node to which HA is moving the guest. */
  readonly target?: string;
  /** Set if HA's last attempts at that move have failed. It repeats them forever. */
  readonly isMoveFailing?: true;
  /**
   * A phrase that names the part of the HA configuration that could not be read. If it is set, it is unknown
   * which nodes HA allows for the guest.
   */
  readonly fault: string | undefined;
}

/** A node's state in HA's maintenance mode. */
export interface MaintenanceMode {
  /** Whether an admin enabled that mode for the node. If so, the mode survives a reboot. */
  readonly byRequest?: boolean;
  /** Set until HA has moved its guests off such a node, and their targets' statistics include them. */
  readonly isHaMoving?: true;
}

/** Returns the guest's HA service ID, such as `vm:101` or `ct:102`. */
export function serviceId({ type, vmid }: { readonly type: 'qemu' | 'lxc'; readonly vmid: number }): string {
  return `${type === 'qemu' ? 'vm' : 'ct'}:${vmid}`;
}

/** Whether HA brings a guest back that it has moved for a node's reboot. It leaves one without failback where it is. */
export function isReturnedByHa({ ha }: { readonly ha?: HaService | undefined }): boolean {
  return ha?.failback === true;
}

/**
 * The states in which HA is not acting on a guest. `undefined` stands for a guest that HA does not manage.
 */
export const HA_IDLE_STATES: readonly (string | undefined)[] = [
  'started',
  'stopped',
  'disabled',
  'ignored',
  undefined,
];

export interface ClusterHa {
  /** Why no HA guest may move now, as part of a sentence. Normally undefined. */
  readonly hold: string | undefined;
  /**
   * If HA is disarmed (temporarily switched off), the guests that it would normally restart after a failure.
   */
  readonly disarmedVmids?: readonly number[];
  /** Whether PVE rebalances HA guests itself, which is possible since PVE 9.2. */
  readonly nativeRebalancing: boolean;
  /** The scheduler with which HA chooses the node to start a guest on. The default is `basic`. */
  readonly scheduler?: HaSchedulerName;
  /** The active rules, without disabled or rejected ones. PVE 8 groups appear as node affinities. */
  readonly rules: readonly HaRule[];
  /** The node of each HA service, including guests that the Proxmox user may not see. */
  readonly services: readonly { readonly vmid: number; readonly node: string }[];
}

/** The scheduler in the datacenter option `crs`. */
export type HaSchedulerName = 'basic' | 'static' | 'dynamic';

export type HaRule = NodeAffinity | ResourceAffinity;

export interface NodeAffinity {
  readonly kind: 'NodeAffinity';
  readonly name: string;
  readonly vmids: readonly number[];
  readonly nodes: readonly { readonly name: string; readonly priority: number }[];
  /** Whether other nodes are forbidden. If not, HA only prefers these nodes. */
  readonly strict: boolean;
  /** `Negative` means that the guests should avoid the listed nodes. */
  readonly affinity: 'Positive' | 'Negative';
}

/** Keeps guests on one node (positive) or on different nodes (negative). Always strict. */
export interface ResourceAffinity {
  readonly kind: 'ResourceAffinity';
  readonly name: string;
  readonly vmids: readonly number[];
  readonly affinity: 'Positive' | 'Negative';
}

/** Whether the rule keeps its guests on one node (`Positive`) or on different nodes (`Negative`). */
export function isResourceAffinity(rule: HaRule, affinity: ResourceAffinity['affinity']): boolean {
  return rule.kind === 'ResourceAffinity' && rule.affinity === affinity;
}
