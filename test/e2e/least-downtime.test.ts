// @extended: It repeats with a real API server what quicker tests check.

import { expect } from 'chai';
import { parse } from 'yaml';
import { type CommandWorld, openQuickCommandWorld } from '../support/maintenance/command-world.ts';
import { FULL_HOME_LAB, FULL_OF_VMS, FULL_UNTIL_ROOM_IS_MADE } from '../support/maintenance/full-clusters.ts';

describe('on nodes that are too full to empty', function () {
  this.timeout(900_000);
  let world: CommandWorld;

  it('kubectl cslb reboot --return brings back a container that has left another node to make room', async () => {
    const full = await openQuickCommandWorld(FULL_UNTIL_ROOM_IS_MADE);
    try {
      const { code, text } = await full.run(
        'reboot pve1 --return --yes --restart-containers --copy-local-disks',
      );
      expect(code, text).to.equal(0);
      expect(text).to.include('202 media has moved to pve3').and.include('202 media has moved to pve2');
      const guests = full.simulator().cluster.guests();
      expect(guests.find(({ vmid }) => vmid === 202)?.node).to.equal('pve2');
    } finally {
      await full.close();
    }
  });

  describe('and whose VMs could all migrate, kubectl cslb reboot', () => {
    before(async () => {
      world = await openQuickCommandWorld(FULL_OF_VMS);
    });
    after(() => world.close());

    it('proposes the one VM that does not fit, and names only that VM in the manifest', async () => {
      const { code, stdout, stderr } = await world.run('reboot pve1 --export');
      expect(code).to.equal(0);
      expect(stderr.replaceAll(/\s+/g, ' ')).to.include(
        'migrate live 111 small1 shut down 101 large1 reason',
      );
      expect(parse(stdout).spec)
        .to.deep.include({ guestsThatMayShutDown: [101] })
        .and.not.have.property('guestsThatCannotMove');
    });

    for (const flags of ['--yes', '--yes --shut-down-guests --shut-down-ha-guests']) {
      it(`starts nothing with ${flags}, and asks for --shut-down-to-fit`, async () => {
        const { code, stderr } = await world.run(`reboot pve1 ${flags}`);
        expect(await world.maintenances()).to.deep.equal([]);
        expect(stderr).to.include('--yes accepts no downtime: add --shut-down-to-fit.');
        expect(code).to.equal(2);
      });
    }

    it('says which flags it does not use', async () => {
      const { text } = await world.run('reboot pve1 --dry-run --restart-containers --copy-local-disks');
      expect(text)
        .to.include('--restart-containers is not used, because no running container moves.')
        .and.include('--copy-local-disks is not used, because no disk is copied.');
    });

    it('shuts down only the VM that does not fit with --shut-down-to-fit, and starts that VM again', async () => {
      const { code, stdout } = await world.run('reboot pve1 --yes --shut-down-to-fit');
      expect(code, stdout).to.equal(0);
      const { cluster } = world.simulator();
      const stopped = cluster.tasks().filter(({ type }) => type === 'qmshutdown');
      expect(stopped.map(({ vmid }) => vmid)).to.deep.equal([101]);
      expect(cluster.guests().filter(({ status }) => status !== 'running')).to.deep.equal([]);
      expect(cluster.violations()).to.deep.equal([]);
    });
  });

  describe('and have containers on local disks, kubectl cslb reboot', () => {
    before(async () => {
      world = await openQuickCommandWorld(FULL_HOME_LAB);
    });
    after(() => world.close());

    it('exports the settings for restarts and disk copies, and shuts down none of the small containers', async () => {
      const { code, stdout, stderr } = await world.run(
        'reboot --export --restart-containers --copy-local-disks',
      );
      expect(code).to.equal(0);
      expect(parse(stdout).spec.migration).to.deep.equal({ containers: 'Restart', localDisks: true });
      const causes = stderr.split('\n').filter((line) => /^ +(shut down|reason) /.test(line));
      expect(causes.join())
        .to.include('100 opnsense')
        .and.not.match(/pihole|caddy|vaultwarden|docker|win11/);
    });
  });
});
