// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { stringify } from 'yaml';
import { liveLabs, openLiveLab } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { FULL_HOME_LAB, FULL_WITH_DATABASE } from '../../support/maintenance/full-clusters.ts';
import { MAINTENANCE_PRIVILEGES, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { openRebootWorld, type RebootWorld } from '../../support/maintenance/reboot-world.ts';

const HOUR_MS = 3_600_000;
const MOVES = { migration: { containers: 'Restart', localDisks: true } };
const REBOOT = { ...MOVES, action: 'Reboot', onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };

describe('on three nodes that are too full to empty, a maintenance', function () {
  this.timeout(600_000);
  const labs = liveLabs();
  let world: RebootWorld;
  afterEach(() => world.close());

  /** Returns what `cslb plan` prints for a maintenance of pve3, with every run of white space as one space. */
  async function planOf(spec: object, placement: object = {}): Promise<string> {
    world = await openRebootWorld(FULL_WITH_DATABASE, { spec: { suspend: true } });
    await world.pass(60_000);
    const manifest = (kind: string, own: object) =>
      stringify({
        apiVersion: 'pve-cslb.io/v1alpha1',
        kind,
        metadata: { name: 'lab' },
        spec: { clusterRef: { name: 'lab' }, ...own },
      });
    const objects = [
      manifest('BalancePolicy', { strategy: 'Optimize', placement }),
      manifest('NodeMaintenance', { nodes: ['pve3'], ...spec }),
    ];
    const { env, clock } = openLiveLab(world.simulator, labs.folder, world.clock, OPERATOR_TOKEN);
    const file = labs.save('objects.yaml', objects.join('---\n'));
    const { stdout, stderr } = await runCslb(['plan', '--policy', file], { env, clock: clock() });
    return (stdout + stderr).replaceAll(/\s+/g, ' ');
  }

  const tasksOf = (...types: readonly string[]) =>
    world.simulator.cluster.tasks().filter(({ type }) => types.includes(type));

  it("previews one shutdown with its cause, and the targets' resulting memory usage", async () => {
    expect(await planOf(REBOOT)).to.match(
      /migrate live 106 metrics \(copies \d+Gi\) restart 208 dns \(copies \d+Gi, down for about \dm\) shut down 206 db reason 206 db: the other nodes lack memory \(\d\.\dGi on pve\d\) to take all guests without getting too full \(see relieveAbove\)\. fills memory pve\d to 8\d\.\d%/,
    );
  });

  it('previews a drain as blocked by one guest, states the missing memory, and blames no guest that fits', async () => {
    expect(await planOf({ ...MOVES, action: 'Drain' })).to.match(
      /cannot leave 206 db fills [^:]* Blocked: - 206 db on pve3: the other nodes lack memory \(\d\.\dGi on pve\d\) [^:]*; shutting down 206 db would end that\. → /,
    );
  });

  it("previews the targets' memory usage above 90 %, and no blocker, with overfill: Allow", async () => {
    const text = await planOf({ ...MOVES, action: 'Drain' }, { overfill: 'Allow' });
    expect(text)
      .to.match(/fills memory pve\d to 9\d\.\d%/)
      .and.not.include('Blocked');
  });

  it('shuts down the VM that the preview announced, even if a container would suffice after the load has dropped', async () => {
    const build = vm(150, 'pve2', 4, {
      demand: { cpu: 0.1, memory: '2560Mi' },
      disks: [{ storage: 'local-lvm', size: '8Gi' }],
      config: { usb0: 'host=1a6e:089a' },
    });
    const guests = [...(FULL_WITH_DATABASE.guests ?? []), build];
    const scenario = { ...FULL_WITH_DATABASE, guests, judge: { mayStop: [106, 150, 206] } };
    world = await openRebootWorld(scenario, {
      spec: { ...REBOOT, nodes: ['pve3'], migration: { ...MOVES.migration, concurrency: { total: 1 } } },
    });
    await world.pass(HOUR_MS, () => tasksOf('vzmigrate').length > 0);
    const announced = world
      .maintenance()
      .status?.preview?.guests.filter(({ outcome }) => outcome === 'Shutdown');
    expect(announced?.map(({ vmid }) => vmid)).to.deep.equal([106]);

    world.operators.leader()?.kill();
    world.simulator.control.setGuestStatus(150, 'stopped');
    expect(await world.pass(HOUR_MS, world.isComplete)).to.equal(true);
    expect(
      tasksOf('qmshutdown', 'vzshutdown')
        .filter(({ node }) => node === 'pve3')
        .map(({ vmid }) => vmid),
    ).to.deep.equal([106]);
  });

  it('reports the missing privilege VM.PowerMgmt in its preview if guestsThatMayShutDown is set', async () => {
    const privileges = MAINTENANCE_PRIVILEGES.filter((name) => name !== 'VM.PowerMgmt');
    const spec = { nodes: ['pve1'], onlyIf: 'Always', guestsThatMayShutDown: [100] };
    world = await openRebootWorld(ordinaryCluster([vm(100, 'pve1', 4)], {}, privileges), { spec });
    await world.pass(HOUR_MS, () => world.maintenance().status?.preview !== undefined);
    expect(world.maintenance().status?.preview?.blockers[0]?.message).to.include('VM.PowerMgmt');
  });

  for (const [title, scenario, nodes, tier] of [
    ['one node', FULL_WITH_DATABASE, ['pve3'], ''],
    ['a whole home lab', FULL_HOME_LAB, ['*'], ' @search'],
  ] as const) {
    it(`shuts down exactly the guests of its preview when it reboots ${title}, although the operator restarts after each migration${tier}`, async () => {
      const spec = { ...REBOOT, nodes };
      world = await openRebootWorld(scenario, { spec: { ...spec, suspend: true } });
      await world.pass(HOUR_MS, () => world.maintenance().status?.preview !== undefined);
      const { guests = [], blockers } = world.maintenance().status?.preview ?? {};
      expect(blockers).to.deep.equal([]);

      world.maintain({ clusterRef: { name: 'soak' }, ...spec });
      let migrations = 0;
      const isComplete = await world.pass(12 * HOUR_MS, () => {
        const { length } = tasksOf('qmigrate', 'vzmigrate');
        if (length > migrations) world.operators.leader()?.kill();
        migrations = length;
        return world.isComplete();
      });
      expect(isComplete, JSON.stringify(world.maintenance().status?.conditions)).to.equal(true);

      const announced = guests.filter(({ outcome }) => outcome === 'Shutdown');
      const shutDown = tasksOf('qmshutdown', 'vzshutdown');
      expect(shutDown.map(({ vmid, node }) => `${vmid} ${node}`)).to.have.members(
        announced.map(({ vmid, node }) => `${vmid} ${node}`),
      );
      expect(world.simulator.cluster.violations()).to.deep.equal([]);
    });
  }
});
