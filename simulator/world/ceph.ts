import type { CephPoolSpecification, CephSpecification } from '../scenario/document.ts';
import type { Node } from './node.ts';

export const OSDS_PER_NODE = 2;

/** A Ceph cluster that runs on the Proxmox nodes. Each node holds at most one replica of an object. */
export interface Ceph {
  readonly pools: readonly CephPoolSpecification[];
  readonly nodes: readonly Node[];
  readonly monitors: readonly Node[];
  readonly managers: readonly Node[];
  readonly metadataServers: readonly Node[];
  /** The name of a node's CRUSH bucket, monitor and metadata server. */
  nameOf(node: Pick<Node, 'name'>): string;
  /** The name of an injected health warning, if any. `MGR_DOWN` stops all managers. */
  warning: string | undefined;
  /** The name of an injected health error, if any. */
  error: string | undefined;
  /** Whether Ceph's keys are from before the fix for CVE-2025-30156. */
  hasOldKeys: boolean;
  /** The cluster-wide OSD flags that an admin has set. They raise `OSDMAP_FLAGS`, and change nothing else. */
  flags: readonly string[];
  /** Rises with each change of `flags`. */
  osdMapEpoch: number;
  /** The mutes that have not lapsed, by the name of their health check. */
  readonly mutes: Map<string, Mute>;
  osdStateOf(node: Node): 'up' | 'down' | 'out';
  /** Returns the nodes whose OSDs are down while replicas are missing because of that. */
  down(): readonly Node[];
  /** Whether replicas are missing or out of date. */
  isDegraded(): boolean;
}

export interface Mute {
  /** Whether the mute outlasts every change of its health check. */
  readonly isSticky: boolean;
  /** Undefined if the mute has no time limit. */
  readonly endTime: number | undefined;
  /** The check's lowest count since the mute began. It is 0 for a sticky mute. */
  readonly count: number;
  /** The check's message when the mute began. It is empty for a sticky mute. */
  readonly summary: string;
}

/** Ceph's default for `mon_osd_down_out_interval`. */
const MARK_OUT_MS = 600_000;

export function createCeph(
  { pools, recoveryMs, monitors, managers, metadataServers, nameSuffix = '' }: CephSpecification,
  nodes: readonly Node[],
  now: () => number,
): Ceph {
  const osdStateOf = ({ online, bootFault, offlineSince }: Node) => {
    if (!bootFault?.osdsDown) return online ? 'up' : 'down';
    return now() < offlineSince + MARK_OUT_MS ? 'down' : 'out';
  };
  // Ceph replaces the replicas of OSDs that are out only if enough other hosts are left.
  const canReplace = () => {
    const hosts = nodes.filter((node) => osdStateOf(node) !== 'out').length;
    return pools.every(({ size }) => size <= hosts);
  };
  const down = () =>
    nodes.filter((node) => osdStateOf(node) === 'down' || (osdStateOf(node) === 'out' && !canReplace()));
  const isRecovering = (node: Node) => {
    const { boots, bootTime, offlineSince, osdsRepairedAt = 0 } = node;
    const changedAt =
      osdStateOf(node) === 'out' ? offlineSince + MARK_OUT_MS : Math.max(bootTime, osdsRepairedAt);
    return boots > 0 && now() < changedAt + recoveryMs;
  };
  const withMonitor = nodes.filter(({ name }) => monitors?.includes(name) ?? true);
  return {
    pools,
    nodes,
    monitors: withMonitor,
    // Proxmox creates a manager only with the first monitor.
    managers: managers ? nodes.filter(({ name }) => managers.includes(name)) : withMonitor.slice(0, 1),
    metadataServers: nodes.filter(({ name }) => metadataServers?.includes(name)),
    nameOf: ({ name }) => name + nameSuffix,
    warning: undefined,
    error: undefined,
    hasOldKeys: false,
    flags: [],
    osdMapEpoch: 100,
    mutes: new Map(),
    osdStateOf,
    down,
    isDegraded: () => down().length > 0 || nodes.some(isRecovering),
  };
}

/** Returns the pools that fall below `minSize` if this many nodes are offline. */
export function blockedPools({ pools }: Ceph, nodesDown: number): readonly CephPoolSpecification[] {
  return nodesDown === 0 ? [] : pools.filter(({ size, minSize }) => size - nodesDown < minSize);
}

export function hasMonitorQuorum({ monitors }: Ceph, monitorsUp: number): boolean {
  return monitorsUp * 2 > monitors.length;
}

/** Returns the node of the first manager that runs. */
export function activeManager({ managers, warning }: Ceph): Node | undefined {
  return warning === 'MGR_DOWN' ? undefined : managers.find(({ online }) => online);
}

/** Counts the nodes whose OSDs are in this state. */
export function countHosts({ nodes, osdStateOf }: Ceph, state: ReturnType<Ceph['osdStateOf']>): number {
  return nodes.filter((node) => osdStateOf(node) === state).length;
}
