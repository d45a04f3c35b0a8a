import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../simulator/scenario/guest-document.ts';
import { sumBy } from '../../src/lib/collections.ts';
import { createRandom } from '../../src/lib/random.ts';
import { CPUS, MEMORY_GIB, operatorUsers } from './large-scenario.ts';

const REBOOT_PRIVILEGES = ['VM.PowerMgmt', 'Sys.PowerMgmt', 'Pool.Allocate'];
const NODE_MIB = 768 * 1_024;
/** What a node uses itself. */
const BASE_MIB = 2_048;
const GUESTS_PER_APART_RULE = 50;
const GUESTS_PER_NODE_RULE = 100;

interface DrawnGuest {
  readonly document: GuestDocument & { readonly vmid: number; readonly node: string };
  readonly usedMiB: number;
}

/**
 * Returns a cluster with what makes a drain hard. A quarter of the guests are containers, a quarter have local
 * disks, 4 % have a device, and 30 % are managed by HA, some with rules. Two of ten nodes lack the bridge with
 * VLANs, and three of ten have twice as many guests as the others.
 *
 * @param usedFraction Sizes the memory of each node so that this fraction is in use. By default, all have 768 GiB.
 */
export function mixedScenario(
  nodeCount: number,
  guestCount: number,
  usedFraction?: number,
): ScenarioDocument {
  const random = createRandom(11);
  const names = Array.from({ length: nodeCount }, (_, index) => `pve${index + 1}`);
  const withVlans = names.filter((_, index) => index % 10 < 8);
  const homes = names.flatMap((name, index) => (index % 10 < 3 ? [name, name] : [name]));
  const guests = Array.from({ length: guestCount }, (_, index) => drawGuest(index, homes, withVlans, random));
  const memoryMiBOf = (node: string) => {
    const onNode = guests.filter(({ document }) => document.node === node);
    const usedMiB = BASE_MIB + sumBy(onNode, (guest) => guest.usedMiB);
    return usedFraction === undefined ? NODE_MIB : Math.round(usedMiB / usedFraction);
  };
  const documents = guests.map(({ document }) => document);
  return {
    cluster: { name: 'mixed' },
    users: operatorUsers(REBOOT_PRIVILEGES),
    nodes: names.map((name) => ({
      name,
      cpus: 96,
      memory: `${memoryMiBOf(name)}Mi`,
      base: { memory: `${BASE_MIB}Mi` },
    })),
    storages: [
      { name: 'ceph-vm', type: 'rbd', content: 'images,rootdir', shared: true, size: '600Ti' },
      { name: 'local-lvm', type: 'lvmthin', content: 'images,rootdir', size: '8Ti' },
    ],
    networks: [
      { name: 'vmbr0', type: 'bridge' },
      { name: 'vmbr1', type: 'bridge', vlans: '10 20 30', nodes: withVlans },
    ],
    ha: { rules: haRules(documents, withVlans) },
    guests: documents,
  };
}

function drawGuest(
  index: number,
  homes: readonly string[],
  withVlans: readonly string[],
  random: () => number,
): DrawnGuest {
  const oneOf = <T>(values: readonly T[]) => values[Math.floor(random() * values.length)];
  const [gib = 0, cpus = 0, node = '', tag = 0] = [
    oneOf(MEMORY_GIB),
    oneOf(CPUS),
    oneOf(homes),
    oneOf([10, 20, 30]),
  ];
  const usedMiB = Math.round(gib * 1_024 * (0.4 + 0.5 * random()));
  const kind = random();
  const address = (0x1_00_00 + index).toString(16).slice(1).replace(/../, '$&:');
  const hasVlan = kind >= 0.44 && withVlans.includes(node) && random() < 0.5;
  const document = {
    vmid: 100 + index,
    type: kind < 0.25 ? 'lxc' : 'qemu',
    node,
    cpus,
    memory: `${gib}Gi`,
    demand: { cpu: Math.round(cpus * (2 + 23 * random())) / 100, memory: `${usedMiB}Mi` },
    disks: [{ storage: kind > 0.15 && kind < 0.4 ? 'local-lvm' : 'ceph-vm', size: '8Gi' }],
    config: {
      ...(kind >= 0.4 && kind < 0.44 && { hostpci0: '0000:41:00' }),
      ...(hasVlan && { net0: `virtio=BC:24:11:00:${address},bridge=vmbr1,tag=${tag}` }),
    },
    ...(kind >= 0.7 && { ha: { state: 'started' } as const }),
  } as const;
  return { document, usedMiB };
}

/** Returns satisfied rules that keep pairs of HA guests apart, and that confine others to three nodes. */
function haRules(guests: readonly DrawnGuest['document'][], withVlans: readonly string[]) {
  const free = guests.filter(({ ha }) => ha !== undefined);
  const take = (notOn?: string) =>
    free.splice(
      free.findIndex(({ node }) => node !== notOn),
      1,
    );
  const resourcesOf = (some: typeof guests) => some.map(({ vmid }) => `vm:${vmid}`);
  const apart = Array.from({ length: guests.length / GUESTS_PER_APART_RULE }, (_, index) => {
    const first = take();
    const resources = resourcesOf([...first, ...take(first[0]?.node)]);
    return { name: `apart${index}`, type: 'resource-affinity', affinity: 'negative', resources } as const;
  });
  const confined = Array.from({ length: guests.length / GUESTS_PER_NODE_RULE }, (_, index) => {
    const guest = take();
    const own = guest.map(({ node }) => node);
    const others = withVlans.filter((name) => !own.includes(name));
    const nodes = [...own, ...[0, 1].flatMap((offset) => others[(2 * index + offset) % others.length] ?? [])];
    return {
      name: `on${index}`,
      type: 'node-affinity',
      resources: resourcesOf(guest),
      nodes,
      strict: true,
    } as const;
  });
  return [...apart, ...confined];
}
