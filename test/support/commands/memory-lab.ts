import type { NodeDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { LiveLabs } from './live-lab.ts';

/** Returns a node that uses 2 GiB itself. */
export function host(name: string, gib: number, traits: Partial<NodeDocument> = {}): NodeDocument {
  return { name, cpus: 64, memory: `${gib}Gi`, uptime: '240h', base: { cpu: 0, memory: '2Gi' }, ...traits };
}

/** Returns VMs with consecutive VMIDs. By default they use all of their memory. */
export function vms(
  count: number,
  { firstVmid, node, gib, usedGib = gib, ...traits }: VmsTraits,
): readonly GuestDocument[] {
  return Array.from({ length: count }, (_, position) => ({
    vmid: firstVmid + position,
    type: 'qemu',
    node,
    cpus: 4,
    memory: `${gib}Gi`,
    demand: { cpu: 0.1, memory: `${usedGib}Gi` },
    ...traits,
  }));
}

interface VmsTraits extends Partial<Pick<GuestDocument, 'config' | 'haState' | 'tags' | 'type'>> {
  readonly firstVmid: number;
  readonly node: string;
  readonly gib: number;
  readonly usedGib?: number;
}

/** Saves a policy, by default with the strategy Optimize, and returns the arguments that select it. */
export function policyArguments(labs: LiveLabs, spec: object = {}): readonly string[] {
  const policy = {
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'lab' },
    spec: { clusterRef: { name: 'lab' }, strategy: 'Optimize', ...spec },
  };
  return ['--policy', labs.save('policy.json', JSON.stringify(policy))];
}
