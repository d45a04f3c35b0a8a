import { expect } from 'chai';
import { type CommandWorld, openCommandWorld } from '../support/maintenance/command-world.ts';
import { container, ON_ZFS, ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';

describe('--yes of kubectl cslb drain and reboot', function () {
  this.timeout(300_000);
  let world: CommandWorld;
  before(async () => {
    world = await openCommandWorld(ordinaryCluster([container(101, 'pve1', 1), vm(102, 'pve2', 2, ON_ZFS)]));
  });
  after(() => world.close());

  for (const [words, downtime, flag] of [
    ['drain pve1 --yes', 'a container would restart', '--restart-containers'],
    ['reboot pve2 --yes', 'a VM would be shut down', '--shut-down-guests'],
  ] as const) {
    it(`starts nothing if ${downtime}, and asks for ${flag}`, async () => {
      const { code, stderr } = await world.run(words);
      expect(await world.maintenances()).to.deep.equal([]);
      expect(stderr).to.include(`--yes accepts no downtime: add ${flag}.`);
      expect(code).to.equal(2);
    });
  }
});
