import { type ClusterNode, onlineNodes } from '../../balancing/model/cluster.ts';
import { isRecent } from '../../lib/clock.ts';
import { isOperatorError } from '../../lib/errors.ts';
import { guestResource, type ResourceEntry } from '../responses/cluster-resources.ts';
import { apiPath, type BoundReader, orError } from '../responses/reader.ts';
import { anyOf, BYTES, DIGITS, list, matches, object, VMID } from '../responses/schema.ts';
import { residentEstimator } from './resident-memory.ts';

/**
 * GET /nodes/{node}/qemu. We omit the `full` parameter, so `mem` is derived from the QEMU process, rather
 * than from the guest's balloon driver. A newer node behind an older endpoint has the exact `memhost`.
 */
const vmList = list(object({ vmid: anyOf(VMID, DIGITS) }, { mem: BYTES, memhost: BYTES }));

/**
 * How long a VM's host memory use is cached. Caching is safe because QEMU rarely frees memory, and any growth
 * also shows in the `mem` value that the guest reports.
 */
const MAX_AGE_MS = 240_000;
/**
 * A VM's host memory use is read every time until the VM reaches this uptime, because Windows touches all its
 * memory while it boots.
 */
const MIN_UPTIME_SECONDS = 300;

interface NodeReading {
  readonly time: number;
  /** The listed memory by VMID. It is undefined if the node omitted the VM or reported no memory for it. */
  readonly bytes: ReadonlyMap<number, number | undefined>;
  readonly isExact: boolean;
}

export type HostMemory = ReturnType<typeof createHostMemory>;

/**
 * Supplies `memhost`, the host memory that a VM uses, for Proxmox VE 8 and older. In those versions,
 * /cluster/resources reports only the memory use seen inside the guest. A VM with Windows or a large page
 * cache needs far more memory than that on a migration target.
 */
export function createHostMemory() {
  const byNode = new Map<string, NodeReading>();
  /** What KSM saves on each node, which /cluster/resources does not report. */
  let ksmBytes: ReadonlyMap<string, number> = new Map();
  let isNew = true;

  return {
    /** Whether `refresh` has never run. */
    isNew: () => isNew,
    /**
     * Reads the nodes whose values are missing or stale, with one request each.
     *
     * @returns The error message for each node that could not be read.
     */
    async refresh(
      reader: BoundReader,
      resources: readonly ResourceEntry[],
      nodes: readonly string[],
      now: number,
    ): Promise<ReadonlyMap<string, string>> {
      isNew = false;
      const vmsByNode = Map.groupBy(resources.flatMap(vmWithoutHostMemory), ({ node }) => node);
      for (const node of byNode.keys()) if (!vmsByNode.has(node)) byNode.delete(node);
      const failures = new Map<string, string>();

      async function read(node: string): Promise<void> {
        const [vms = [], known] = [vmsByNode.get(node), byNode.get(node)];
        const isFresh = known !== undefined && isRecent(known.time, now, MAX_AGE_MS);
        const isCurrent = vms.every(
          ({ vmid, uptime = 0 }) =>
            known?.bytes.get(vmid) !== undefined && isFresh && uptime >= MIN_UPTIME_SECONDS,
        );
        if (isCurrent) return;
        const response = await orError(reader.read(vmList, apiPath('nodes', node, 'qemu')), reader.signal);
        if (isOperatorError(response)) {
          // `NotImplemented` comes from older cluster snapshots, which did not record this response.
          if (response.code !== 'NotImplemented') failures.set(node, response.message);
          return;
        }
        const listed = new Map(response.data.map(({ vmid, mem, memhost }) => [Number(vmid), memhost || mem]));
        byNode.set(node, {
          time: now,
          isExact: response.data.some(({ memhost }) => memhost !== undefined),
          bytes: new Map(vms.map(({ vmid }) => [vmid, listed.get(vmid) || undefined])),
        });
      }

      await Promise.all(nodes.map(read));
      return failures;
    },
    /**
     * Adds `memhost` to the VMs' entries. The guest's own `mem` is used if it is higher.
     *
     * @param nodes The nodes, if their status has just been read.
     */
    apply(resources: readonly ResourceEntry[], nodes?: readonly ClusterNode[]): readonly ResourceEntry[] {
      if (nodes)
        ksmBytes = new Map(onlineNodes({ nodes }).map(({ name, stats }) => [name, stats.ksmSharedBytes]));
      // A node in maintenance may run VMs, but is not read.
      const skipped = (nodes ?? [])
        .filter(({ availability }) => availability === 'Maintenance')
        .map(({ name }) => name);
      if (byNode.size === 0 && skipped.length === 0) return resources;
      const usedBytes = new Map(
        resources.filter(({ type }) => type === 'node').map(({ node, mem }) => [node, mem]),
      );
      const hostBytes = new Map<ResourceEntry, number>();
      for (const [node, entries] of Map.groupBy(resources.flatMap(vmWithoutHostMemory), (vm) => vm.node)) {
        const reading = byNode.get(node);
        const vms = entries
          .filter(({ vmid }) => reading?.bytes.has(vmid) || skipped.includes(node))
          .map((vm) => ({ vm, listedBytes: reading?.bytes.get(vm.vmid) ?? 0, maxBytes: vm.maxmem ?? 0 }));
        const used = usedBytes.get(node);
        const estimate = residentEstimator(
          vms,
          matches(BYTES, used) ? used + (ksmBytes.get(node) ?? 0) : undefined,
        );
        for (const each of vms) {
          // Until its node reports a value, assume that the VM uses all of its configured memory.
          const bytes = (reading?.isExact ? each.listedBytes : estimate(each)) || each.maxBytes;
          if (bytes > 0) hostBytes.set(each.vm, Math.max(bytes, each.vm.mem ?? 0));
        }
      }
      return resources.map((entry) => {
        const memhost = hostBytes.get(entry);
        return memhost === undefined ? entry : { ...entry, memhost };
      });
    },
  };
}

function vmWithoutHostMemory(entry: ResourceEntry) {
  const isActive = entry.type === 'qemu' && entry.status !== 'stopped' && entry.status !== 'unknown';
  return isActive && !entry.memhost && matches(guestResource, entry) ? [entry] : [];
}
