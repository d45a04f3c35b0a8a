// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { rebootCluster } from '../../support/maintenance/reboot-cluster.ts';
import { openRebootWorld, type RebootWorld } from '../../support/maintenance/reboot-world.ts';
import { checkpointData } from '../../support/policies/own-namespace.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

describe('when the leader freezes while cleaning up a deleted maintenance,', () => {
  let world: RebootWorld;

  afterEach(() => world.close());

  for (const [what, privileges] of [
    ['the checkpoint alone', []],
    ['the checkpoint and the lock', ['Pool.Allocate']],
  ] as const) {
    it(`the stopped guest is started only once, from ${what}, even after the former leader resumes`, async () => {
      const config = { hostpci0: '0000:01:00.0', onboot: 0 };
      const guest = { vmid: 900, type: 'qemu', node: 'pve2', cpus: 2, memory: '4Gi', config } as const;
      world = await openRebootWorld(
        rebootCluster({ guests: [guest], judge: { mayStop: [900] } }, ['VM.PowerMgmt', ...privileges]),
        { spec: { nodes: ['pve2'], guestsThatCannotMove: 'Shutdown' }, hasCheckpoints: true },
      );
      const { api, simulator, operators } = world;
      const isRunning = () => simulator.cluster.guests().every(({ status }) => status === 'running');
      expect(await world.pass(HOUR_MS, () => !isRunning())).to.equal(true);
      world.removeMaintenance();
      await world.pass(MINUTE_MS / 2);
      expect(checkpointData(api)).to.have.all.keys('lab.kernel.json');

      const frozen = operators.leader();
      frozen?.pause();
      expect(await world.pass(HOUR_MS, isRunning)).to.equal(true);
      frozen?.resume();
      await world.pass(10 * MINUTE_MS);

      const starts = simulator.cluster.tasks().filter(({ type }) => type === 'qmstart');
      const unlocks = simulator.requests().filter(({ method }) => method === 'DELETE');
      expect(frozen?.ended()?.error).to.have.property('code', 'LeadershipLost');
      expect(starts).to.have.length(1);
      expect(unlocks).to.have.length(privileges.length);
      expect(checkpointData(api)).to.deep.equal({});
      expect(operators.leader()?.unsavedCheckpoints()).to.equal(0);
      expect([...simulator.cluster.violations(), ...operators.faults()]).to.deep.equal([]);
    }).timeout(600_000);
  }
});
