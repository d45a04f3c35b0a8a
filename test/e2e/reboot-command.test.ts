// @extended: It reboots whole clusters.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import type { Simulator } from '../../simulator/simulator.ts';
import { liveLabs } from '../support/commands/live-lab.ts';
import { type CommandWorld, openQuickCommandWorld } from '../support/maintenance/command-world.ts';
import { ORDINARY_CLUSTERS, threeApart } from '../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../support/maintenance/standalone-command.ts';
import { startDirectSimulator } from '../support/simulator/direct-reads.ts';
import { createVirtualClock } from '../support/virtual-time/virtual-clock.ts';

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

/** CI compares both programs on the small cluster with containers. It reboots k3s-on-zfs in a test of its own. */
const SEARCHED_CLUSTERS = ['ceph-vms', 'ceph-ha', 'nfs', 'k3s-on-zfs', 'mixed-with-gpu'];

/** Returns the order of the reboots, the nodes that each guest has left, and where and how the guests are now. */
function outcomeOf({ cluster }: Simulator) {
  const tasks = cluster.tasks();
  return {
    reboots: tasks.filter(({ type }) => type === 'stopall').map(({ node }) => node),
    guests: cluster.guests().map(({ vmid, node, status }) => ({
      ...{ vmid, node, status },
      left: tasks
        .filter(({ type, vmid: moved }) => /^(qm|vzm)igrate$/.test(type) && moved === vmid)
        .map((task) => task.node),
    })),
    violations: cluster.violations(),
  };
}

describe('kubectl cslb reboot with a default policy', function () {
  this.timeout(900_000);
  const labs = liveLabs();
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

  /** Reboots a second such cluster with `cslb reboot`, and compares it with the world's. */
  async function expectSameWithoutKubernetes(scenario: ScenarioDocument, words = 'reboot') {
    const clock = createVirtualClock();
    const simulator = await startDirectSimulator({ scenario, clock });
    try {
      await clock.advance(1_000);
      const cslb = standaloneCommand(simulator, labs.folder, clock.advance);
      const { code, text } = await cslb(words, { typed: ['y'] });
      expect(code, text).to.equal(0);
      expect(outcomeOf(simulator)).to.deep.equal(outcomeOf(world.simulator()));
    } finally {
      await simulator.stop();
    }
  }

  it('brings every guest of the full cluster k3s-on-zfs home', async () => {
    world = await openQuickCommandWorld(ORDINARY_CLUSTERS['k3s-on-zfs']);
    const homes = () => outcomeOf(world.simulator()).guests.map(({ vmid, node }) => [vmid, node]);
    const before = homes();
    await expectReboot(SETTINGS['k3s-on-zfs']);
    expect(homes()).to.deep.equal(before);
  });

  for (const [name, document] of Object.entries(ORDINARY_CLUSTERS)) {
    const settings = new Map(Object.entries(SETTINGS)).get(name);
    if (settings === undefined) continue;
    const tier = SEARCHED_CLUSTERS.includes(name) ? ' @search' : '';
    it(`reboots every node of the cluster ${name} after a single question, with the same migrations as cslb reboot${tier}`, async () => {
      world = await openQuickCommandWorld(document);
      // Which guest makes room on these full nodes depends on the seconds since the last one has returned.
      const words = name === 'k3s-on-zfs' ? 'reboot --no-return' : 'reboot';
      await expectReboot(settings, words);
      await expectSameWithoutKubernetes(document, words);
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

  it('names the HA setting that the cluster ha-preferred-node needs before any node starts, and completes once it is set @search', async () => {
    world = await openQuickCommandWorld(ORDINARY_CLUSTERS['ha-preferred-node']);
    const { code, text } = await world.run('reboot', { typed: ['y'] });
    expect(code).to.equal(3);
    expect(text).to.include("101 vm-101 on pve1: its HA rule 'home'");
    expect(text).to.include('pvesh set /cluster/options --ha shutdown_policy=migrate');
    expect(await world.maintenances()).to.deep.equal([]);
    expect(world.simulator().cluster.tasks()).to.deep.equal([]);
    const options = { ha: { shutdown_policy: 'migrate' } } as const;
    world.simulator().control.setOptions(options);
    await expectReboot({});
    await expectSameWithoutKubernetes({ ...ORDINARY_CLUSTERS['ha-preferred-node'], options });
  });

  it("shuts down three anti-affine HA guests on three nodes only once HA's shutdown policy freezes them", async () => {
    world = await openQuickCommandWorld(threeApart('migrate'));
    const { code, text } = await world.run('reboot', { typed: ['y'] });
    expect(code).to.equal(3);
    expect(text).to.include('shutdown_policy=conditional');
    world.simulator().control.setOptions({ ha: { shutdown_policy: 'conditional' } });
    await expectReboot({ haGuestsThatCannotMove: 'Shutdown' });
  });
});
