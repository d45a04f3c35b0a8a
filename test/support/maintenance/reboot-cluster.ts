import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';

export const NEW_KERNEL = '6.17.9-1-pve';

const PRIVILEGES = ['VM.Audit', 'VM.Migrate', 'Sys.Audit', 'Sys.PowerMgmt', 'Datastore.Audit', 'Pool.Audit'];
const NODES = ['pve1', 'pve2', 'pve3', 'pve4', 'pve5'];
const GUESTS_PER_NODE = 12;

/**
 * Returns five equal nodes with Ceph and 60 running guests, which fit on four nodes. Each node has a newer
 * kernel installed. The simulator reports every unsafe reboot request as a violation.
 */
export function rebootCluster(
  changes: Partial<ScenarioDocument> = {},
  morePrivileges: readonly string[] = [],
): ScenarioDocument {
  const acl = [{ path: '/', privileges: [...PRIVILEGES, ...morePrivileges] }];
  return {
    cluster: { name: 'reboots' },
    users: [{ name: 'balancer@pve', acl, tokens: [{ id: 'operator', secret: OPERATOR_TOKEN.secret, acl }] }],
    taskRetention: 100_000,
    nodes: NODES.map((name) => ({
      name,
      cpus: 32,
      memory: '128Gi',
      uptime: '900h',
      newKernel: NEW_KERNEL,
    })),
    ceph: {},
    guests: NODES.flatMap((node, place) =>
      Array.from({ length: GUESTS_PER_NODE }, (_, index) => guest(node, 100 * (place + 1) + index)),
    ),
    judge: {},
    ...changes,
  };
}

function guest(node: string, vmid: number): GuestDocument {
  return {
    vmid,
    type: 'qemu',
    node,
    cpus: 4,
    memory: '8Gi',
    config: { onboot: 1 },
    demand: { cpu: 0.5 + (vmid % 5) / 10, memory: `${4 + (vmid % 4)}Gi` },
  };
}
