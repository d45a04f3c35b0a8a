import { isLocalOrForbidden } from '../../../lib/local-error.ts';
import type { VirtualMachine } from '../../../proxmox/guests/guest.ts';
import type { ProxmoxCluster } from '../../../proxmox/proxmox-cluster.ts';
import { guestFromProviderId, type KubernetesNode } from '../model/kubernetes-node.ts';
import type { IdentifiedVm } from './match-nodes.ts';

export type IdentifyVms = ReturnType<typeof createVmIdentifier>;

const MAX_READS = 50;
/** How long a UUID is cached. Entries expire because a new VM may reuse a deleted VM's VMID. */
const MAX_AGE_MS = 600_000;
/** The delay before retrying a failed read, for example while the VM's host is down. */
const RETRY_MS = 30_000;
/**
 * Matches the `providerID` of a node that runs on another cloud. A node with any other `providerID`, such as
 * `talos://…`, may be a Proxmox guest.
 */
const OTHER_CLOUD =
  /^(?:aws|azure|digitalocean|equinixmetal|gce|hcloud|ibm|linode|oci|openstack|scaleway|vsphere|vultr):/;

interface KnownUuid {
  readonly uuid: string | undefined;
  readonly hasFailed: boolean;
  readonly dueAt: number;
}

/**
 * Creates the UUID reader for one Proxmox cluster. Each UUID takes one request, so the VMs that are most
 * likely to be Kubernetes nodes are read first.
 */
export function createVmIdentifier(proxmox: Pick<ProxmoxCluster, 'readSystemUuid'>, now: () => number) {
  const known = new Map<number, KnownUuid>();

  async function read(vm: VirtualMachine, signal: AbortSignal): Promise<void> {
    try {
      const uuid = await proxmox.readSystemUuid({ ...vm, type: 'qemu' }, signal);
      known.set(vm.vmid, { uuid, hasFailed: false, dueAt: now() + MAX_AGE_MS });
    } catch (error) {
      if (!isLocalOrForbidden(error)) throw error;
      const dueAt = now() + (error.code === 'Forbidden' ? MAX_AGE_MS : RETRY_MS);
      known.set(vm.vmid, { uuid: known.get(vm.vmid)?.uuid, hasFailed: true, dueAt });
    }
  }

  /** Reads the next batch. Returns all VMs whose UUID is known so far, and whether nothing is left to read. */
  return async (vms: readonly VirtualMachine[], nodes: readonly KubernetesNode[], signal: AbortSignal) => {
    const existing = new Set(vms.map(({ vmid }) => vmid));
    for (const vmid of known.keys()) if (!existing.has(vmid)) known.delete(vmid);
    const uuids = new Set([...known.values()].map(({ uuid }) => uuid));
    const isMissing = nodes.some(
      ({ systemUuid, providerId = '' }) =>
        systemUuid !== undefined && !uuids.has(systemUuid) && !OTHER_CLOUD.test(providerId),
    );
    const wanted = new Set(nodes.flatMap(({ systemUuid }) => systemUuid ?? []));
    const hints = new Set(nodes.flatMap((node) => [node.name, guestFromProviderId(node)]));
    const isProbable = ({ vmid, name }: VirtualMachine) =>
      wanted.has(known.get(vmid)?.uuid ?? '') || hints.has(name) || hints.has(String(vmid));
    const expired = vms.filter(({ vmid }) => now() >= (known.get(vmid)?.dueAt ?? Number.NEGATIVE_INFINITY));
    const others = isMissing ? expired.filter((vm) => !isProbable(vm)) : [];
    const due = [
      ...expired.filter(isProbable),
      ...others.filter(({ vmid }) => !known.has(vmid)),
      ...others.filter(({ vmid }) => known.get(vmid)?.hasFailed),
    ];
    await Promise.all(due.slice(0, MAX_READS).map((vm) => read(vm, signal)));
    const identified = vms.flatMap((vm): readonly IdentifiedVm[] => {
      const systemUuid = known.get(vm.vmid)?.uuid;
      return systemUuid === undefined ? [] : [{ ...vm, systemUuid }];
    });
    return { identified, isComplete: due.length <= MAX_READS };
  };
}
