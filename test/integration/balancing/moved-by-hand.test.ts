// @extended: It is slow.
import { expect } from 'chai';
import type { Simulator } from '../../../simulator/simulator.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { guestsOn, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { HA, nodes, ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const HOUR_MS = 3_600_000;
const OLD = { uptime: '200h' };
const KINDS = [
  ['a plain VM', OLD],
  ['an HA guest', { ...OLD, ...HA }],
] as const;

type Guests = Parameters<typeof ordinaryCluster>[0];
type Traits = Parameters<typeof vm>[3];

const smallCluster = (guests: Guests) => ordinaryCluster(guests, { nodes: nodes(3, 8, '32Gi') });
/** Only VM 300 can move, so only its return can refill pve3. */
const withLargeVm = (traits: Traits) => [
  ...guestsOn(vm, [3, 3, 0], { ...OLD, ...ON_ZFS }),
  vm(300, 'pve3', 12, traits),
];
const withFullNode = (traits: Traits) => [...guestsOn(vm, [6, 3, 0], traits), vm(250, 'pve2', 1, OLD)];

function moveByHand({ control }: Simulator, vmid: number, target: string): void {
  control.bulkMigrate('pve1', [vmid], target, 'jane@pve');
}

function fillTaskList({ control }: Simulator): void {
  for (let count = 0; count < 25; count += 1)
    control.runTask({ node: 'pve3', type: 'vncshell', id: '', user: 'root@pam', durationMs: 1 });
}

describe('after an admin has moved a guest, a policy', () => {
  const worlds = harmWorlds();

  async function open(guests: Guests) {
    const world = await worlds(smallCluster(guests), { suspend: true });
    world.removeMaintenance();
    return world;
  }

  it('does not send an HA guest back when its node opens', async () => {
    const world = await open(withLargeVm({ ...OLD, ...HA }));
    moveByHand(world.simulator, 300, 'pve1');
    world.balance({ strategy: 'Cslb' });
    await world.minutes(80);

    expect(world.policy().departures).to.containSubset([{ vmid: 300, node: 'pve3' }]);
    expect(world.guest(300)?.node).to.not.equal('pve3');
  });

  it('records the departure although the task was dropped early in a long interval', async () => {
    const world = await open(withLargeVm(OLD));
    world.balance({ strategy: 'Cslb', interval: '90m' });
    await world.minutes(2);
    moveByHand(world.simulator, 300, 'pve1');
    await world.minutes(3);
    fillTaskList(world.simulator);
    await world.minutes(100);

    expect(world.policy().departures).to.containSubset([{ vmid: 300, node: 'pve3' }]);
  });

  it('names the local disks before the unavailable target if an emptier node accepts guests', async () => {
    const world = await open(withFullNode({ ...OLD, ...ON_ZFS }));
    moveByHand(world.simulator, 250, 'pve3');
    world.balance({ strategy: 'Cslb' });
    await world.minutes(8);

    expect(world.policyReady()?.message).to.match(/localDisks.*pve2 receives no guests/);
  });
});

describe('after an admin has moved a guest, the commands', () => {
  const labs = liveLabs();

  function start(guests: Guests): Promise<LiveLab> {
    const { users: _, ...scenario } = smallCluster(guests);
    return labs.start(scenario);
  }

  async function output(lab: LiveLab, ...args: readonly string[]): Promise<string> {
    const { stdout, stderr } = await runCslb(args, { env: lab.env, clock: lab.clock() });
    return (stdout + stderr).replaceAll(/\s+/g, ' ');
  }

  for (const [kind, traits] of KINDS) {
    for (const list of ['still lists', 'has dropped']) {
      it(`return ${kind} only after a day if the cluster ${list} its task${searchUnless((kind === 'a plain VM') === (list === 'still lists'))}`, async () => {
        const lab = await start(withLargeVm(traits));
        const nodeOfVm = () => lab.simulator.cluster.guests().find(({ vmid }) => vmid === 300)?.node;
        moveByHand(lab.simulator, 300, 'pve1');
        await lab.advance(300_000);
        if (list === 'has dropped') fillTaskList(lab.simulator);
        await lab.advance(2 * HOUR_MS);

        expect(await output(lab, 'plan')).to.not.include('→ pve3');
        await output(lab, 'balance');
        expect(nodeOfVm()).to.equal('pve1');
        await lab.advance(22 * HOUR_MS);
        await output(lab, 'balance');
        expect(nodeOfVm()).to.equal('pve3');
      });
    }
  }

  it('use a node whose unreadable tasks are all older than an hour', async () => {
    const lab = await start(withFullNode(OLD));
    fillTaskList(lab.simulator);
    await lab.advance(1.1 * HOUR_MS);
    const effect = { kind: 'answer', status: 500, reason: 'Input/output error', body: undefined } as const;
    lab.simulator.control.addFault({ matches: { path: /^\/nodes\/pve3\/tasks$/ }, times: 99, effect });

    expect(await output(lab, 'plan')).to.include('→ pve3');
  });

  const closings: Readonly<Record<string, (simulator: Simulator) => unknown>> = {
    'that migration': (simulator) => moveByHand(simulator, 250, 'pve3'),
    'a running Bulk Migrate': ({ control }) =>
      control.runTask({ node: 'pve2', type: 'migrateall', id: '', user: 'root@pam', durationMs: HOUR_MS }),
  };
  for (const [cause, close] of Object.entries(closings)) {
    it(`blame the local disks, and not a node that accepts no guests after ${cause}`, async () => {
      const lab = await start([
        ...guestsOn(vm, [6, 3, 0], { ...OLD, ...ON_ZFS }),
        vm(250, 'pve2', 1, { ...OLD, ...ON_ZFS }),
      ]);
      close(lab.simulator);
      await lab.advance(900_000);

      for (const command of ['plan', 'balance'])
        expect(await output(lab, command), command)
          .to.include('cannot leave pve1')
          .and.not.match(/may use pve2 again|Opening it/);
    });
  }
});
