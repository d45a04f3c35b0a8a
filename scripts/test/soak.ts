// Searches for bugs that `npm test` has no time for. It runs the operator against a simulated cluster with
// random loads and events, and checks the invariants:
//
//   npm run soak -- [--hours 200] [--seed N] [--strategy Cslb|Optimize] [--release 8.4|9.1]
//
// The strategy is Cslb unless you choose Optimize. With Optimize the seed also chooses placement rules, a
// memory reserve, a minimum gain and nodes to drain, which change over time. Memory is scarcer then, and HA
// keeps guests with loads together.
//
// Without --release, even seeds get Proxmox VE 8.4 and odd seeds 9.1. Only 9.1 has HA rules that keep guests
// together.
//
//   npm run soak -- --reboots [--rounds 10] [--seed N]       the same while a NodeMaintenance reboots the nodes
//   npm run soak -- --properties [--rounds 10] [--seed N]    the property tests, each round with the next seed
//
// Before the storms, each kind of harm is injected once into a small cluster that a policy balances, or with
// --reboots into one that is drained or rebooted. This does only that, for all three:
//
//   npm run soak -- --harm [--rounds 10] [--seed N]
//
// This leaves the operator alone at healthy sites, where no stall may need a person and no critical alert may fire:
//
//   npm run soak -- --site all|home|company|ci|vdi|hosting [--days 3] [--seed N] [--strategy S] [--trace FILE]
//
// A failure report ends with the command that reproduces it.
import { parseArgs } from 'node:util';
import { SITE_NAMES } from '../../test/support/soak/sites/sites.ts';
import { soakHarms } from './soak/harms.ts';
import { soakLoads } from './soak/loads.ts';
import { soakProperties } from './soak/properties.ts';
import { soakReboots } from './soak/reboots.ts';
import { soakSites } from './soak/sites.ts';

const { values } = parseArgs({
  options: {
    hours: { type: 'string', default: '200' },
    seed: { type: 'string', default: String(Math.floor(Math.random() * 2 ** 31)) },
    strategy: { type: 'string', default: 'Cslb' },
    release: { type: 'string' },
    reboots: { type: 'boolean', default: false },
    harm: { type: 'boolean', default: false },
    properties: { type: 'boolean', default: false },
    site: { type: 'string' },
    days: { type: 'string', default: '3' },
    trace: { type: 'string' },
    rounds: { type: 'string', default: '10' },
  },
});
const seed = Number(values.seed);
const [hours, rounds, days] = [Number(values.hours), Number(values.rounds), Number(values.days)];
if (
  !(hours > 0) ||
  !Number.isInteger(seed) ||
  ![rounds, days].every((each) => Number.isInteger(each) && each > 0)
)
  throw new Error('--hours, --seed, --rounds and --days must be numbers');

function oneOf<T extends string>(name: string, value: string, allowed: readonly T[]): T {
  const found = allowed.find((each) => each === value);
  if (found === undefined) throw new Error(`--${name} must be one of ${allowed.join(', ')}`);
  return found;
}

/** Runs the soak test. Returns the flags that reproduce a failure, or undefined on success. */
async function run(): Promise<string | undefined> {
  const strategy = oneOf('strategy', values.strategy, ['Cslb', 'Optimize']);
  if (values.site !== undefined) {
    const site = oneOf('site', values.site, ['all', ...SITE_NAMES]);
    return soakSites(site === 'all' ? SITE_NAMES : [site], { strategy, days, seed, tracePath: values.trace });
  }
  if (values.properties) return soakProperties(seed, rounds);
  if (values.harm) return soakHarms(['Balance', 'Drain', 'Reboot'], seed, rounds);
  if (values.reboots) return (await soakHarms(['Drain', 'Reboot'], seed, 1)) ?? soakReboots(seed, rounds);
  const options = {
    ...{ hours, seed, strategy },
    release: oneOf('release', values.release ?? (seed % 2 === 0 ? '8.4' : '9.1'), ['8.4', '9.1']),
  };
  return (await soakHarms(['Balance'], seed, 1)) ?? soakLoads(options);
}

const flags = await run();
if (flags !== undefined) {
  console.error(`Reproduce with: npm run soak -- ${flags}`);
  process.exitCode = 1;
}
