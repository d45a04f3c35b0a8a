import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../simulator/scenario/guest-document.ts';
import { createRandom } from '../../src/lib/random.ts';
import { OPERATOR_TOKEN } from '../../test/support/lab/balance-scenario.ts';

const PRIVILEGES = ['VM.Audit', 'VM.Migrate', 'Sys.Audit', 'Datastore.Audit', 'Pool.Audit', 'SDN.Audit'];
export const MEMORY_GIB = [2, 4, 4, 8, 8, 16, 32];
export const CPUS = [1, 2, 2, 4, 8];

/** Returns the user of `OPERATOR_TOKEN`, who may balance and has these further privileges. */
export function operatorUsers(further: readonly string[] = []) {
  return [
    {
      name: 'balancer@pve',
      acl: [{ path: '/', privileges: [...PRIVILEGES, ...further] }],
      tokens: [{ id: 'operator', secret: OPERATOR_TOKEN.secret, privsep: false }],
    },
  ];
}

/** Returns plain VMs on shared storage. Three of every ten nodes have three times as many as the others. */
export function largeScenario(nodeCount: number, guestCount: number): ScenarioDocument {
  const random = createRandom(5);
  const between = (low: number, high: number) => low + Math.floor(random() * (high - low + 1));
  const oneOf = <T>(values: readonly T[]) => values[between(0, values.length - 1)];
  const names = Array.from({ length: nodeCount }, (_, index) => `pve${index + 1}`);
  const homes = names.flatMap((name, index) => (index % 10 < 3 ? [name, name, name] : [name]));
  const guests = Array.from({ length: guestCount }, (_, index): GuestDocument => {
    const [gib = 0, cpus = 0, node = ''] = [oneOf(MEMORY_GIB), oneOf(CPUS), oneOf(homes)];
    return {
      vmid: 100 + index,
      type: 'qemu',
      node,
      cpus,
      memory: `${gib}Gi`,
      demand: { cpu: (cpus * between(2, 25)) / 100, memory: `${gib * between(300, 700)}Mi` },
      disks: [{ storage: 'ceph-vm', size: '8Gi' }],
    };
  });
  return {
    cluster: { name: 'large' },
    users: operatorUsers(),
    nodes: names.map((name) => ({ name, cpus: 96, memory: '768Gi' })),
    storages: [{ name: 'ceph-vm', type: 'rbd', content: 'images,rootdir', shared: true, size: '600Ti' }],
    guests,
  };
}

/** Returns the VMs of `largeScenario` on local disks, which keep every VM on its node by default. */
export function localDiskScenario(nodeCount: number, guestCount: number): ScenarioDocument {
  const { guests = [], ...shared } = largeScenario(nodeCount, guestCount);
  return {
    ...shared,
    storages: [{ name: 'local-lvm', type: 'lvmthin', content: 'images,rootdir', size: '16Ti' }],
    guests: guests.map((guest) => ({ ...guest, disks: [{ storage: 'local-lvm', size: '8Gi' }] })),
  };
}

/** Returns equal VMs, spread evenly, and a token that may reboot their nodes. */
export function evenScenario(nodeCount: number, count: number): ScenarioDocument {
  const names = Array.from({ length: nodeCount }, (_, index) => `pve${index + 1}`);
  const size = { cpus: 2, memory: '4Gi', demand: { cpu: 0.2, memory: '3Gi' } };
  return {
    cluster: { name: 'large' },
    users: operatorUsers(['VM.PowerMgmt', 'Sys.PowerMgmt', 'Pool.Allocate']),
    nodes: names.map((name) => ({ name, cpus: 64, memory: '512Gi' })),
    guestGroups: [{ count, firstVmid: 100, type: 'qemu', node: names, ...size }],
  };
}
