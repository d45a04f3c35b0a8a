// @extended: It reboots whole clusters.

import { expect } from 'chai';
import { type CommandWorld, openCommandWorld } from '../support/maintenance/command-world.ts';
import { ORDINARY_CLUSTERS, threeApart } from '../support/maintenance/ordinary-clusters.ts';

const RESTART = { containers: 'Restart' };

/** What the maintenance has to set for each cluster. */
const SETTINGS: Readonly<Record<Exclude<keyof typeof ORDINARY_CLUSTERS, 'ha-preferred-node'>, object>> = {
  'ceph-vms': {},
  'ceph-ha': { migration: RESTART },
  nfs: { migration: RESTART },
  'k3s-on-zfs': { migration: { ...RESTART, replicatedDisks: true } },
  'mixed-with-gpu': { guestsThatCannotMove: 'Shutdown' },
  'containers-and-usb-backup': { migration: RESTART },
};

describe('kubectl cslb reboot with a default policy', function () {
  this.timeout(900_000);
  let world: CommandWorld;

  afterEach(() => world.close());

  /** Answers yes, and checks that every node reboots once and every guest runs afterwards. */
  async function expectReboot(settings: object, words = 'reboot') {
    const { code, stdout, stderr } = await world.run(words, { typed: ['y'] });
    expect(code, stdout + stderr).to.equal(0);
    expect(stderr.match(/\[y\/N]/g)).to.have.length(1);
    expect(
      stdout.split('\n').filter((line) => line.length > 80 && !line.includes('kubectl delete')),
    ).to.deep.equal([]);
    const [maintenance, ...others] = await world.maintenances();
    expect(others).to.deep.equal([]);
    const { migration, guestsThatCannotMove, haGuestsThatCannotMove } = maintenance?.spec ?? {};
    expect(
      JSON.parse(JSON.stringify({ migration, guestsThatCannotMove, haGuestsThatCannotMove })),
    ).to.deep.equal(settings);
    expect(maintenance?.status?.conditions?.find(({ type }) => type === 'Complete')?.status).to.equal('True');
    const { cluster } = world.simulator();
    const rebooted = cluster
      .tasks()
      .filter(({ type }) => type === 'stopall')
      .map(({ node }) => node);
    expect(rebooted).to.have.members(cluster.nodes().map(({ name }) => name));
    expect(cluster.violations()).to.deep.equal([]);
    expect(cluster.guests().filter(({ status }) => status !== 'running')).to.deep.equal([]);
    expect((await world.policy('lab')).metadata.generation).to.equal(1);
  }

  for (const [name, document] of Object.entries(ORDINARY_CLUSTERS)) {
    const settings = new Map(Object.entries(SETTINGS)).get(name);
    if (settings === undefined) continue;
    it(`reboots every node of the cluster ${name} after a single question`, async () => {
      world = await openCommandWorld(document);
      await expectReboot(settings);
      if (name !== 'containers-and-usb-backup') return;
      // Only pve1 has the backup storage.
      expect(
        new Set(
          world
            .simulator()
            .cluster.guests()
            .map(({ node }) => node),
        ),
      ).to.have.keys('pve1');
    });
  }

  it('names the HA setting that the cluster ha-preferred-node needs before any node starts, and completes once it is set', async () => {
    world = await openCommandWorld(ORDINARY_CLUSTERS['ha-preferred-node']);
    const { code, text } = await world.run('reboot', { typed: ['y'] });
    expect(code).to.equal(3);
    expect(text).to.include("101 vm-101 on pve1: its HA rule 'home'");
    expect(text).to.include('pvesh set /cluster/options --ha shutdown_policy=migrate');
    expect(await world.maintenances()).to.deep.equal([]);
    expect(world.simulator().cluster.tasks()).to.deep.equal([]);
    world.simulator().control.setOptions({ ha: { shutdown_policy: 'migrate' } });
    await expectReboot({});
  });

  it("shuts down three anti-affine HA guests on three nodes only once HA's shutdown policy freezes them", async () => {
    world = await openCommandWorld(threeApart('migrate'));
    const { code, text } = await world.run('reboot', { typed: ['y'] });
    expect(code).to.equal(3);
    expect(text).to.include('shutdown_policy=conditional');
    world.simulator().control.setOptions({ ha: { shutdown_policy: 'conditional' } });
    await expectReboot({ haGuestsThatCannotMove: 'Shutdown' });
  });
});
