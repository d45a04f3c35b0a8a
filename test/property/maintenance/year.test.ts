// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import type { CephHealthIssue } from '../../../src/balancing/outage/ceph-state.ts';
import { cephWith, quorumOf } from '../../support/balancing/cluster-services.ts';
import { createPolicyWorld, type PolicyWorld } from '../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const NODES = ['pve1', 'pve2', 'pve3', 'pve4'];
/** With a QDevice, the quorum holds also when one node is broken and another reboots. */
const QUORUM = quorumOf(NODES);
/** The worlds begin at midnight on the first day of a year. */
const WINDOWS = [{ schedule: '0 1 1-3 * *', duration: '6h' }];
const SPEC = { windows: WINDOWS, timeouts: { drain: '1h', reboot: '20m' } };

/** The transient failures of one month. */
const TROUBLE = fc.record({
  bootMinutes: fc.constantFrom(2, 8, 25),
  backup: fc.option(fc.record({ vmid: fc.nat(2), hours: fc.constantFrom(1, 3) }), {
    nil: undefined,
  }),
  ceph: fc.constantFrom<readonly CephHealthIssue[]>(
    [],
    [{ weight: 'Harmless', check: 'RECENT_CRASH', message: 'Ceph reports RECENT_CRASH' }],
  ),
  lostRequest: fc.option(fc.constantFrom(...NODES), { nil: undefined }),
});

type Trouble = typeof TROUBLE extends fc.Arbitrary<infer T> ? T : never;

/** Runs both operators in alternating slices of twenty seconds. */
async function runBoth(worlds: readonly PolicyWorld[], milliseconds: number, done = () => false) {
  const { clock } = worlds[0] ?? { clock: undefined };
  const end = (clock?.monotonic() ?? 0) + milliseconds;
  while (clock && clock.monotonic() < end && !done()) {
    await worlds[0]?.run(20_000);
    for (const world of worlds.slice(1)) await world.run(0);
  }
}

/** Whether all nodes run the newest kernel, except permanently broken ones. */
function isUpToDate({ proxmox: { power } }: PolicyWorld, newest: string): boolean {
  return NODES.every(
    (node) =>
      power.broken.has(node) ||
      power.reboots.findLast((reboot) => reboot.node === node)?.kernelAfter === newest,
  );
}

/** Returns what blocks the maintenances, other than a permanently broken node. */
function whatWaits([here, there]: readonly [PolicyWorld, PolicyWorld]): readonly string[] {
  return [here.maintenance(), here.maintenance('other/kernel'), there.maintenance()].flatMap(({ status }) => [
    ...(status?.conditions ?? []).filter(({ type }) => type === 'Stalled').map(({ message }) => message),
    ...(status?.node === undefined ? [] : [`the turn of ${status.node} has not ended`]),
    ...(status?.nodes ?? [])
      .filter(({ name, state }) => state !== 'Done' && !here.proxmox.power.broken.has(name))
      .map(({ name, state, message }) => `${name} is ${state}: ${message}`),
  ]);
}

function messagesOf(world: PolicyWorld, name?: string): string {
  return (world.maintenance(name).status?.conditions ?? []).map(({ message }) => message).join(' ');
}

/** Keeps the next rebooted node off permanently, then follows the advice in the status. */
async function breakNextNode(worlds: readonly [PolicyWorld, PolicyWorld]): Promise<void> {
  const [here, there] = worlds;
  const { power } = here.proxmox;
  const { length } = power.reboots;
  await runBoth(worlds, 3 * HOUR, () => power.reboots.length > length);
  const node = power.reboots.at(-1)?.node ?? '';
  power.broken.add(node);
  await runBoth(worlds, HOUR);
  power.mayBeOff.add(node);
  for (const [world, name] of [[here], [here, 'other/kernel'], [there]] as const) {
    expect(messagesOf(world, name)).to.contain(node).and.to.contain('name it in spec.nodesThatMayBeOff');
    world.maintain({ ...SPEC, nodesThatMayBeOff: [node] }, name);
  }
}

async function liveThroughMonth(
  worlds: readonly [PolicyWorld, PolicyWorld],
  month: number,
  trouble: Trouble & { readonly breaksNode: boolean },
): Promise<void> {
  const [world] = worlds;
  const { proxmox, clock } = world;
  const { power, guests } = proxmox;
  const newest = `6.17.${month}-1-pve`;
  // The operators have nothing to do until the window opens.
  await clock.advance(
    Math.max(0, Date.UTC(new Date(clock.now()).getUTCFullYear(), month, 1, 0, 59) - clock.now()),
  );
  for (const node of NODES) power.kernels.set(node, [`6.17.${month - 1}-1-pve`, newest]);
  power.bootMs = trouble.bootMinutes * MINUTE;
  power.stake = { ceph: cephWith(trouble.ceph), quorum: QUORUM };
  if (trouble.lostRequest) power.faults.set(trouble.lostRequest, 'LostBefore');
  if (trouble.breaksNode) await breakNextNode(worlds);
  else await runBoth(worlds, 3 * MINUTE);
  const guest = [...guests.values()].at(trouble.backup?.vmid ?? 0);
  if (trouble.backup && guest) {
    guest.lock = 'backup';
    power.stake = {
      ceph: cephWith(trouble.ceph),
      quorum: QUORUM,
      tasks: [`vzdump ${guest.vmid}`],
      backup: 'Running',
    };
    await runBoth(worlds, trouble.backup.hours * HOUR);
    guest.lock = undefined;
    power.stake = { ceph: cephWith(trouble.ceph), quorum: QUORUM };
  }
  await runBoth(worlds, 6 * HOUR, () => isUpToDate(world, newest));
  expect(isUpToDate(world, newest), `up to date in month ${month + 1}`).to.equal(true);
  // The last node settles.
  await runBoth(worlds, 3 * HOUR, () => whatWaits(worlds).length === 0);
  expect(whatWaits(worlds).join('; '), `after month ${month + 1}`).to.equal('');
  expect(power.lock).to.equal(undefined);
  // The last guest to return has to run for a while.
  await runBoth(worlds, 3 * MINUTE);
  for (const node of power.broken) expect(messagesOf(world)).to.contain(`\`pvecm delnode ${node}\``);
}

describe('over a year of reboots on one cluster, two operators and two tenants', () => {
  it('never take two nodes down at once, update every node each month, and need no intervention until a node breaks @search', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.array(TROUBLE, { minLength: 12, maxLength: 12 }),
        fc.integer({ min: 4, max: 9 }),
        async (months, breaksIn) => {
          const here = createPolicyWorld(NODES.length, 1);
          const there = createPolicyWorld(NODES.length, 1, here);
          here.proxmox.identityProven = false;
          // Disable the intent check, which only knows one API server.
          here.proxmox.onStart = () => undefined;
          for (const world of [here, there]) world.setCluster('Ready');
          here.putCluster('other/lab');
          here.setCluster('Ready', 'other/lab');
          here.maintain(SPEC);
          here.maintain(SPEC, 'other/kernel');
          there.maintain(SPEC);
          for (const [month, trouble] of months.entries())
            await liveThroughMonth([here, there], month, {
              ...trouble,
              breaksNode: month === breaksIn,
            });
          expect(here.proxmox.power.violations).to.deep.equal([]);
          expect([...here.violations, ...there.violations]).to.deep.equal([]);
        },
      ),
      { numRuns: 1, endOnFailure: true },
    );
  });
});
