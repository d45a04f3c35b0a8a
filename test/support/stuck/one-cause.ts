import { createRandom } from '../../../src/lib/random.ts';
import { ordinaryCluster } from '../maintenance/ordinary-clusters.ts';
import { createDice } from '../soak/dice.ts';
import { OBSTACLES, type Site, siteOf, withHaRule, withPin } from './stuck-site.ts';

/** Clusters with the default policy that one cause keeps uneven, although guests could move between their other nodes. */

function withBoundGuests(site: Site, traits: object): Site {
  return {
    ...site,
    guests: site.guests.map((guest) => (guest.node === 'pve1' ? { ...guest, ...traits } : guest)),
  };
}

const busyVmids = ({ guests }: Site) => guests.filter(({ node }) => node === 'pve1').map(({ vmid }) => vmid);

/** Gives the nodes Proxmox VE 8, which does not report their ZFS cache. */
export function withHiddenCache(site: Site, zfsCache: string): Site {
  const nodes = site.nodes.map((node) => ({ ...node, zfsCache }));
  return { ...site, nodes, more: { ...site.more, cluster: { name: 'lab', version: '8.4' } } };
}

/** Adds an empty node that lacks the storages of the others. */
export function withNewNode(site: Site): Site {
  const nodes = site.nodes.map(({ name }) => name);
  return {
    ...site,
    nodes: [...site.nodes, { name: `pve${nodes.length + 1}`, cpus: 8, gib: 32 }],
    more: { storages: (ordinaryCluster([]).storages ?? []).map((storage) => ({ ...storage, nodes })) },
  };
}

/** What may keep all guests of pve1 there. */
export const BONDS = {
  'local disks': (site) => withBoundGuests(site, OBSTACLES['local disks']),
  containers: (site) => withBoundGuests(site, OBSTACLES.containers),
  devices: (site) => withBoundGuests(site, OBSTACLES.devices),
  locks: (site) => withBoundGuests(site, OBSTACLES.locks),
  'CPU types': (site) => ({
    ...withBoundGuests(site, OBSTACLES['CPU types']),
    nodes: site.nodes.map((node) => ({ ...node, cpuModel: node.name === 'pve1' ? 'New' : 'Old' })),
  }),
  'bind mounts': (site) =>
    withBoundGuests(site, { type: 'lxc', config: { mp0: '/mnt/pve/nas/media,mp=/media' } }),
  'a Pin': (site) => withPin(site, busyVmids(site)),
  'an HA rule': (site) => withHaRule(site, busyVmids(site)),
} as const satisfies Record<string, (site: Site) => Site>;

export function drawOneCause(seed: number): Site & { readonly title: string } {
  const { pick } = createDice(createRandom(seed));
  const busy = () => [8, 6, 4, 4, pick([2, 4]), pick([1, 2])];
  const quiet = [[pick([4, 6]), 2, 1], [pick([1, 2])], ...pick([[], [[4, 1]]])];
  const uneven = siteOf([busy(), ...quiet]);
  const [title, site] = pick([
    ...Object.entries(BONDS).map(([bond, bind]) => [bond, bind(uneven)] as const),
    ['a new node', withNewNode(siteOf([busy(), [8, 8, pick([4, 6])], [8, 8, 6]]))],
    ['a ZFS cache', withHiddenCache(siteOf([busy(), [6, 4, pick([1, 2])], [6, 4]]), '16Gi')],
  ] as const);
  return { ...site, title: `only ${title}` };
}
