import { unique } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { replicasLeft } from './ceph-replicas.ts';
import {
  adviseUnsetting,
  type CephDaemon,
  type CephPool,
  type CephState,
  daemonsOn,
  type HangingFlag,
  type Osd,
} from './ceph-state.ts';
import { type Outage, type OutageFinding, type Reading, unreadableFinding } from './outage.ts';

type Finding = Omit<OutageFinding, 'subject'>;
type IsDown = (daemon: CephDaemon) => boolean;

/** The health check that Ceph raises while a file system has no metadata server. */
export const NO_MDS_CHECK = 'MDS_ALL_DOWN';
/** The health check for flags on single OSDs, CRUSH buckets and device classes. */
const GROUP_FLAGS_CHECK = 'OSD_FLAGS';
/** The internal pools of the Ceph manager. No guest depends on them. */
const MANAGER_POOLS = ['.mgr', 'device_health_metrics'];

/** Checks that Ceph keeps serving I/O. A node that is only a Ceph client may shut down in any Ceph state. */
export function assessCeph(
  outage: Outage,
  reading: Reading<CephState | undefined>,
): readonly OutageFinding[] {
  if (reading.kind === 'Unreadable') return [unreadableFinding('Ceph', "Ceph's state", reading.detail)];
  const ceph = reading.value;
  if (ceph === undefined) return [];
  const findings = outage.kind === 'Planned' ? assessShutdown(outage, ceph) : assessFailure(outage, ceph);
  return findings.map((finding) => {
    const isAccepted = finding.check !== undefined && outage.ignoredCephWarnings?.includes(finding.check);
    return { ...finding, subject: 'Ceph', verdict: isAccepted ? 'Safe' : finding.verdict };
  });
}

/**
 * Whether the nodes may hold Ceph data. Also true if an OSD's host name matches no Proxmox node: the name
 * could be an alias of one of these nodes, or belong to a VM that runs on one of them.
 */
function mayHoldData({ osds }: Pick<CephState, 'osds'>, nodes: readonly string[]): boolean {
  return osds.some(({ host = '', isOnNode, isIn, isUp }) => (isOnNode ? nodes.includes(host) : isIn || isUp));
}

function assessShutdown({ nodes }: Outage, ceph: CephState): readonly Finding[] {
  const hasData = mayHoldData(ceph, nodes);
  const hasService = [...ceph.monitors, ...ceph.metadataServers].some(({ host, isUp }) =>
    host === undefined ? isUp : nodes.includes(host),
  );
  if (!hasData && !hasService) return [];
  const health = ceph.health.map(
    ({ weight, message, check, remedy }): Finding => ({
      verdict: weight === 'Harmless' ? 'Safe' : 'Unsafe',
      message,
      ...(weight === 'Doubtful' && check !== undefined && { check }),
      ...(remedy !== undefined && { remedy }),
    }),
  );
  // Ceph looks healthy between two steps of a rolling restart, so running tasks are checked too.
  const restarts = ceph.restartTasks.map(
    (task): Finding => ({ verdict: 'Unsafe', message: `The task ${task} stops Ceph daemons` }),
  );
  const found = [
    ...assessRedundancy(hasData ? ceph : { ...ceph, pools: [] }, nodes),
    ...health,
    ...mutedGroupFlagFindings(ceph, nodes),
    ...restarts,
  ];
  const isDecided = found.some(({ verdict, check }) => verdict === 'Unsafe' && check === undefined);
  return isDecided ? found : [...found, ...stopCheckFindings(ceph, nodes)];
}

function assessFailure({ nodes }: Outage, ceph: CephState): readonly Finding[] {
  const pools = ceph.pools.filter(({ name }) => !MANAGER_POOLS.includes(name));
  const degraded = mayHoldData(ceph, nodes) ? ceph.health.filter(({ weight }) => weight === 'Unsafe') : [];
  // Guests survive the loss of a node even if its OSDs cannot rejoin.
  const flags = (ceph.hangingFlags ?? []).filter(({ name }) => name !== 'noup');
  return [
    ...flagFindings(flags, ceph.osds, nodes),
    ...assessRedundancy({ ...ceph, pools }, nodes),
    ...degraded.map(
      ({ message }): Finding => ({
        verdict: 'Unknown',
        message: `${message}, so some data may have no replica to spare`,
      }),
    ),
  ];
}

const FLAG_EFFECTS: Readonly<Record<HangingFlag['name'], string>> = {
  pause: 'The flag pause is set, so Ceph serves nothing even now',
  nodown: 'The flag nodown is set, so Ceph waits for lost OSDs instead of using the other replicas',
  noup: "The flag noup is set, so the node's OSDs could not rejoin",
};

/** Reports the flags on the nodes' running OSDs that a mute hides. Admins mute their check for `noout` on one host. */
function mutedGroupFlagFindings(
  { hangingFlags = [], osds, health }: CephState,
  nodes: readonly string[],
): readonly Finding[] {
  if (health.some(({ check }) => check === GROUP_FLAGS_CHECK)) return [];
  const flags = hangingFlags.filter(({ group }) => group !== undefined);
  const running = osds.filter(({ isUp }) => isUp);
  return flagFindings(flags, running, nodes).map((finding) => ({ ...finding, check: GROUP_FLAGS_CHECK }));
}

/** Reports the flags that take effect when the nodes go down. Its remedy unsets them for all nodes at once. */
function flagFindings(
  hangingFlags: readonly HangingFlag[],
  osds: readonly Osd[],
  nodes: readonly string[],
): readonly Finding[] {
  const isHitBy = (flag: HangingFlag) =>
    flag.name === 'pause' || mayHoldData({ osds: osds.filter((osd) => hasFlag(osd, flag)) }, nodes);
  const names = unique(hangingFlags.filter(isHitBy).map(({ name }) => name));
  return names.map((name) => ({
    verdict: 'Unsafe',
    message: FLAG_EFFECTS[name],
    remedy: adviseUnsetting(hangingFlags),
  }));
}

function hasFlag({ name, deviceClass, buckets }: Osd, { group }: HangingFlag): boolean {
  return group === undefined || [name, deviceClass, ...buckets.map((bucket) => bucket.name)].includes(group);
}

/**
 * Reports the results of Ceph's `ok-to-stop` checks. Each check covers only one daemon, so `assessRedundancy`
 * is still needed for the loss of a whole node.
 */
function stopCheckFindings(ceph: CephState, nodes: readonly string[]): readonly Finding[] {
  return daemonsOn(ceph, nodes).flatMap((name): readonly Finding[] => {
    const reading = ceph.stopChecks[name];
    if (reading?.kind !== 'Read') {
      return [unreadableFinding('Ceph', `Ceph's ok-to-stop for ${name}`, reading?.detail ?? 'no response')];
    }
    const { isSafe, detail } = reading.value;
    const message = `Ceph reports that ${name} is not ok to stop${detail === '' ? '' : ` (${detail})`}`;
    return isSafe
      ? []
      : [{ verdict: 'Unsafe', message, ...(name.startsWith('mds.') && { check: NO_MDS_CHECK }) }];
  });
}

/**
 * Checks that enough monitors, replicas and metadata servers remain. The verdict is `Unknown` if it depends
 * on a daemon whose host is unknown.
 */
function assessRedundancy(ceph: CephState, nodes: readonly string[]): readonly Finding[] {
  const stops: IsDown = ({ host }) => host !== undefined && nodes.includes(host);
  const isDown: IsDown = (daemon) => !daemon.isUp || stops(daemon);
  const unlocated = [...ceph.monitors, ...ceph.osds, ...ceph.metadataServers].filter(
    ({ host, isUp }) => isUp && host === undefined,
  );
  const counts = [
    (down: IsDown) => monitorFinding(ceph, nodes, down),
    ...ceph.pools.map((pool) => (down: IsDown) => poolFinding(ceph, pool, down)),
    (down: IsDown) => metadataServerFinding(ceph, down),
  ];
  return counts.flatMap((count): readonly Finding[] => {
    const finding = count(isDown);
    if (finding?.verdict === 'Unknown') return [finding];
    if (finding) {
      const isPermanent = count(stops) !== undefined;
      return [
        isPermanent ? { ...finding, isPermanent } : { ...finding, remedy: 'bring the stopped daemons back' },
      ];
    }
    if (unlocated.length === 0 || !count((daemon) => isDown(daemon) || daemon.host === undefined)) return [];
    const message = `The host of ${abbreviateList(unlocated.map(({ name }) => name))} is unknown`;
    return [{ verdict: 'Unknown', message, remedy: 'connect to a node on which Ceph is installed' }];
  });
}

function monitorFinding(
  { monitors }: CephState,
  nodes: readonly string[],
  isDown: IsDown,
): Finding | undefined {
  const left = monitors.filter((monitor) => !isDown(monitor)).length;
  if (left * 2 > monitors.length) return undefined;
  const message = `Without ${abbreviateList(nodes)}, Ceph would have ${left} of ${monitors.length} monitors, and stop`;
  return { verdict: 'Unsafe', message, remedy: 'add monitors on other nodes' };
}

function poolFinding({ osds, pools }: CephState, pool: CephPool, isDown: IsDown): Finding | undefined {
  const { name, size, minSize } = pool;
  const left = replicasLeft(pool, osds, isDown);
  if (left === undefined) {
    const message = `It is unknown which OSDs hold Ceph's pool ${name}`;
    return { verdict: 'Unknown', message, remedy: 'check its CRUSH rule' };
  }
  if (left >= minSize) return undefined;
  const keepsOtherPool = pools.some((other) => (replicasLeft(other, osds, isDown) ?? 0) >= other.minSize);
  const larger = size + minSize - left;
  const isEnough = (replicasLeft({ ...pool, size: larger }, osds, isDown) ?? 0) >= minSize;
  return {
    verdict: 'Unsafe',
    message: `Ceph's pool ${name} would have ${left} of ${size} replicas, and stops below its min_size of ${minSize}`,
    remedy: isEnough ? `raise its size to ${larger}` : 'spread its replicas over more nodes',
    ...(keepsOtherPool && { affectedPart: `pool ${name}` }),
  };
}

function metadataServerFinding({ metadataServers }: CephState, isDown: IsDown): Finding | undefined {
  const needed = metadataServers.filter(({ isActive }) => isActive).length;
  const left = metadataServers.filter((server) => !isDown(server)).length;
  if (left >= needed) return undefined;
  const message = `CephFS would have ${left} of the ${needed} metadata servers that it needs`;
  return {
    verdict: 'Unsafe',
    message,
    remedy: 'add a standby MDS on another node',
    check: NO_MDS_CHECK,
    affectedPart: 'CephFS',
  };
}
