import { startBackup } from '../../../simulator/guests/backup.ts';
import type { NodeDocument } from '../../../simulator/scenario/document.ts';
import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import { GIB } from '../../../src/lib/bytes.ts';
import { ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import type { SiteWithPast } from './site-with-past.ts';

/** OpenZFS 2.3 lets the cache take all memory but 1 GiB, unless the installer has capped it. */
export const SMALL_UNCAPPED_CACHE = { zfsCache: '63Gi', zfsCacheAtStart: '1Gi' } as const;

/** Returns nodes of 64 GiB with so many VMs of 8 GiB. Four VMs and the host need half of a node. */
export function labOf(
  counts: readonly number[],
  traitsOf: (position: number) => Partial<NodeDocument>,
  version = '9.2',
) {
  const guests = counts.flatMap((length, position) =>
    Array.from({ length }, (_, at) =>
      vm(100 * (position + 1) + at, `pve${position + 1}`, 8, { demand: { cpu: 0.1, memory: '7600Mi' } }),
    ),
  );
  const nodes = counts.map((_, position) => ({
    name: `pve${position + 1}`,
    cpus: 16,
    memory: '64Gi',
    ...traitsOf(position),
  }));
  return ordinaryCluster(guests, { cluster: { name: 'lab', version }, nodes });
}

/** Starts a backup of a node's first guest, which fills the node's cache by 4 GiB a minute. */
export function backUpFirstGuest(
  { proxmox: { cluster } }: { readonly proxmox: Pick<SiteWithPast['proxmox'], 'cluster'> },
  name: string,
  minutes: number,
): void {
  const guests = [...cluster.guestsOn(name)].slice(0, 1);
  const backup = {
    node: cluster.node(name),
    guests,
    mode: 'snapshot',
    durationMs: minutes * 60_000,
  } as const;
  startBackup(cluster, backup, String(guests[0]?.vmid));
}

/** Sets what a node uses besides its guests and its cache. */
export function setHostMemory({ proxmox }: SiteWithPast, name: string, gib: number): void {
  const node = proxmox.cluster.node(name);
  Object.assign(node, { base: { ...node.base, memoryBytes: gib * GIB } });
}

export function warningsOf({ api }: SiteWithPast): readonly string[] {
  return api
    .all<KubernetesObject & { readonly type: string; readonly reason: string; readonly note: string }>(
      'Event',
    )
    .filter(({ type }) => type === 'Warning')
    .map(({ reason, note }) => `${reason}: ${note}`);
}
