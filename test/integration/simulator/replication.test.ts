// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { container, HA, ON_ZFS, ordinaryCluster } from '../../support/maintenance/ordinary-clusters.ts';
import { pveGet, pvePost } from '../../support/simulator/pve-request.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';

const MINUTE_MS = 60_000;

describe("the simulator's replication jobs", () => {
  const simulators = runningSimulators();

  function start(job: { readonly error?: string } = {}, traits: Partial<GuestDocument> = {}) {
    const guests = [container(102, 'pve3', 4, { ...ON_ZFS, ...traits })];
    const { users: _, ...scenario } = ordinaryCluster(guests);
    return simulators.start({ ...scenario, replication: [{ guest: 102, target: 'pve2', ...job }] });
  }
  const untilMinute = (minute: number) =>
    simulators.clock.advance(
      15 * MINUTE_MS - (simulators.clock.now() % (15 * MINUTE_MS)) + minute * MINUTE_MS,
    );

  it('have a numeric jobnum, no default schedule, and a pid only while they run', async () => {
    const simulator = await start();

    await untilMinute(0);
    const [running] = await pveGet(simulator, '/nodes/pve3/replication');
    await simulators.clock.advance(MINUTE_MS);
    const [idle] = await pveGet(simulator, '/nodes/pve3/replication');

    expect(running).to.include({ id: '102-0', jobnum: 0, fail_count: 0 }).and.have.property('pid');
    expect(idle).not.to.have.any.keys('pid', 'schedule', 'error');
  });

  it('fail if their target is off when they are due, and stay failed for five minutes', async () => {
    const simulator = await start();
    const failures = async () => (await pveGet(simulator, '/nodes/pve3/replication'))[0].fail_count;

    await untilMinute(14);
    simulator.control.setNodeOffline('pve2');
    await simulators.clock.advance(2 * MINUTE_MS);
    simulator.control.setNodeOnline('pve2');
    await simulators.clock.advance(3 * MINUTE_MS);
    const soonAfter = await failures();
    await simulators.clock.advance(2 * MINUTE_MS);

    expect([soonAfter, await failures()]).to.deep.equal([1, 0]);
  });

  it("fail a container's migration only after its shutdown, if they are broken", async () => {
    const simulator = await start({ error: 'No common base snapshot\nPlease remove the volume' });

    await pvePost(simulator, '/nodes/pve3/lxc/102/migrate', { target: 'pve2', restart: '1' });
    await simulators.clock.advance(MINUTE_MS);

    const task = simulator.cluster.tasks().find(({ type }) => type === 'vzmigrate');
    expect(task?.exitStatus).to.equal('migration aborted');
    expect(task?.log.join('\n')).to.match(
      /shutdown CT 102.*start replication job.*ERROR: Please remove.*start container on source node/s,
    );
    expect(simulator.cluster.guests()[0]).to.include({ node: 'pve3', status: 'running' });
  });

  it("point at the guest's own node for up to a minute after HA's recovery", async () => {
    const simulator = await start({}, HA);
    const direction = async () => {
      const [{ source, target }] = await pveGet(simulator, '/cluster/replication');
      return [source, target];
    };
    // HA recovers the guest on the only node that is not in maintenance.
    simulator.control.setMaintenance('pve1', true);
    await simulators.clock.advance(MINUTE_MS);
    simulator.control.setNodeOffline('pve3');
    for (let waited = 0; waited < 60 && simulator.cluster.guests()[0]?.node === 'pve3'; waited += 1)
      await simulators.clock.advance(10_000);

    const atFirst = await direction();
    await simulators.clock.advance(MINUTE_MS);

    expect([atFirst, await direction()]).to.deep.equal([
      ['pve3', 'pve2'],
      ['pve2', 'pve3'],
    ]);
  });
});
