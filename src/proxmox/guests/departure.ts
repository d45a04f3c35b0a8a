import { isLocal } from '../../balancing/constraints/volumes.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type {
  ExaminedGuest,
  GuestExamination,
  GuestVolume,
} from '../../balancing/model/guest-examination.ts';
import { ascending, getOrCreate } from '../../lib/collections.ts';
import { listOf } from '../../lib/fields.ts';
import { containerConfig, type GuestConfig, type GuestOnNode } from '../responses/guest-responses.ts';
import { apiPath, type Query } from '../responses/reader.ts';
import {
  type CachedReader,
  type CachedResponse,
  LONG_TTL_MS,
  PRESENT_AGE_MS,
  parsedOnce,
} from './response-cache.ts';
import { containerVolumes, nameOfVolume, pathsIn, sourceOf, volumeNamesIn } from './volume-value.ts';

/**
 * Reads what matters only if a guest leaves its node, so that a balanced cluster needs none of these requests
 * (docs/development/decisions/guest-cache.md#departures).
 */

export interface DepartureQuestion {
  readonly vmid: number;
  readonly examination: ExaminedGuest;
  /** Proxmox time, in milliseconds since the epoch. */
  readonly now: number;
  /** Whether every response must be new. Otherwise only those that would keep the guest in place are read again. */
  readonly isFresh: boolean;
}

/** The part of the latest inventory that tells where guests and volumes are. */
export type Layout = Pick<Cluster, 'storages'> & { readonly guests: readonly GuestOnNode[] };

export function layoutOf({ guests, unreadable, storages }: Cluster): Layout {
  const known = guests.map(({ vmid, type, node }) => ({ vmid, type, node }));
  // An unreadable guest may be of either type.
  const untyped = unreadable.flatMap(({ vmid, node }) =>
    (['qemu', 'lxc'] as const).map((type) => ({ vmid, type, node })),
  );
  return { storages, guests: [...known, ...untyped].sort(ascending(({ vmid }) => vmid)) };
}

type ReaderFor = (maxAgeMs: number) => CachedReader;

/**
 * Adds the volumes that a container's pending change removes, and the neighbours that use the guest's local disks.
 * Returns the given examination itself if there is nothing to add.
 */
export async function examineDeparture(
  { vmid, examination, isFresh }: DepartureQuestion,
  { guests, storages }: Layout,
  readerFor: ReaderFor,
): Promise<GuestExamination> {
  const guest = guests.find((each) => each.vmid === vmid);
  if (guest === undefined) return examination;
  /** Repeats a search with new responses unless it is empty. Undefined stands for a failed read. */
  async function confirmed<T>(find: (cached: CachedReader) => Promise<readonly T[] | undefined>) {
    const found = isFresh ? undefined : await find(readerFor(LONG_TTL_MS));
    return found?.length === 0 ? found : await find(readerFor(PRESENT_AGE_MS));
  }

  const removed =
    guest.type === 'lxc' ? await confirmed((each) => removedVolumes(guest, examination, each)) : [];
  if (removed === undefined)
    return { kind: 'Unread', detail: 'the request for its current configuration has failed' };
  const volumes = [...examination.volumes, ...removed];
  const index = { storage: (name: string) => storages.find((each) => each.name === name) };
  const disks = volumes.filter((volume) => volume.kind === 'Disk' && isLocal(volume, index));
  const neighbours =
    disks.length === 0 ? [] : guests.filter((each) => each.node === guest.node && each.vmid !== vmid);
  const uses = await Promise.all(
    neighbours.map(async (neighbour) => ({
      user: neighbour.vmid,
      used: await confirmed((cached) => disksUsedBy(neighbour, disks, cached, readerFor)),
    })),
  );
  const unread = uses.find(({ used }) => used === undefined);
  const isBorrowed = uses.some(({ used }) => used?.length);
  if (unread && !isBorrowed) {
    const detail = `the request for the configuration of guest ${unread.user}, which may use its local disks, has failed`;
    return { kind: 'Unread', detail };
  }
  if (!isBorrowed && removed.length === 0) return examination;
  const withUser = (volume: GuestVolume): GuestVolume => {
    const usedBy = uses.find(({ used }) => used?.includes(volume))?.user;
    return usedBy === undefined ? volume : { ...volume, fixed: 'Borrowed', usedBy };
  };
  return { ...examination, volumes: volumes.map(withUser) };
}

type ConfigView = 'Current' | 'Pending';

/** Returns the node, the path and the query under which the response cache has a guest's configuration. */
export function configRequest(
  { node, type, vmid }: GuestOnNode,
  view: ConfigView,
): readonly [string, string, Query] {
  return [node, apiPath(type, vmid, 'config'), view === 'Current' ? { current: 1 } : {}];
}

function readConfig(guest: GuestOnNode, cached: CachedReader, view: ConfigView) {
  return cached.ofNode(...configRequest(guest, view));
}

/** A guest that has left its node, or was deleted, has no options there. Undefined if the read has failed. */
function configIn(response: CachedResponse): GuestConfig | undefined {
  return response.kind === 'Missing' ? {} : validConfigIn(response);
}

const validConfigIn = parsedOnce(containerConfig, (config) => config);

/** Proxmox still checks and copies a container's volume whose removal is pending. */
async function removedVolumes(container: GuestOnNode, { volumes }: ExaminedGuest, cached: CachedReader) {
  const config = configIn(await readConfig(container, cached, 'Current'));
  const isRemoved = ({ volume }: GuestVolume) =>
    !volumes.some((each) => each.volume === volume && each.kind !== 'SharedMount');
  return config && containerVolumes(container.vmid, config).filter(isRemoved);
}

/** Every guest that leaves a node asks for the sources of the same neighbours. */
const knownSources = new WeakMap<GuestConfig, readonly string[]>();

async function disksUsedBy(
  neighbour: GuestOnNode,
  disks: readonly GuestVolume[],
  cached: CachedReader,
  readerFor: ReaderFor,
): Promise<readonly GuestVolume[] | undefined> {
  const response = await readConfig(neighbour, cached, 'Current');
  const current = configIn(response);
  const needsPending = current && neighbour.type === 'lxc' && response.kind === 'Data';
  const pending = needsPending ? await readPending(neighbour, current, readerFor) : {};
  if (current === undefined || pending === undefined) return undefined;
  const sources = [current, pending].flatMap((each) =>
    getOrCreate(knownSources, each, () => sourcesIn(each)),
  );
  const names = sources.flatMap(volumeNamesIn);
  return disks.filter(({ volume }) => sources.includes(volume) || names.includes(nameOfVolume(volume)));
}

/** Proxmox's digest covers the pending changes, so an old response serves as long as the digest is the same. */
async function readPending(container: GuestOnNode, { digest }: GuestConfig, readerFor: ReaderFor) {
  const old = configIn(await readConfig(container, readerFor(LONG_TTL_MS), 'Pending'));
  return old && old.digest === digest
    ? old
    : configIn(await readConfig(container, readerFor(PRESENT_AGE_MS), 'Pending'));
}

const ATTACHED = /^(?:rootfs|(?:ide|sata|scsi|virtio|efidisk|tpmstate|mp|dev)\d+)$/;

/** Returns the volume IDs and the paths of the node that a guest uses. */
function sourcesIn(config: GuestConfig): readonly string[] {
  const attached = Object.entries(config).flatMap(([key, value]) =>
    ATTACHED.test(key) ? sourceOf(String(value)) : [],
  );
  const rawMounts = listOf(config.lxc).flatMap((pair) => {
    const [key, value] = listOf(pair);
    return key === 'lxc.mount.entry' ? String(value).split(/\s/, 1) : [];
  });
  return [...attached, ...rawMounts, ...pathsIn(String(config.args ?? ''))];
}
