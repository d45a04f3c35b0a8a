// @extended: It is slow.
import { join } from 'node:path';
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { policyArguments } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { answerWith, hostWorlds, outdatedCluster } from '../../support/maintenance/host-world.ts';
import { container, nodes, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';

const WITH_CEPH = outdatedCluster([vm(100, 'pve1', 4)], { ceph: {} });

describe('cslb reboot on current releases of Ceph and Proxmox VE', () => {
  const labs = liveLabs();

  async function start(scenario: ScenarioDocument) {
    const lab = await labs.start(scenario);
    const boots = () => lab.simulator.cluster.nodes().map((node) => node.boots);
    return { ...lab, boots, cslb: standaloneCommand(lab.simulator, labs.folder, lab.advance) };
  }

  it("reboots a node although Ceph reports errors for old keys, and notes Ceph's checks", async () => {
    const { cslb, simulator, boots } = await start(WITH_CEPH);
    simulator.control.setOldCephKeys(true);

    const { code, text } = await cslb('reboot pve1 --yes');

    expect([code, boots()], text).to.deep.equal([0, [1, 0, 0]]);
    expect(text).to.include('Ceph reports AUTH_INSECURE_SERVICE_TICKETS');
  });

  it("does not repeat Ceph's notes for each guest that leaves the node", async () => {
    const guests = [100, 101, 102].map((vmid) => vm(vmid, 'pve1', 4));
    const { cslb, simulator } = await start(outdatedCluster(guests, { ceph: {} }));
    simulator.control.setOldCephKeys(true);

    const { text } = await cslb('reboot pve1 --yes');

    expect(text.match(/guests left: [123]/g), text).to.have.lengthOf.above(1);
    // The preview has them once, and the progress once more.
    expect(text.match(/AUTH_INSECURE_SERVICE_TICKETS/g), text).to.have.lengthOf(2);
  });

  it('waits for any other error of Ceph, and goes on after the command that it names', async () => {
    const { cslb, simulator } = await start(WITH_CEPH);
    simulator.control.setOldCephKeys(true);
    simulator.control.setCephError('AUTH_BAD_CAPS');

    const blocked = await cslb('reboot pve1 --dry-run');
    const [, check = ''] = /`ceph health mute (\w+) 1d --sticky`/.exec(blocked.text) ?? [];
    simulator.control.muteCephCheck(check);
    const muted = await cslb('reboot pve1 --dry-run');

    expect(check, blocked.text).to.equal('AUTH_BAD_CAPS');
    expect(blocked.text).to.include('waits');
    expect(muted.text).not.to.match(/AUTH_BAD_CAPS|waits/);
  });

  for (const isMuted of [false, true]) {
    it(`waits for the flag nodown${isMuted ? ' although it is muted' : ''}, and goes on after the command that it names`, async () => {
      const { cslb, simulator } = await start(WITH_CEPH);
      const flags = ['nodown', 'noscrub'];
      simulator.control.setCephFlags(flags);
      if (isMuted) simulator.control.muteCephCheck('OSDMAP_FLAGS');

      const blocked = await cslb('reboot pve1 --dry-run');
      const [, named] = /`ceph osd unset (\w+)`/.exec(blocked.text) ?? [];
      simulator.control.setCephFlags(flags.filter((flag) => flag !== named));
      const unset = await cslb('reboot pve1 --dry-run');

      expect(named, blocked.text).to.equal('nodown');
      expect(blocked.text).to.include('waits').and.not.include('mute');
      expect(unset.text).not.to.match(/nodown|waits/);
    });
  }

  it('names all flags and another warning at once, and goes on after the commands that it names', async () => {
    const { cslb, simulator } = await start(WITH_CEPH);
    const flags = ['nodown', 'noout', 'norecover'];
    simulator.control.setCephFlags(flags);
    simulator.control.setCephWarning('SLOW_OPS');

    const { text } = await cslb('reboot pve1 --dry-run');
    const left = flags.filter((flag) => !text.includes(`ceph osd unset ${flag}`));
    const muted = text.match(/(?<=ceph health mute )\w+/g) ?? [];
    simulator.control.setCephFlags(left);
    for (const check of muted) simulator.control.muteCephCheck(check);

    expect([left, muted], text).to.deep.equal([['noout'], ['SLOW_OPS']]);
    expect((await cslb('reboot pve1 --dry-run')).text).not.to.include('waits');
  });

  it('names the remedy for a flag that Ceph lists after three other findings', async () => {
    const { cslb, simulator } = await start(WITH_CEPH);
    const warning = (message: string) => ({ severity: 'HEALTH_WARN', summary: { message } });
    const checks = {
      OSD_NEARFULL: warning('1 nearfull osd(s)'),
      SLOW_OPS: warning('3 slow ops'),
      OSD_DOWN: warning('1 osds down'),
      OSDMAP_FLAGS: warning('noup flag(s) set'),
    };
    const monitors = ['pve1', 'pve2', 'pve3'];
    answerWith(simulator, /ceph\/status/, {
      health: { status: 'HEALTH_WARN', checks },
      quorum_names: monitors,
      monmap: { mons: monitors.map((name) => ({ name })) },
    });

    expect((await cslb('reboot pve1 --dry-run')).text).to.include('`ceph osd unset noup`');
  });

  for (const [kind, check] of [
    ['damaged data', 'PG_DAMAGED'],
    ['a check whose name is no single word', 'ODD; NAME'],
  ] as const) {
    it(`offers no mute for ${kind}, but says where to look`, async () => {
      const { cslb, simulator } = await start(WITH_CEPH);
      simulator.control.setCephError(check);

      const { text } = await cslb('reboot pve1 --dry-run');

      expect(text).to.include('`ceph health detail` says what to repair').and.not.include('mute');
    });
  }

  describe('with one node upgraded to 9.3', () => {
    const upgrade = 'so upgrade its packages from 9.2.11 to Proxmox VE 9.2.33 or newer first';
    const guests = [vm(100, 'pve1', 4), container(101, 'pve1', 1), vm(102, 'pve1', 4, ON_ZFS)];
    const mixed = outdatedCluster(guests, {
      nodes: nodes(3, 16, '64Gi').map((node, at) => ({ ...node, version: at === 0 ? '9.3' : '9.2' })),
      replication: [{ guest: 102, target: 'pve3' }],
    });

    it('names the version that the targets need, before it proposes a shutdown', async () => {
      const { cslb } = await start(mixed);

      const { text } = await cslb('reboot pve1 --dry-run');

      expect(text).to.match(
        new RegExp(`100 vm-100: Proxmox does not allow pve2: [^.]+${upgrade}.* The same goes for 101 ct-101`),
      );
      expect(text).to.match(new RegExp(`102 vm-102: Proxmox does not allow pve3: [^.]+${upgrade}`));
      expect(text.indexOf(upgrade)).to.be.below(text.indexOf('guestsThatCannotMove: Shutdown'));
    });

    it('keeps the versions in an anonymised snapshot', async () => {
      const { cslb } = await start(mixed);
      const file = join(labs.folder, 'anonymous.json');
      await cslb(['snapshot', file, '--anonymise']);
      const policy = policyArguments(labs, { placement: { drainNodes: ['node1'] } });

      const { stdout } = await runCslb(['plan', '--snapshot', file, ...policy, '-o', 'json']);

      expect(stdout).to.include(upgrade);
    });
  });
});

describe('a NodeMaintenance on current Ceph', () => {
  const open = hostWorlds();

  it('reboots the remaining nodes if the errors for old keys appear after the first', async () => {
    const world = await open(WITH_CEPH);

    await world.pass(3_600_000, () => world.boots('pve1') === 1 || world.boots('pve2') === 1);
    world.simulator.control.setOldCephKeys(true);

    expect(await world.finish(90), world.ready()?.message).to.equal(true);
    expect(world.rebooted()).to.have.length(3);
  });

  for (const flag of ['nodown', 'norecover']) {
    it(`advises to unset the flag ${flag}, and not to ignore the check of all flags`, async () => {
      const world = await open(WITH_CEPH);
      world.simulator.control.setCephFlags([flag]);

      await world.pass(600_000, () => world.ready()?.reason === 'CephUnhealthy');

      expect(world.ready()?.message)
        .to.include(`\`ceph osd unset ${flag}\``)
        .and.not.include('ignoredCephWarnings');
    });
  }

  it('offers to ignore MDS_ALL_DOWN if a node has all metadata servers, although each is ok to stop', async () => {
    const world = await open(outdatedCluster([], { ceph: { metadataServers: ['pve1'] } }), {
      nodes: ['pve1'],
    });
    answerWith(world.simulator, /ceph\/cmd-safety/, { safe: 1 });

    await world.pass(600_000, () => world.ready()?.reason === 'CephUnhealthy');

    expect(world.ready()?.message)
      .to.include('add a standby MDS')
      .and.include('name MDS_ALL_DOWN in spec.ignoredCephWarnings');
  });

  it('reboots a node in spite of a flag if its spec ignores OSDMAP_FLAGS', async () => {
    const world = await open(WITH_CEPH, { ignoredCephWarnings: ['OSDMAP_FLAGS'] });
    world.simulator.control.setCephFlags(['nodown']);

    await world.pass(3_600_000, () => world.rebooted().length > 0);

    expect(world.rebooted()).to.have.length(1);
  });
});
