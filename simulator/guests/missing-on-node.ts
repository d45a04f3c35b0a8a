import { constantDemand } from '../scenario/demand.ts';
import type { Cluster } from '../world/cluster.ts';
import type { Guest } from '../world/guest.ts';
import { hasMemoryFor } from '../world/load.ts';
import type { Node } from '../world/node.ts';

/** Returns the errors of `qm start` if the node lacks hardware that the VM needs, or else undefined. */
export function missingHardware(cluster: Cluster, guest: Guest, node: Node): readonly string[] | undefined {
  const { config } = guest;
  if (vcpusOf(guest) > node.cpus) return [`MAX ${node.cpus} vcpus allowed per VM on this node`];
  const numa = hostNumaNodes(guest).find((each) => each >= node.sockets);
  if (numa !== undefined) return [`host NUMA node${numa} doesn't exist`];
  if (pinnedCpus(guest)?.every((cpu) => cpu >= node.cpus)) {
    return [
      "taskset: failed to set pid 0's affinity: Invalid argument",
      'start failed: QEMU exited with code 1',
    ];
  }
  if (config.hugepages === undefined) return undefined;
  const hasGigabytePages = node.cpuFlags.split(' ').includes('pdpe1gb');
  if (String(config.hugepages) === '1024' && !hasGigabytePages) {
    return ["your system doesn't support hugepages of 1024 MB"];
  }
  const isWholeGib = (guest.memoryBytes / Number(config.sockets ?? 1)) % 2 ** 30 === 0;
  const takesGigabytePages = String(config.hugepages) !== '2' && hasGigabytePages && isWholeGib;
  if (takesGigabytePages && !node.gigabytePages) return ['hugepage allocation failed'];
  // Check against the VM's full memory size, because QEMU allocates all of a VM's huge pages at startup.
  const full = { ...guest, memoryDemand: constantDemand(guest.memoryBytes) };
  return hasMemoryFor(cluster, node, full) ? undefined : ['hugepage allocation failed'];
}

/** Returns the VM's maximum number of vCPUs, including hot-pluggable ones. */
function vcpusOf({ config, cpus }: Guest): number {
  return Number(config.sockets ?? 1) * Number(config.cores ?? cpus);
}

/** Returns the host NUMA nodes that the VM is bound to. QEMU uses the binding only if `numa` is enabled. */
function hostNumaNodes({ config }: Guest): readonly number[] {
  if (!Number(config.numa ?? 0)) return [];
  return Object.entries(config).flatMap(([key, value]) => {
    const nodes = /^numa\d+$/.test(key) ? /hostnodes=([\d;-]+)/.exec(String(value))?.[1] : undefined;
    return nodes === undefined ? [] : nodes.split(/[;-]/).map(Number);
  });
}

/** Returns the first and last CPU of each range in the VM's `affinity`. */
function pinnedCpus({ config }: Guest): readonly number[] | undefined {
  return config.affinity === undefined ? undefined : String(config.affinity).split(/[,-]/).map(Number);
}

/** Returns the start error if the node lacks the guest's `hookscript` or one of its `cicustom` files. */
export function snippetError(
  cluster: Cluster,
  guest: Guest,
  node: string,
  option: 'hookscript' | 'cicustom',
): string | undefined {
  const files = String(guest.config[option] ?? '')
    .split(/[=,]/)
    .map((part) => [part, ...part.split(':snippets/')]);
  const [volume] =
    files.find(([, storage, file]) =>
      cluster.scenario.storages
        .find(({ name }) => name === storage)
        ?.snippets?.every(({ name, nodes }) => name !== file || nodes?.includes(node) === false),
    ) ?? [];
  if (volume === undefined) return undefined;
  return option === 'hookscript'
    ? `hookscript error for ${guest.vmid} on pre-start: script '${volume}' does not exist`
    : `volume '${volume}' does not exist`;
}
