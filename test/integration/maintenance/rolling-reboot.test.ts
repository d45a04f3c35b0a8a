import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { migrationViews } from '../../support/lab/lab-cluster.ts';
import { NEW_KERNEL, rebootCluster } from '../../support/maintenance/reboot-cluster.ts';
import { openRebootWorld, type RebootWorld } from '../../support/maintenance/reboot-world.ts';

const HOUR_MS = 3_600_000;
const BOUND = { node: 'pve2', cpus: 2, memory: '4Gi' } as const;

describe('a maintenance on a simulated cluster', () => {
  let world: RebootWorld;

  afterEach(() => world.close());

  for (const [count, tier] of [
    [10, '@extended'],
    [60, '@search'],
  ] as const) {
    it(`reboots five nodes in turn with none of ${count} guests stopped and two migrations per guest, although the operator is killed after each reboot request ${tier}`, async () => {
      const { guests = [], ...scenario } = rebootCluster();
      world = await openRebootWorld({
        ...scenario,
        guests: guests.filter(({ vmid }) => vmid % 100 < count / 5),
      });
      const { cluster } = world.simulator;
      for (let node = 1; node <= 5; node += 1) {
        const isAskedFor = () => cluster.tasks().filter(({ type }) => type === 'stopall').length >= node;
        expect(await world.pass(HOUR_MS, isAskedFor), `node ${node}`).to.equal(true);
        world.operators.leader()?.kill();
      }
      expect(await world.pass(HOUR_MS, world.isComplete)).to.equal(true);
      expect(cluster.violations()).to.deep.equal([]);
      expect(cluster.nodes().map(({ boots, kernel }) => [boots, kernel])).to.deep.equal(
        Array.from({ length: 5 }, () => [1, NEW_KERNEL]),
      );
      expect(cluster.guests().filter(({ status }) => status === 'running')).to.have.lengthOf(count);
      const migrations = cluster.tasks().filter(({ type }) => type === 'qmigrate');
      expect(migrations.length / count).to.equal(2);
      expect(world.operators.faults()).to.deep.equal([]);
    }).timeout(1_800_000);
  }

  it('shuts down guests that cannot leave, if allowed, and restarts them all afterwards', async () => {
    const { guests = [], ...cluster } = rebootCluster({}, ['VM.PowerMgmt']);
    const bound: readonly GuestDocument[] = [
      {
        ...BOUND,
        vmid: 900,
        type: 'qemu',
        config: { hostpci0: '0000:01:00.0', onboot: 0, startup: 'order=2' },
      },
      { ...BOUND, vmid: 901, type: 'qemu', config: { hostpci0: '0000:02:00.0', onboot: 1 } },
      { ...BOUND, vmid: 902, type: 'lxc', config: { onboot: 0, startup: 'order=1' } },
    ];
    const others = guests.filter(({ vmid }) => vmid % 100 < 3);
    world = await openRebootWorld(
      { ...cluster, guests: [...others, ...bound], judge: { mayStop: bound.map(({ vmid }) => vmid) } },
      { spec: { nodes: ['pve2'], guestsThatCannotMove: 'Shutdown' } },
    );
    expect(await world.pass(2 * HOUR_MS, world.isComplete)).to.equal(true);
    const { cluster: simulated } = world.simulator;
    expect(simulated.violations()).to.deep.equal([]);
    expect(simulated.guests().filter(({ status }) => status !== 'running')).to.deep.equal([]);
    // A live migration also starts its VM, on the target.
    const arrivals = simulated.tasks().filter(({ type }) => type === 'qmigrate');
    const started = simulated
      .tasks()
      .filter(({ type }) => type === 'qmstart' || type === 'vzstart')
      .filter(({ vmid, node }) => !arrivals.some((move) => move.vmid === vmid && move.target === node));
    expect(started.map(({ vmid, user }) => [vmid, user])).to.deep.equal([
      [901, 'root@pam'],
      [902, 'balancer@pve!operator'],
      [900, 'balancer@pve!operator'],
    ]);
    expect(world.operators.faults()).to.deep.equal([]);
  }).timeout(1_800_000);

  it('starts the stopped guests even if the maintenance is deleted during the reboot and the operator is killed @extended', async () => {
    const config = { hostpci0: '0000:01:00.0', onboot: 0 };
    const scenario = rebootCluster(
      { guests: [{ ...BOUND, vmid: 900, type: 'qemu', config }], judge: { mayStop: [900] } },
      ['VM.PowerMgmt', 'Pool.Allocate'],
    );
    world = await openRebootWorld(scenario, { spec: { nodes: ['pve2'], guestsThatCannotMove: 'Shutdown' } });
    const { cluster } = world.simulator;
    const runs = () => cluster.guests().every(({ status }) => status === 'running');
    expect(await world.pass(HOUR_MS, () => !runs())).to.equal(true);
    world.removeMaintenance();
    expect(world.api.all('NodeMaintenance')).to.deep.equal([]);
    world.operators.leader()?.kill();
    expect(await world.pass(HOUR_MS, runs)).to.equal(true);
    const isFree = () =>
      world.simulator.requests().some(({ method, path }) => method === 'DELETE' && path.includes('/pools'));
    expect(await world.pass(HOUR_MS, isFree)).to.equal(true);
    expect(migrationViews(world.simulator).otherWrites()).to.deep.equal([
      ...['POST /pools', 'PUT /pools', 'POST /nodes/pve2/status'],
      ...['POST /nodes/pve2/startall', 'DELETE /pools'],
    ]);
    expect(cluster.violations()).to.deep.equal([]);
    expect(world.operators.faults()).to.deep.equal([]);
  }).timeout(1_800_000);
});
