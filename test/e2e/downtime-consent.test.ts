// @extended: It repeats with a real API server what quicker tests check.

import { expect } from 'chai';
import { type CommandWorld, openQuickCommandWorld } from '../support/maintenance/command-world.ts';
import { container, ON_ZFS, ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';

describe('kubectl cslb drain and reboot with --yes', function () {
  this.timeout(300_000);
  let world: CommandWorld;
  before(async () => {
    world = await openQuickCommandWorld(
      ordinaryCluster([container(101, 'pve1', 1), vm(102, 'pve2', 2, ON_ZFS)]),
    );
  });
  after(() => world.close());

  for (const [words, downtime, flag] of [
    ['drain pve1 --yes', 'a container would restart', '--restart-containers'],
    ['reboot pve2 --yes', 'a VM would be shut down', '--shut-down-guests'],
  ] as const) {
    it(`start nothing if ${downtime}, and ask for ${flag}`, async () => {
      const { code, stderr } = await world.run(words);
      expect(await world.maintenances()).to.deep.equal([]);
      expect(stderr).to.include(`--yes accepts no downtime: add ${flag}.`);
      expect(code).to.equal(2);
    });
  }
});

describe('kubectl cslb reboot of a node that serves a storage', function () {
  this.timeout(300_000);
  let world: CommandWorld;
  before(async () => {
    const guests = [vm(200, 'pve2', 2, { disks: [{ storage: 'tank', size: '8Gi' }] })];
    const storages = [{ name: 'tank', type: 'nfs', content: 'images', shared: true, server: 'pve1' }];
    world = await openQuickCommandWorld(ordinaryCluster(guests, { storages }));
  });
  after(() => world.close());

  it('starts nothing with --yes alone, and names the flag that accepts the outage', async () => {
    const { code, text } = await world.run('reboot pve1 --yes --shut-down-guests');
    expect(text).to.include('200 (vm-200)').and.include('--storage-may-be-off tank');
    expect(await world.maintenances()).to.deep.equal([]);
    expect(code).to.equal(3);
  });

  it('exports a maintenance that accepts the outage with --storage-may-be-off', async () => {
    const { code, stdout } = await world.run('reboot pve1 --storage-may-be-off tank --export');
    expect(stdout).to.match(/storagesThatMayBeOff:\s+- tank/);
    expect(code).to.equal(0);
  });
});
