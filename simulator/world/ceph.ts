import type { CephPoolSpecification, CephSpecification } from '../scenario/document.ts';
import type { Node } from './node.ts';

/** A Ceph cluster that runs on the Proxmox nodes. Each node holds at most one replica of an object. */
export interface Ceph {
  readonly pools: readonly CephPoolSpecification[];
  readonly nodes: readonly Node[];
  readonly monitors: readonly Node[];
  readonly metadataServers: readonly Node[];
  /** The name of a node's CRUSH bucket, monitor and metadata server. */
  nameOf(node: Pick<Node, 'name'>): string;
  /** The name of an injected health warning, if any. */
  warning: string | undefined;
  /** Returns the offline nodes, whose OSDs and monitors are down. */
  down(): readonly Node[];
  /** Whether replicas are missing or out of date. */
  isDegraded(): boolean;
}

export function createCeph(
  { pools, recoveryMs, monitors, metadataServers, nameSuffix = '' }: CephSpecification,
  nodes: readonly Node[],
  now: () => number,
): Ceph {
  const down = () => nodes.filter(({ online }) => !online);
  const isRecovering = ({ boots, bootTime }: Node) => boots > 0 && now() < bootTime + recoveryMs;
  return {
    pools,
    nodes,
    monitors: nodes.filter(({ name }) => monitors?.includes(name) ?? true),
    metadataServers: nodes.filter(({ name }) => metadataServers?.includes(name)),
    nameOf: ({ name }) => name + nameSuffix,
    warning: undefined,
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
