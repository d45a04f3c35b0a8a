import { expect } from 'chai';
import { parse } from 'yaml';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { parseBytes } from '../../../src/lib/bytes.ts';
import { type Site, withField } from './stuck-site.ts';

/** A user who reads a message, and does only what its first remedy says. */

type Action = (site: Site, words: readonly string[], message: string) => Site;

/** Changes the guests of the node that the message says they cannot leave. */
function changesGuests(change: (guest: GuestDocument) => GuestDocument): Action {
  return (site, _, message) => {
    const [, node] = /cannot leave (\w+)/.exec(message) ?? expect.fail(`It names no node: ${message}`);
    return { ...site, guests: site.guests.map((guest) => (guest.node === node ? change(guest) : guest)) };
  };
}

function doubles(field: 'gib' | 'cpus'): Action {
  return (site, [name]) => ({
    ...site,
    nodes: site.nodes.map((node) => (node.name === name ? { ...node, [field]: 2 * node[field] } : node)),
  });
}

const grantsPermissions: Action = (site, _, message) =>
  [...message.matchAll(/`(migration\.\w+): (\w+)`/g)].reduce(
    (changed, [, path = '', value = '']) => withField(changed, path, parse(value)),
    site,
  );

const raisesTolerance: Action = (site, _, message) => {
  const imbalance = Number(/The imbalance of ([\d.]+)%/.exec(message)?.[1]);
  return withField(site, 'tolerance', `${Math.min(100, Math.floor(imbalance) + 1)}%`);
};

/** Takes each printed amount from the node's idle guests, the largest first. */
const freesMemory: Action = (site, _, message) => {
  const amounts = [...message.matchAll(/([\d.]+)([MG])i on (\w+)/g)];
  const leftMib = new Map(
    amounts.map(([, size, unit, node]) => [node, Number(size) * (unit === 'G' ? 1024 : 1)]),
  );
  const guests = site.guests.map((guest) => {
    if (message.includes(`${guest.name}'`)) return guest;
    const usedMib = (parseBytes(String(guest.demand?.memory)) ?? 0) / 2 ** 20;
    const freedMib = Math.ceil(Math.min(usedMib * 0.9, Math.max(0, leftMib.get(guest.node) ?? 0)));
    leftMib.set(guest.node, (leftMib.get(guest.node) ?? 0) - freedMib);
    return { ...guest, demand: { ...guest.demand, memory: `${usedMib - freedMib}Mi` } };
  });
  return { ...site, guests };
};

const REMEDIES: Readonly<Record<string, readonly [RegExp, Action]>> = {
  'tolerance of Optimize': [
    /set spec\.strategy: Optimize, with a tolerance of (\d+%)/,
    (site, [tolerance]) => ({ ...site, spec: { ...site.spec, strategy: 'Optimize', tolerance } }),
  ],
  Optimize: [/set spec\.strategy: Optimize/, (site) => withField(site, 'strategy', 'Optimize')],
  permissions: [/set `migration\./, grantsPermissions],
  tolerance: [/raise the tolerance/, raisesTolerance],
  minimumGain: [/lower minimumGain/, (site) => withField(site, 'stabilization.minimumGain', '0%')],
  overcommit: [
    /raise placement\.overcommit/,
    (site) => withField(site, 'placement.overcommit.memory', '1000%'),
  ],
  exclusions: [/To allow the move, remove that exclusion/, (site) => withField(site, 'exclusions.vmids', [])],
  'excluded node': [/Remove \w+ from the exclusions/, (site) => withField(site, 'exclusions.nodes', [])],
  Pin: [/Add nodes to the rule/, (site) => withField(site, 'placement.rules', [])],
  'HA rule': [/Change the HA rule/, (site) => ({ ...site, more: {} })],
  unlock: [/`(?:qm|pct) unlock \d+`/, changesGuests(({ lock: _, ...guest }) => guest)],
  device: [/Remove the device/, changesGuests(({ config: _, ...guest }) => guest)],
  'CPU type': [/Choose a CPU type/, changesGuests(({ cpuType: _, ...guest }) => guest)],
  "HA's balancer": [/Turn off `ha-auto-rebalance`/, (site) => ({ ...site, hasHaBalancer: false })],
  'bind mount': [
    /add `shared=1`/,
    changesGuests((guest) => ({ ...guest, config: { mp0: `${guest.config?.mp0},shared=1` } })),
  ],
  storage: [/Enable the storage on more nodes/, (site) => ({ ...site, more: {} })],
  'ZFS cache': [
    /set load\.zfsCache in a policy to the largest `c_max`/,
    (site) => withField(site, 'load.zfsCache', site.nodes[0]?.zfsCache ?? '1Mi'),
  ],
  'add memory': [/add memory to (\w+)/i, doubles('gib')],
  'add CPUs': [/add CPUs to (\w+)/i, doubles('cpus')],
  'free memory': [/free [\d.]+[MG]i on/, freesMemory],
};

/** Returns the cause of a message and its first remedy. */
export function openingOf(message: string): string {
  return message.split(/(?<=\.) /, 2).join(' ');
}

/**
 * Returns the site after the first remedy of the message, with the permissions that complete it. Fails unless the remedy
 * stands in the first two sentences.
 */
export function followRemedy(site: Site, message: string): { readonly remedy: string; readonly site: Site } {
  const opening = openingOf(message);
  const [first] = Object.entries(REMEDIES)
    .flatMap(([remedy, [pattern, act]]) => {
      const match = pattern.exec(opening);
      return match ? [{ remedy, match, act }] : [];
    })
    .sort((left, right) => left.match.index - right.match.index);
  const { remedy, match, act } = first ?? expect.fail(`No remedy follows the cause: ${message}`);
  const [further = ''] = /Then set .*/.exec(message) ?? [];
  return { remedy, site: grantsPermissions(act(site, match.slice(1), message), [], further) };
}

/** Returns the first sentence of a message without its guests and figures, which do not make another cause. */
export function causeIn(message: string): string {
  return (message.split(/(?<=\.) /, 1)[0] ?? '').replaceAll(/ and \d+ more guests?|(?<!pve)\d[\d.]*/g, '');
}
