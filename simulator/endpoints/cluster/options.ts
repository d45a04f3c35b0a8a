import { isList } from '../../scenario/values.ts';
import { type Call, get, type Route } from '../common/route.ts';

// The only sub-options that PVE returns as numbers. Other numeric values are strings
// (docs/development/proxmox-api.md §4.13).
const FLAGS = [
  'ha-rebalance-on-start',
  'ha-auto-rebalance',
  'case-sensitive',
  'require-expiry',
  'require-privilege-separation',
];
const LISTS = ['registered-tags', 'user-allow-list'];
// The options that are visible without Sys.Audit.
const PUBLIC = ['console', 'tag-style', 'allowed-tags'];

function options(call: Call) {
  const { cluster } = call;
  const tags = new Set([...cluster.guests.values()].flatMap((guest) => guest.tags));
  const configured = Object.entries(cluster.options.all()).map(([name, value]) => [
    name,
    toWireFormat(name, value),
  ]);
  const all = {
    keyboard: 'en-us',
    mac_prefix: 'BC:24:11',
    description: '',
    ...Object.fromEntries(configured),
    'allowed-tags': [...tags].sort(),
  };
  if (call.hasPrivilege('/', 'Sys.Audit')) return all;
  const visible = call.profile.features.has('tokenPolicy') ? [...PUBLIC, 'token-policy'] : PUBLIC;
  return Object.fromEntries(Object.entries(all).filter(([name]) => visible.includes(name)));
}

function toWireFormat(name: string, value: unknown): unknown {
  if (typeof value === 'object' && value !== null && !isList(value)) {
    return Object.fromEntries(
      Object.entries(value).map(([part, inner]) => [part, toWireFormat(part, inner)]),
    );
  }
  if (typeof value === 'object' || LISTS.includes(name)) return value;
  if (FLAGS.includes(name)) return Number(value);
  return typeof value === 'boolean' ? String(Number(value)) : String(value);
}

export const optionRoutes: readonly Route[] = [get('/cluster/options', options)];
