// @extended: It is slow.
import { join } from 'node:path';
import { expect } from 'chai';
import { container, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { ACCEPTED_DOWNTIME, patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';

const NIGHT = ['reboot', 'pve2', '--yes', ...ACCEPTED_DOWNTIME];

describe('cslb reboot --end and cslb drain --end', function () {
  this.timeout(300_000);
  const open = patchNightLabs();

  it('name a guest that is away with its broken tie, and still bring it back with a later --return', async () => {
    const { cslb, nodeOf } = await open();
    await cslb([...NIGHT, '--before-reboot', 'false']);
    const ended = await cslb('reboot --end');
    expect(ended.code, ended.text).to.equal(0);
    expect(ended.text)
      .to.include(`204 ct-204 is on ${nodeOf(204)}, and was on pve2. It may get no backups`)
      .and.include('`cslb reboot --end --return`');
    await cslb('balance');
    const returned = await cslb('reboot --end --return');
    expect([returned.code, nodeOf(204)], returned.text).to.deep.equal([0, 'pve2']);
    expect((await cslb('reboot --end')).text).not.to.include('204');
  });

  it('leave homes that the next maintenance names if it does not take them over', async () => {
    const { cslb, clock } = await open();
    await cslb([...NIGHT, '--before-reboot', 'false']);
    await cslb('reboot --end');
    const startedAt = clock.monotonic();
    const next = await cslb(['reboot', 'pve1', '--yes', ...ACCEPTED_DOWNTIME], {
      stopsWhen: () => clock.monotonic() - startedAt > 10_000,
    });
    expect(next.text.replaceAll(/\s+/g, ' ')).to.match(/migrate them back by hand: [^.]*204 to pve2/);
  });

  it('leave homes that the next maintenance of that node takes over without a word', async () => {
    const { cslb } = await open();
    await cslb([...NIGHT, '--before-reboot', 'false']);
    await cslb('reboot --end');
    expect((await cslb(NIGHT)).text)
      .to.include('Started')
      .and.not.include('the last one');
  });

  it('name the hold, the lock and the guest that is down if the state file is lost', async () => {
    const { cslb, clock, down, folder } = await open();
    await cslb(NIGHT, { stopsWhen: () => down().includes(103) });
    await clock.advance(600_000);
    const elsewhere = ['--state', join(folder, 'other.json')];
    const end = async () => {
      const { code, text } = await cslb(['reboot', '--end', ...elsewhere]);
      expect(code, text).to.equal(3);
      expect(text)
        .to.include('Guests of pve2 are down: 103 vm-103.')
        .and.include('`pvesh create /nodes/pve2/startall --force 1 --vms 103`')
        .and.include('`pvesh delete /pools/pve-cslb-reboot`')
        .and.include('`pvesh delete /pools/pve-cslb-hold-pve2`');
    };
    await end();
    // A second maintenance waits for the first, and its end must not hide what the first has left.
    const startedAt = clock.monotonic();
    const second = await cslb(['reboot', 'pve1', '--yes', ...elsewhere], {
      stopsWhen: () => clock.monotonic() - startedAt > 60_000,
    });
    expect(second.text).to.include('`cslb reboot --end`').and.include('103');
    await end();
  });

  it('start the guests of a node that was rebooted by hand after its step had failed', async () => {
    const { cslb, control, clock, down } = await open();
    await cslb([...NIGHT, '--before-reboot', 'false']);
    control.reboot('pve2');
    await clock.advance(600_000);
    const { code, text } = await cslb('reboot --end');
    expect([code, down()], text).to.deep.equal([0, []]);
  });

  it('name the guests of a node that has gone off in its turn, and exit with 3', async () => {
    const { cslb, control, clock } = await open();
    await cslb([...NIGHT, '--before-reboot', 'false']);
    control.setNodeOffline('pve2');
    await clock.advance(600_000);
    const { code, text } = await cslb('reboot --end');
    expect(code, text).to.equal(3);
    expect(text).to.match(/Guests of pve2 (are|may be) down: 103/);
  });

  it('bring back running and stopped guests with --return once the drained node is on again', async () => {
    const guests = [vm(100, 'pve2', 2), vm(101, 'pve2', 1, { status: 'stopped' }), container(204, 'pve2', 1)];
    const { cslb, control, clock, nodeOf } = await open(ordinaryCluster([...guests, vm(300, 'pve1', 1)]));
    expect((await cslb('drain pve2 --yes --restart-containers')).text).to.include(
      'cslb drain --end --return',
    );
    control.setNodeOffline('pve2');
    await clock.advance(600_000);
    const early = await cslb('drain --end --return');
    expect(early.code, early.text).to.equal(3);
    expect(early.text)
      .to.include('pve2 is not available')
      .and.match(/101 vm-101[^.]* (is|are) on pve[13]/);
    control.setNodeOnline('pve2');
    await clock.advance(180_000);
    const { code, text } = await cslb('drain --end --return');
    expect([code, ...[100, 101, 204, 300].map(nodeOf)], text).to.deep.equal([
      0,
      'pve2',
      'pve2',
      'pve2',
      'pve1',
    ]);
  });

  it('refuse `drain --return` without --end', async () => {
    const { cslb } = await open();
    const { code, text } = await cslb('drain pve2 --return');
    expect([code, text.includes('cslb drain --end --return')], text).to.deep.equal([2, true]);
  });
});
