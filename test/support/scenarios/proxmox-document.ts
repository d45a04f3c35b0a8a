import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { skewedCluster } from '../lab/balance-scenario.ts';
import type { ProxmoxPart } from './document.ts';

/** The simulator's scenario that a file asks for. */
export function proxmoxDocument(name: string, part: ProxmoxPart = {}): ScenarioDocument {
  const { hotNodes, migrationBandwidth, pools, guests = {}, nodes = {}, ...rest } = part;
  const base = skewedCluster(name, {
    ...(hotNodes === undefined ? {} : { hotNodes }),
    ...(migrationBandwidth === undefined ? {} : { migrationBandwidth }),
    ...(pools === undefined ? {} : { pools }),
  });
  const changed = (base.guests ?? []).map((guest) => ({ ...guest, ...guests[guest.vmid] }));
  const known = new Set(changed.map(({ vmid }) => String(vmid)));
  const added = Object.entries(guests)
    .filter(([vmid]) => !known.has(vmid))
    .map(([vmid, guest]) => newGuest(Number(vmid), guest));
  return {
    ...base,
    ...rest,
    cluster: { name, ...rest.cluster },
    nodes: [
      ...base.nodes.map((node) => ({ ...node, ...nodes[node.name] })),
      ...Object.entries(nodes)
        .filter(([each]) => !base.nodes.some((node) => node.name === each))
        .map(([each, node]) => ({ cpus: 16, memory: '32Gi' as const, uptime: '10h', ...node, name: each })),
    ],
    guests: [...changed, ...added],
  };
}

/** Returns a guest with the same defaults as the cluster's other guests. */
function newGuest(vmid: number, guest: Partial<GuestDocument>): GuestDocument {
  return {
    type: 'qemu',
    name: `guest-${vmid}`,
    node: 'pve1',
    cpus: 4,
    memory: '8Gi',
    demand: { cpu: 0.1, memory: '1Gi' },
    ...guest,
    vmid,
  };
}
