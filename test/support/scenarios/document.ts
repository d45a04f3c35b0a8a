import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { EventDocument } from '../../../simulator/scenario/event-document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { BlockReason } from '../../../src/api/block-reasons.ts';
import type { PolicySpec } from '../lab/lab-objects.ts';

/**
 * A scenario's setup and steps. Times are durations such as `90s`, on a clock shared by the operator and the
 * cluster.
 */
export interface ScenarioScript {
  /** The test's title. */
  readonly title: string;
  /** The start time. Defaults to Monday, 5 January 2026, at noon UTC. */
  readonly start?: string;
  readonly proxmox?: ProxmoxPart;
  /**
   * Spec overrides by name for `pveCluster` in test/support/lab/lab-objects.ts. All point to the same
   * simulated cluster. Defaults to `lab`.
   */
  readonly pveClusters?: Readonly<Record<string, object>>;
  /** Spec overrides by name for `balancePolicy`. Defaults to `lab` with `interval: 30s`. */
  readonly policies?: Readonly<Record<string, PolicySpec>>;
  /** Spec overrides by name for `nodeMaintenance`. Maintenances need the token `maintainer`. */
  readonly maintenances?: Readonly<Record<string, object>>;
  readonly credentials?: CredentialsPart;
  /** The nodes of the operator's own Kubernetes cluster, by name. If absent, node discovery is off. */
  readonly kubernetesNodes?: Readonly<
    Record<string, { readonly vmid: number; readonly ready: boolean; readonly controlPlane?: boolean }>
  >;
  /** Whether the operator may drain the `kubernetesNodes`. Defaults to false. */
  readonly evictsPods?: boolean;
  /** Whether the nodes serve certificates from a CA other than the cluster's. Defaults to false. */
  readonly foreignCertificates?: boolean;
  /** Whether operators act only while they hold the lease; false when absent. */
  readonly leaderElection?: boolean;
  readonly steps: readonly Step[];
}

/** A file of test/scenarios. */
export interface ScenarioFile extends ScenarioScript {
  /** The expected results. */
  readonly expect: {
    /** Every migration, in the order they began: `101 pve1 pve3 OK`, with `running` while it runs. */
    readonly tasks: readonly string[];
    /** Every entry of all policies, oldest first: `101 Succeeded`. */
    readonly history: readonly string[];
    /** The node of each clean shutdown. Defaults to none. */
    readonly reboots?: readonly string[];
    /** Event reasons that must occur at least once. */
    readonly events?: readonly string[];
    /** Event reasons that must not occur. */
    readonly noEvents?: readonly string[];
    /** Codes of the errors that operators ended with, in the order they were started; none when absent. */
    readonly ends?: readonly string[];
  };
}

/**
 * The skewed cluster of test/support/lab/balance-scenario.ts, which CSLB balances by moving 101 from pve1 to
 * pve3.
 */
export interface ProxmoxPart
  extends Partial<Omit<ScenarioDocument, 'guests' | 'nodes' | 'pools' | 'users' | 'migrationBandwidth'>> {
  readonly hotNodes?: 1 | 2;
  readonly migrationBandwidth?: string;
  readonly pools?: readonly string[];
  /** Guest overrides by VMID. An unknown VMID adds a guest. */
  readonly guests?: Readonly<Record<string, Partial<Omit<GuestDocument, 'vmid'>>>>;
  /** Node overrides by name. An unknown name adds a node. */
  readonly nodes?: Readonly<Record<string, object>>;
}

export interface CredentialsPart {
  /** False: there is no Secret. */
  readonly secret?: boolean;
  readonly type?: string;
  /** Whether the Secret names the endpoint as well, but not which certificate to trust there. */
  readonly endpoints?: boolean;
  /** The token in the Secret. Defaults to `operator`. */
  readonly token?: 'operator' | 'auditor' | 'maintainer' | 'expiring';
}

/** A step sets exactly one of these fields. */
export type Step = Partial<StepKinds>;

export interface StepKinds {
  /** Lets time pass. */
  readonly run: string;
  /** Advances time until the object matches, either now or in any state stored since the previous step. */
  readonly wait: Wait;
  /** Something happens to the cluster: an event of the simulator's scenarios, without `at`. */
  readonly pve: Omit<EventDocument, 'at'>;
  /** Starts another client's task, which holds no lock. */
  readonly task: {
    readonly type: string;
    readonly vmid: number;
    readonly node: string;
    /** `operator` for the operator's own token. */
    readonly user: string;
    readonly duration: string;
  };
  readonly moveGuest: { readonly vmid: number; readonly target: string };
  readonly removeGuest: number;
  /** Sets lines in a guest's configuration. */
  readonly configure: { readonly vmid: number; readonly lines: Readonly<Record<string, string | number>> };
  /** Whether the cluster's API can be reached. */
  readonly reachable: boolean;
  /** Replaces the physical cluster behind the PveCluster. */
  readonly replaceCluster: string;
  /** A merge patch of the spec of a policy. */
  readonly policy: Readonly<Record<string, object>>;
  /** A merge patch of the spec of a PveCluster. */
  readonly pveCluster: Readonly<Record<string, object>>;
  readonly createMaintenance: Readonly<Record<string, object>>;
  /** A merge patch of the spec of a NodeMaintenance. */
  readonly maintenance: Readonly<Record<string, object>>;
  readonly deleteMaintenance: string;
  /** Requests a retry of this NodeMaintenance's failed nodes. */
  readonly retry: string;
  /** Passes the gate at which a node of this NodeMaintenance waits. */
  readonly passGate: string;
  /** Accepts the harmed guests of this PveCluster. */
  readonly acceptHarm: string;
  readonly annotate: Readonly<Record<string, Readonly<Record<string, string>>>>;
  /** Approves the plan that the policy shows. */
  readonly approve: string;
  readonly createPolicy: Readonly<Record<string, PolicySpec>>;
  readonly deletePolicy: string;
  readonly deleteCluster: string;
  /** Deletes the policy's status. */
  readonly wipeStatus: string;
  /** Fills the policy's cooldown list to its limit. */
  readonly fillCooldowns: string;
  /** Rejects every write of this kind with this HTTP status, until an `accept` step. */
  readonly refuse: { readonly kind: string; readonly status: number };
  readonly accept: string;
  /** Stops, kills or starts the operator. */
  readonly operator: 'stop' | 'kill' | 'start';
}

export interface Wait {
  readonly policy?: string;
  readonly cluster?: string;
  readonly maintenance?: string;
  readonly within: string;
  /** The status and reason by condition type, such as `True Balanced`, or `Absent`. */
  readonly conditions?: Readonly<Record<string, string>>;
  /** A regular expression over the message of Ready. */
  readonly message?: string;
  /** How many guests the plan leaves where they are for these reasons. */
  readonly blocked?: Readonly<Partial<Record<BlockReason, number>>>;
  /** Planned moves: `101 pve1 pve3`. */
  readonly plan?: readonly string[];
  /** The roles of selected nodes. */
  readonly roles?: Readonly<Record<string, string>>;
  /** States of migrations by VMID. */
  readonly migrations?: Readonly<Record<string, string>>;
  /** States of nodes in a NodeMaintenance, by name. A reason may follow, as in `Failed GateFailed`. */
  readonly nodes?: Readonly<Record<string, string>>;
  /** The VMIDs in cooldown. */
  readonly resting?: readonly number[];
  /** The value of `pve-cslb.io/requested-at` that was handled last. */
  readonly requested?: string;
}
