import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { MAINTAINER_TOKEN } from '../lab/balance-scenario.ts';
import { HA, MAINTENANCE_PRIVILEGES, ON_ZFS, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import { createDice } from '../soak/dice.ts';

/** A cluster and the spec of its policy, as a user can change them. */
export interface Site {
  readonly nodes: readonly {
    name: string;
    cpus: number;
    gib: number;
    cpuModel?: string;
    zfsCache?: string;
  }[];
  readonly guests: readonly GuestDocument[];
  readonly hasHaBalancer?: boolean;
  /** Further parts of the cluster, such as HA rules. */
  readonly more?: Partial<ScenarioDocument>;
  readonly spec: Readonly<Record<string, unknown>>;
}

/** What keeps a guest on its node. */
export const OBSTACLES = {
  'local disks': ON_ZFS,
  containers: { type: 'lxc' },
  devices: { config: { hostpci0: '0000:41:00' } },
  'CPU types': { cpuType: 'host' },
  locks: { lock: 'backup' },
  "HA's balancer": HA,
} as const;
type Obstacle = keyof typeof OBSTACLES;

const HOST_GIB = 2;

/** Returns a VM that uses most of its memory. */
function usedVm(vmid: number, node: string, gib: number, more: Partial<GuestDocument> = {}, cpu = 0.2) {
  return vm(vmid, node, gib, { cpus: 4, demand: { cpu, memory: `${gib * 920}Mi` }, ...more });
}

type Traits = Partial<GuestDocument>;
/** A guest's memory in GiB, with its own traits and its busy CPUs. */
export type Size = number | readonly [number, Traits, number?];

/** Returns nodes of 32 GiB with these guests. The VMIDs of pve1 begin at 100, and those of pve2 at 200. */
export function siteOf(
  sizes: readonly (readonly Size[])[],
  traits: Traits = {},
  rest: Partial<Site> = {},
): Site {
  const guests = sizes.flatMap((onNode, node) =>
    onNode.map((size, at) => {
      const [gib, own = traits, cpu] = typeof size === 'number' ? [size] : size;
      return usedVm(100 * (node + 1) + at, `pve${node + 1}`, gib, own, cpu);
    }),
  );
  return {
    nodes: sizes.map((_, at) => ({ name: `pve${at + 1}`, cpus: 8, gib: 32 })),
    guests,
    spec: {},
    ...rest,
  };
}

/** Three nodes whose containers fit on no other node. */
export const FULL = {
  nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, cpus: 8, memory: '32Gi' })),
  storages: ordinaryCluster([]).storages ?? [],
  guests: [16, 14, 14, 16, 14, 14].map((gib, at) =>
    usedVm(100 + at, `pve${(at % 3) + 1}`, gib, { type: 'lxc' }),
  ),
};

/** Returns a random uneven cluster of two to five nodes. Most of these clusters get no migration. */
export function drawSite(seed: number): Site & { readonly title: string } {
  const random = createRandom(seed);
  const { pick, between } = createDice(random);
  const strategy = seed % 2 === 0 ? 'Optimize' : 'Cslb';
  const isFull = random() < 0.4;
  const all = Object.keys(OBSTACLES) as Obstacle[];
  const obstacles = [
    ...new Set(Array.from({ length: pick(isFull ? [0, 1, 2] : [1, 2, 3]) }, () => pick(all))),
  ];
  const [isBusy, sizes] = [
    random() < (isFull ? 0.7 : 0.2),
    pick([
      [1, 2, 4],
      [2, 4, 8],
      [4, 8],
      [2, 16],
    ]),
  ];
  const nodes = Array.from({ length: pick([2, 3, 3, 3, 4, 5]) }, (_, at) => ({
    name: `pve${at + 1}`,
    cpus: 8,
    gib: pick([32, 32, 48]),
    ...(obstacles.includes('CPU types') && { cpuModel: `Model ${at}` }),
  }));
  const guests: GuestDocument[] = [];
  for (const [at, node] of nodes.entries()) {
    const isLoaded = at === 0 || (at === 2 && random() < 0.25);
    const [least, most] = isFull
      ? isLoaded
        ? [0.93, 0.98]
        : [0.84, 0.92]
      : isLoaded
        ? [0.7, 0.97]
        : [0.1, 0.5];
    let leftGib = node.gib * between(least, most) - HOST_GIB;
    for (let attempt = 0; attempt < 30; attempt += 1) {
      const gib = pick(sizes);
      if (gib * 0.91 + 0.07 > leftGib) continue;
      leftGib -= gib * 0.91 + 0.07;
      const first = obstacles.length > 0 && random() < 0.97 ? pick(obstacles) : undefined;
      const own = obstacles.filter((each) => each === first || random() < 0.25);
      const traits = own.filter(
        (each) => !own.includes('containers') || !['devices', 'CPU types'].includes(each),
      );
      const cpu = isBusy && guests.length < 2 ? between(2, 3.8) : between(0.02, 0.2);
      const more = Object.assign({}, ...traits.map((each) => OBSTACLES[each]));
      guests.push(usedVm(100 + guests.length, node.name, gib, more, cpu));
    }
  }
  const exclusions = { vmids: random() < 0.3 ? [100] : [] };
  const site: Site = {
    ...{ nodes, guests, hasHaBalancer: obstacles.includes("HA's balancer") },
    spec: { strategy, tolerance: pick(['10%', '15%', '20%']), exclusions },
  };
  const choices = (Object.keys(CHOICES) as Choice[]).filter(() => random() < 0.15);
  const some = (share: number) =>
    guests.filter(({ node }) => node === 'pve1' && random() < share).map(({ vmid }) => vmid);
  return {
    ...choices.reduce((chosen, each) => {
      const vmids = some(pick([0.3, 0.7, 1]));
      return vmids.length === 0 ? chosen : CHOICES[each](chosen, vmids);
    }, site),
    title: [strategy, `${nodes.length} ${isFull ? 'full ' : ''}nodes`, ...obstacles, ...choices].join(', '),
  };
}

/** Returns the site with one field of its policy changed. */
export function withField(site: Site, path: string, value: unknown): Site {
  const put = (outer: unknown, [key, ...rest]: string[]): unknown =>
    key === undefined ? value : { ...Object(outer), [key]: put(Object(outer)[key], rest) };
  return { ...site, spec: Object(put(site.spec, path.split('.'))) };
}

/** Allows guests only on some nodes, by a required Pin of the policy. */
export function withPin(site: Site, vmids: readonly number[], nodes = ['pve1']): Site {
  return withField(site, 'placement.rules', [{ name: 'home', type: 'Pin', nodes, guests: { vmids } }]);
}

/** Has HA manage guests, and allow them only on some nodes. */
export function withHaRule(site: Site, vmids: readonly number[], nodes = ['pve1']): Site {
  const resources = site.guests
    .filter(({ vmid }) => vmids.includes(vmid))
    .map(({ vmid, type }) => `${type === 'lxc' ? 'ct' : 'vm'}:${vmid}`);
  return {
    ...site,
    guests: site.guests.map((guest) => (vmids.includes(guest.vmid) ? { ...guest, ...HA } : guest)),
    more: { ha: { rules: [{ name: 'home', type: 'node-affinity', strict: true, nodes, resources }] } },
  };
}

/** What a user may have chosen for some guests of pve1, or for another node. */
const CHOICES = {
  'a Pin': withPin,
  'an HA rule': withHaRule,
  'excluded guests': (site: Site, vmids: readonly number[]) => withField(site, 'exclusions.vmids', vmids),
  'an excluded node': (site: Site) =>
    site.nodes.length > 2 ? withField(site, 'exclusions.nodes', ['pve2']) : site,
} as const;
type Choice = keyof typeof CHOICES;

/** Returns the site's cluster, which accepts the token of the advice world. */
export function scenarioOf({ nodes, guests, hasHaBalancer, more }: Site): ScenarioDocument {
  const scenario = ordinaryCluster(guests, {
    nodes: nodes.map(({ gib, ...node }) => ({ ...node, memory: `${gib}Gi` })),
    // With this threshold, HA's balancer is on but content, so every migration is ours.
    ...(hasHaBalancer && {
      options: { crs: { ha: 'dynamic', 'ha-auto-rebalance': 1, 'ha-auto-rebalance-threshold': 100 } },
    }),
  });
  const [name = '', id = ''] = MAINTAINER_TOKEN.id.split('!');
  const acl = [{ path: '/', privileges: MAINTENANCE_PRIVILEGES }];
  const maintainer = { name, acl, tokens: [{ id, secret: MAINTAINER_TOKEN.secret, acl }] };
  return { ...scenario, ...more, users: [maintainer] };
}
