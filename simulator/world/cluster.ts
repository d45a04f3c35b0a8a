import type { NetworkSpecification, PoolSpecification, StorageSpecification } from '../scenario/document.ts';
import type { StateAfterFailure } from '../scenario/event-document.ts';
import type { Scenario } from '../scenario/scenario.ts';
import { type Ceph, createCeph } from './ceph.ts';
import { dropLapsedMutes } from './ceph-health.ts';
import { type CorosyncOutage, isOutageNoticed } from './corosync-outage.ts';
import { createTimeline, type Timeline } from './engine/timeline.ts';
import { createGuest, type Guest } from './guest.ts';
import type { Ha } from './ha.ts';
import type { Harm } from './harm.ts';
import { createNetwork, type Network } from './network.ts';
import { asEdited } from './network-changes.ts';
import { createNode, type Node } from './node.ts';
import { createOptions, type Options } from './options.ts';
import { createReplication, type Replication } from './replication.ts';
import { createTasks, type Tasks } from './task-runner.ts';

/** The complete state of a simulated cluster, independent of HTTP and authentication. */
export interface Cluster {
  readonly scenario: Scenario;
  readonly timeline: Timeline;
  readonly nodes: ReadonlyMap<string, Node>;
  readonly guests: Map<number, Guest>;
  /** An index of the guests by node, for fast lookups. */
  readonly guestsByNode: ReadonlyMap<string, Set<Guest>>;
  readonly tasks: Tasks;
  /** The resource pools, by name. */
  readonly pools: Map<string, PoolSpecification>;
  readonly network: Network;
  readonly ha: Ha;
  readonly ceph: Ceph | undefined;
  readonly options: Options;
  readonly replication: Replication;
  /** The memory that each running live migration is copying to its target node. The key is the VMID. */
  readonly arrivals: Map<number, Arrival>;
  /** The failure to inject into each guest's next migration. The key is the VMID, or else any guest takes it. */
  readonly injectedFailures: Map<number | 'AnyGuest', InjectedFailure>;
  readonly harm: Harm;
  /** One message for each invariant violation so far. */
  readonly violations: readonly string[];
  readonly corosync: Corosync;
  readonly quorate: boolean;
  /** Forces the cluster to have or lack quorum. Pass undefined to compute quorum from the votes again. */
  forceQuorum(quorate: boolean | undefined): void;
  now(): number;
  /** Milliseconds since the scenario's start. */
  elapsedMs(): number;
  node(name: string): Node;
  guestsOn(node: string): Iterable<Guest>;
  storagesOn(node: string): readonly StorageSpecification[];
  networksOn(node: string): readonly NetworkSpecification[];
  /** Calls the listener whenever a node loses power or gets it back. */
  onPower(listener: (node: Node) => void): void;
  setPower(node: Node, online: boolean): void;
  recordViolation(message: string): void;
}

export interface Corosync {
  /** The latest period in which Corosync's packets were lost. */
  outage?: CorosyncOutage;
  /**
   * The state of the QDevice, an external quorum voter. `stopped` means that the QDevice is configured, but
   * no node runs its daemon.
   */
  qdevice: 'none' | 'running' | 'stopped';
  /** The nodes whose QDevice daemon is stopped even though `qdevice` is `running`. */
  stoppedOn?: readonly string[];
  /** The `config_version`, which every change to corosync.conf increases. */
  version: number;
  /** Whether a node has created the file /etc/pve/cluster-id. */
  hasClusterId?: boolean;
}

export interface Arrival {
  readonly target: string;
  readonly totalBytes: number;
  arrivedBytes(): number;
}

export interface InjectedFailure {
  readonly exitStatus: string;
  readonly reason: string;
  /**
   * If set, the guest reaches the target node and is left in this state. Otherwise `exitStatus` determines
   * the phase in which the migration fails.
   */
  readonly leaves?: StateAfterFailure | undefined;
}

export function createCluster(scenario: Scenario, ha: Ha, start: number): Cluster {
  const timeline = createTimeline(start);
  const nodes = new Map(
    scenario.nodes.map((specification, index) => [
      specification.name,
      createNode(specification, index + 1, start),
    ]),
  );
  const node = (name: string): Node => {
    const found = nodes.get(name);
    if (!found) throw new Error(`no node ${name}`);
    return found;
  };
  const guests = scenario.guests.map((guest) => createGuest(guest, node(guest.node), start));
  const guestsByNode = new Map(
    [...nodes.keys()].map((name) => [name, new Set(guests.filter((guest) => guest.node === name))]),
  );
  const violations = new Set<string>();
  const powerListeners = new Set<(node: Node) => void>();
  const { qdevice } = scenario.cluster;
  const corosync: Corosync = { qdevice: qdevice ? 'running' : 'none', version: nodes.size + Number(qdevice) };
  let forcedQuorum: boolean | undefined;
  const isOnNode = (name: string) => (each: { readonly nodes: readonly string[] | undefined }) =>
    each.nodes?.includes(name) ?? true;
  const ceph =
    scenario.ceph &&
    createCeph(scenario.ceph, (scenario.ceph.nodes ?? [...nodes.keys()]).map(node), timeline.now);
  if (ceph) timeline.observe(() => dropLapsedMutes(ceph, timeline.now()));

  return {
    scenario,
    timeline,
    nodes,
    guests: new Map(guests.map((guest) => [guest.vmid, guest])),
    guestsByNode,
    tasks: createTasks(timeline, scenario.taskRetention),
    pools: new Map(scenario.pools.map((pool) => [pool.name, pool])),
    network: createNetwork(timeline, scenario.migrationBandwidthBytes),
    ha,
    ceph,
    options: createOptions(scenario.options),
    replication: createReplication(scenario.replication),
    arrivals: new Map(),
    injectedFailures: new Map(),
    harm: { rules: [], done: [] },
    get violations() {
      return [...violations];
    },
    corosync,
    get quorate() {
      const online = [...nodes.values()].filter((each) => each.online).length;
      if (isOutageNoticed(corosync.outage, timeline.now())) return false;
      return forcedQuorum ?? haveQuorum(online, { nodes, corosync });
    },
    forceQuorum(quorate) {
      forcedQuorum = quorate;
    },
    now: timeline.now,
    elapsedMs: () => timeline.now() - start,
    node,
    guestsOn: (name) => guestsByNode.get(name) ?? [],
    storagesOn: (name) => scenario.storages.filter(isOnNode(name)).filter(({ deleted }) => !deleted),
    networksOn: (name) =>
      scenario.networks
        .filter(isOnNode(name))
        .map((each) => (nodes.get(name)?.boots ? asEdited(each) : each))
        .map((each) =>
          each.name === nodes.get(name)?.bootFault?.missingBridge ? { ...each, pending: true } : each,
        ),
    onPower: (listener) => powerListeners.add(listener),
    setPower(changed, online) {
      changed.online = online;
      for (const listener of powerListeners) listener(changed);
    },
    recordViolation: (message) => violations.add(message),
  };
}

/**
 * Whether the cluster has quorum with `online` nodes up. Each node has one vote. In a cluster of N nodes, a
 * QDevice has one vote if N is even, and N - 1 votes if N is odd.
 */
export function haveQuorum(
  online: number,
  { nodes, corosync: { qdevice } }: Pick<Cluster, 'nodes' | 'corosync'>,
): boolean {
  const extra = qdevice === 'none' ? 0 : nodes.size % 2 === 0 ? 1 : nodes.size - 1;
  return (online + (qdevice === 'running' ? extra : 0)) * 2 > nodes.size + extra;
}
