import type { VirtualMachine } from '../../../proxmox/guests/guest.ts';
import type { NodeSource } from '../access/node-access.ts';
import { guestFromProviderId, type KubernetesNode } from '../model/kubernetes-node.ts';

/**
 * Matches Kubernetes nodes to guests by system UUID. Nodes are labelled and shut down based on the result, so
 * any conflicting evidence leaves a node unmatched.
 */

export interface IdentifiedVm extends VirtualMachine {
  /** The VM's SMBIOS system UUID, in lower case. */
  readonly systemUuid: string;
}

export interface NodeMatch {
  readonly node: KubernetesNode;
  /** The source that listed the node. */
  readonly source: NodeSource;
  /** The guest's VMID. Undefined if no identified VM matches, or if the match is ambiguous. */
  readonly vmid: number | undefined;
  /** The Proxmox node that hosts the guest. */
  readonly host?: string;
  /** Why the match is ambiguous, as a sentence without its period. */
  readonly doubt: string | undefined;
}

export function matchNodes(
  source: NodeSource,
  nodes: readonly KubernetesNode[],
  vms: readonly IdentifiedVm[],
): readonly NodeMatch[] {
  const nodesOf = Map.groupBy(nodes, ({ systemUuid }) => systemUuid);
  const vmsOf = Map.groupBy(vms, ({ systemUuid }) => systemUuid);
  return nodes.map((node) => {
    const same = vmsOf.get(node.systemUuid ?? '') ?? [];
    const running = same.filter(({ isRunning }) => isRunning);
    // Running VMs are preferred, because a restored backup has the same UUID as its original.
    const found = running.length > 0 ? running : same;
    const [vm] = found;
    if (vm === undefined) return { node, source, vmid: undefined, doubt: undefined };
    const doubt = whyAmbiguous(node, nodesOf.get(node.systemUuid) ?? [], found) ?? whyContradicted(node, vm);
    if (doubt !== undefined) return { node, source, vmid: undefined, doubt };
    return { node, source, vmid: vm.vmid, host: vm.node, doubt };
  });
}

function whyAmbiguous(
  { name }: KubernetesNode,
  nodes: readonly KubernetesNode[],
  vms: readonly IdentifiedVm[],
): string | undefined {
  const twin = nodes.find((node) => node.name !== name);
  if (twin) return `The node ${twin.name} has the same system UUID`;
  if (vms.length === 1) return undefined;
  const vmids = vms.map(({ vmid }) => vmid).join(' and ');
  return `The guests ${vmids} have the same system UUID: change the smbios1 option of one of them`;
}

function whyContradicted(node: KubernetesNode, { vmid, systemUuid }: IdentifiedVm): string | undefined {
  const provided = guestFromProviderId(node);
  if (provided === undefined || provided === String(vmid) || provided === systemUuid) return undefined;
  return `Its providerID '${node.providerId}' conflicts with its system UUID, which belongs to guest ${vmid}`;
}
