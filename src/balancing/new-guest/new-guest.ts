import { sumBy } from '../../lib/collections.ts';
import { isVolumeUsed, knownBytes } from '../constraints/volumes.ts';
import { nodesWithGuests } from '../load/load.ts';
import { type Cluster, examined, type Guest, onlineNodes } from '../model/cluster.ts';
import { type ExaminedGuest, isNeededToStart } from '../model/guest-examination.ts';
import { compareGuests, compareNames } from '../model/order.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { cloneRejections } from './clone.ts';

/**
 * The description of a guest that does not exist yet. Unset fields default to the values of the `like` guest.
 */
export interface GuestRequest {
  readonly memoryBytes: number | undefined;
  readonly cpuCount: number | undefined;
  /** A single disk that replaces the disks of the `like` guest. Its size defaults to their total size. */
  readonly disk: { readonly storage: string; readonly bytes: number | undefined } | undefined;
  readonly tags: readonly string[] | undefined;
  readonly name?: string | undefined;
  readonly pool: string | undefined;
  /**
   * An existing guest to use as a model, preferably with its `examination` set. The new guest inherits the HA
   * rules of this guest.
   */
  readonly like: Guest | undefined;
  /** Whether the new guest is a clone of the `like` guest. Proxmox VE cannot clone to every node. */
  readonly isClone?: boolean;
}

/** A guest that has no node yet, and the cluster with that guest added to its HA rules. */
export interface ExpectedGuest {
  readonly cluster: Cluster;
  readonly guest: Guest;
}

/** The placeholder node name of a guest that has not been placed yet. */
const NOWHERE = '';

/**
 * Models the requested guest as running, with all of its configured memory in use. Its CPU utilisation is
 * copied from a running `like` guest, or else is the average of all running guests.
 */
export function modelNewGuest(
  cluster: Cluster,
  request: GuestRequest,
  settings: Pick<BalanceSettings, 'exclusions' | 'placement'>,
): ExpectedGuest {
  const { like } = request;
  const vmid = unusedVmid(cluster, settings);
  const memoryBytes = request.memoryBytes ?? like?.memoryMaxBytes ?? 0;
  const guest: Guest = {
    vmid,
    type: like?.type ?? 'qemu',
    name: request.name ?? like?.name ?? '',
    node: NOWHERE,
    status: 'running',
    template: false,
    lock: undefined,
    tags: request.tags ?? like?.tags ?? [],
    pool: request.pool ?? like?.pool,
    ha: like?.ha && { ...like.ha, state: 'started' },
    replicationTargets: undefined,
    activeTask: undefined,
    cpuUsedShare: like?.status === 'running' ? like.cpuUsedShare : averageCpuUse(cluster),
    cpuCount: request.cpuCount ?? like?.cpuCount ?? 0,
    memoryBytes,
    memoryHostBytes: memoryBytes,
    memoryMaxBytes: memoryBytes,
    uptimeSeconds: 0,
    settling: false,
    examination: examinationOf(cluster, request),
    hypothetical: { architecture: architectureFor(cluster, like) },
  };
  return { cluster: like === undefined ? cluster : withHaRulesOf(like.vmid, vmid, cluster), guest };
}

/** Places the new guest on the named node, and returns an identical guest to place next. */
export function modelNextGuest(expected: ExpectedGuest, name: string): ExpectedGuest {
  const { guest } = expected;
  const vmid = guest.vmid + 1;
  return { cluster: withHaRulesOf(guest.vmid, vmid, withGuestOn(expected, name)), guest: { ...guest, vmid } };
}

function withHaRulesOf(like: number, vmid: number, cluster: Cluster): Cluster {
  const rules = cluster.ha.rules.map((rule) =>
    rule.vmids.includes(like) ? { ...rule, vmids: [...rule.vmids, vmid] } : rule,
  );
  return { ...cluster, ha: { ...cluster.ha, rules } };
}

/** Returns the cluster with the guest running on the named node. */
export function withGuestOn({ cluster, guest }: ExpectedGuest, name: string): Cluster {
  const placed = { ...guest, node: name };
  const volumes = examined(guest)?.volumes ?? [];
  const storages = cluster.storages.map((storage) => {
    const added = sumBy(volumes, (each) => (each.storage === storage.name ? knownBytes(each) : 0));
    if (added === 0 || storage.fills === undefined) return storage;
    const fills = storage.fills.map((fill) =>
      fill.node === name ? { ...fill, usedBytes: fill.usedBytes + added } : fill,
    );
    return { ...storage, fills };
  });
  return {
    ...cluster,
    nodes: nodesWithGuests([placed], cluster.nodes),
    guests: [...cluster.guests, placed],
    storages,
  };
}

/** Returns the cluster with one copy of the guest on each named node. The copies have consecutive VMIDs. */
export function withGuestsOn({ cluster, guest }: ExpectedGuest, names: readonly string[]): Cluster {
  // For speed, start with an empty guest list and add the existing guests last. Each step copies the list.
  const added = names.reduce(modelNextGuest, { cluster: { ...cluster, guests: [] }, guest }).cluster;
  return { ...added, guests: [...cluster.guests, ...added.guests] };
}

/**
 * Adds the load that stopped guests would cause if they ran. A stopped guest may have just been created, and
 * will then probably start soon.
 */
export function withStoppedRunning(expected: ExpectedGuest): ExpectedGuest {
  const { cluster } = expected;
  const cpuUsedShare = averageCpuUse(cluster);
  const stopped = cluster.guests
    .filter(({ status, template }) => status === 'stopped' && !template)
    .map((guest) => ({ ...guest, cpuUsedShare, memoryBytes: guest.memoryMaxBytes }));
  return { ...expected, cluster: { ...cluster, nodes: nodesWithGuests(stopped, cluster.nodes) } };
}

/** Returns a VMID that no guest, rule or exclusion uses. */
function unusedVmid(
  { guests, unreadable, incoming, ha }: Cluster,
  { exclusions, placement }: Pick<BalanceSettings, 'exclusions' | 'placement'>,
): number {
  const known = [
    ...[guests, unreadable, incoming, ha.services].flatMap((list) => list.map(({ vmid }) => vmid)),
    ...ha.rules.flatMap(({ vmids }) => vmids),
    ...placement.rules.flatMap(({ guests: { vmids } }) => vmids),
    ...exclusions.vmids,
  ];
  return known.reduce((most, vmid) => Math.max(most, vmid), 99) + 1;
}

/**
 * Returns the CPU architecture of the `like` guest. Without a `like` guest, returns the architecture that
 * most guests have. Returns '' if the architecture is unknown.
 */
function architectureFor(cluster: Cluster, like: Guest | undefined): string {
  const known = new Map(onlineNodes(cluster).map(({ name, stats }) => [name, stats.architecture]));
  const [most] = [
    ...Map.groupBy(like === undefined ? cluster.guests : [like], ({ node }) => known.get(node) ?? ''),
  ].sort(([one, ofOne], [other, ofOther]) => ofOther.length - ofOne.length || compareNames(one, other));
  return most?.[0] ?? '';
}

function averageCpuUse({ guests }: Cluster): number {
  // The guests are sorted because floating-point sums depend on the order.
  const running = guests.filter(({ status }) => status === 'running').sort(compareGuests);
  const cpus = sumBy(running, ({ cpuCount }) => cpuCount);
  const busy = sumBy(running, ({ cpuCount, cpuUsedShare }) => cpuCount * cpuUsedShare);
  return cpus > 0 ? busy / cpus : 1;
}

const PLAIN_DISK = {
  kind: 'Disk',
  local: false,
  inSnapshot: false,
  replicated: false,
  fixed: undefined,
} as const;

function examinationOf(
  cluster: Cluster,
  { cpuCount, disk, like, isClone = false }: GuestRequest,
): ExaminedGuest {
  const known = like && examined(like);
  const disks = (known?.volumes ?? []).filter((volume) => volume.kind === 'Disk' && isVolumeUsed(volume));
  // A linked clone shares its disks with the template.
  const isLinked = isClone && like?.template === true && disk === undefined;
  const volumes = disk
    ? [{ key: 'disk', storage: disk.storage, bytes: disk.bytes ?? sumBy(disks, knownBytes) }]
    : disks.map((each) => ({ key: each.key, storage: each.storage, bytes: isLinked ? 0 : knownBytes(each) }));
  return {
    kind: 'Examined',
    // Proxmox's migration preconditions for the `like` guest do not apply to a new guest.
    allowedNodes: undefined,
    refusals: isClone && like !== undefined ? cloneRejections(cluster, like, disk?.storage) : [],
    dependents: undefined,
    devices: known?.devices ?? [],
    volumes: volumes.map((volume) => ({ ...PLAIN_DISK, ...volume, volume: volume.key })),
    // A new VM that uses the host CPU can start on any node.
    cpu: known?.cpu?.kind === 'Named' ? known.cpu : undefined,
    // The NUMA requirement is dropped, because Proxmox does not report the NUMA nodes of a host.
    needs: known?.needs && { ...known.needs, vcpus: cpuCount ?? known.needs.vcpus, numaNodes: 0 },
    lacks: known?.lacks.filter(isNeededToStart) ?? [],
  };
}
