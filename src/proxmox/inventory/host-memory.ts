import { isRecent } from '../../lib/clock.ts';
import { isOperatorError, messageOf } from '../../lib/errors.ts';
import { guestResource, type ResourceEntry } from '../responses/cluster-resources.ts';
import { apiPath, type BoundReader } from '../responses/reader.ts';
import { anyOf, BYTES, DIGITS, list, matches, object, VMID } from '../responses/schema.ts';

/**
 * GET /nodes/{node}/qemu. We omit the `full` parameter, so `mem` is the host memory that the QEMU process
 * uses, rather than the value from the guest's balloon driver.
 */
const vmList = list(object({ vmid: anyOf(VMID, DIGITS) }, { mem: BYTES }));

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
  /** The host memory by VMID. It is undefined if the node omitted the VM or reported no memory for it. */
  readonly bytes: ReadonlyMap<number, number | undefined>;
}

export type HostMemory = ReturnType<typeof createHostMemory>;

/**
 * Supplies `memhost`, the host memory that a VM uses, for Proxmox VE 8 and older. In those versions,
 * /cluster/resources reports only the memory use seen inside the guest. A VM with Windows or a large page
 * cache needs far more memory than that on a migration target.
 */
export function createHostMemory() {
  const byNode = new Map<string, NodeReading>();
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
        try {
          const { data } = await reader.read(vmList, apiPath('nodes', node, 'qemu'));
          const listed = new Map(data.map(({ vmid, mem }) => [Number(vmid), mem]));
          byNode.set(node, {
            time: now,
            bytes: new Map(vms.map(({ vmid }) => [vmid, listed.get(vmid) || undefined])),
          });
        } catch (error) {
          if (reader.signal.aborted || !isOperatorError(error)) throw error;
          // Ignore `NotImplemented`, which comes from older cluster snapshots that did not record this
          // response.
          if (error.code !== 'NotImplemented') failures.set(node, messageOf(error));
        }
      }

      await Promise.all(nodes.map(read));
      return failures;
    },
    /**
     * Adds the cached `memhost` values to the VMs' entries. These values tend to be too low, so the guest's
     * `mem` is used if it is higher.
     *
     * @param skipped The nodes that may run VMs, but that `refresh` was not asked to read.
     */
    apply(resources: readonly ResourceEntry[], skipped: readonly string[] = []): readonly ResourceEntry[] {
      if (byNode.size === 0 && skipped.length === 0) return resources;
      return resources.map((entry) => {
        const [vm] = vmWithoutHostMemory(entry);
        const known = vm && byNode.get(vm.node)?.bytes;
        if (!vm || !(known?.has(vm.vmid) || skipped.includes(vm.node))) return entry;
        // Until its node reports a value, assume that the VM uses all of its configured memory.
        const bytes = known?.get(vm.vmid) ?? vm.maxmem;
        return bytes ? { ...entry, memhost: Math.max(bytes, vm.mem ?? 0) } : entry;
      });
    },
  };
}

function vmWithoutHostMemory(entry: ResourceEntry) {
  const isActive = entry.type === 'qemu' && entry.status !== 'stopped' && entry.status !== 'unknown';
  return isActive && !entry.memhost && matches(guestResource, entry) ? [entry] : [];
}
