// @extended: It is slow.
import { expect } from 'chai';
import { FULL_WITH_CONTAINERS } from '../../support/maintenance/full-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';

const CONSENT = ['--yes', '--restart-containers', '--copy-local-disks', '--shut-down-guests'];
const MINUTE = 60_000;

describe('the ending of cslb reboot', function () {
  this.timeout(300_000);
  const open = patchNightLabs();

  it('exits with 3 and names the node to patch if that node has booted during its drain', async () => {
    const { cslb, control, clock, steps, nodeOf } = await open(FULL_WITH_CONTAINERS);
    const words = ['reboot', 'pve1', ...CONSENT, ...steps.flags];
    await cslb(words, { stopsWhen: () => nodeOf(211) !== 'pve1' || nodeOf(212) !== 'pve1' });
    await clock.advance(5 * MINUTE);
    control.reboot('pve1');
    await clock.advance(10 * MINUTE);
    const { code, text } = await cslb(words);
    expect([code, steps.takeRuns()], text).to.deep.equal([3, ['after pve1']]);
    expect(text).to.include('Run this command again, and name only pve1.').and.not.include('Complete');
  });

  it('describes a container that has not started on its target once, and exits with 3', async () => {
    const { cslb, control } = await open(FULL_WITH_CONTAINERS);
    for (const node of ['pve2', 'pve3']) control.failStarts(node);
    const { code, text } = await cslb(['reboot', 'pve1', ...CONSENT]);
    expect([code, text.match(/Look for the cause/g)?.length], text).to.deep.equal([3, 1]);
  });

  /** Pauses a reboot of pve1 and pve2 in the turn of pve1. */
  async function pauseBeforeSecondNode() {
    const lab = await open(FULL_WITH_CONTAINERS);
    const words = ['reboot', 'pve1', 'pve2', '--yes', '--shut-down-guests'];
    await lab.cslb(words, { stopsWhen: () => lab.reboots().length > 0 });
    expect(lab.reboots()).to.deep.equal(['pve1']);
    await lab.clock.advance(10 * MINUTE);
    return { ...lab, words };
  }

  it('names the guests that stay down after a reboot before their turn, and exits with 3', async () => {
    const { cslb, control, clock, words, down } = await pauseBeforeSecondNode();
    control.actAsUser(102, 'shutdown');
    await clock.advance(5 * MINUTE);
    control.reboot('pve2');
    await clock.advance(10 * MINUTE);
    const { code, text } = await cslb(words);
    expect(code, text).to.equal(3);
    expect(down()).to.have.members([102, 222]);
    expect(text).to.include('`pvesh create /nodes/pve2/startall --force 1 --vms 222`');
    expect(text).to.match(/Warning: .* Guests of pve2 are down: 222 mqtt\./);
  });

  it('names the guests that stay down after a power failure before their turn', async () => {
    const { cslb, control, clock, words } = await pauseBeforeSecondNode();
    control.setNodeOffline('pve2');
    await clock.advance(5 * MINUTE);
    control.setNodeOnline('pve2');
    await clock.advance(MINUTE);
    const { code, text } = await cslb(words);
    expect(code, text).to.equal(3);
    expect(text).to.match(/Guests of pve2 are down: 102 large2, 222 mqtt\./);
  });

  it('names no guest that a user has started again after such a reboot, and exits with 0', async () => {
    const { cslb, control, clock, words, down, nodeOf } = await pauseBeforeSecondNode();
    control.reboot('pve2');
    await clock.advance(10 * MINUTE);
    for (const vmid of down().filter((each) => nodeOf(each) === 'pve2')) control.actAsUser(vmid, 'start');
    await clock.advance(MINUTE);
    const { code, text } = await cslb(words);
    expect([code, down()], text).to.deep.equal([0, []]);
  });

  it('with --end names the guests that stay down after a reboot before their turn, and exits with 3', async () => {
    const { cslb, control, clock } = await pauseBeforeSecondNode();
    control.reboot('pve2');
    await clock.advance(10 * MINUTE);
    const { code, text } = await cslb('reboot --end');
    expect(code, text).to.equal(3);
    expect(text).to.include('Guests of pve2 are down: 102 large2, 222 mqtt.');
  });

  for (const [ending, flags] of [
    ['continues', ['pve2', 'pve3', '--yes']],
    ['is ended', ['--end']],
  ] as const) {
    it(`names the guests that stay down after a reboot after their turn, if the maintenance ${ending}`, async () => {
      const { cslb, control, clock, reboots } = await open(FULL_WITH_CONTAINERS);
      await cslb('reboot pve2 pve3 --yes --shut-down-guests', { stopsWhen: () => reboots().length > 1 });
      expect(reboots()).to.deep.equal(['pve2', 'pve3']);
      await clock.advance(10 * MINUTE);
      control.reboot('pve2');
      await clock.advance(10 * MINUTE);
      const { code, text } = await cslb(['reboot', ...flags]);
      expect(code, text).to.equal(3);
      expect(text).to.include('Guests of pve2 are down: 102 large2, 222 mqtt.');
    });
  }

  it('says until when it waits for its only endpoint, whose node reboots, and gives up then', async () => {
    const { cslb, control, clock } = await open(FULL_WITH_CONTAINERS);
    control.failBoot('pve1');
    const { code, text } = await cslb('reboot pve1 --yes --shut-down-guests');
    const [, time = ''] =
      /tries again until (\d\d:\d\d) UTC \(in 20m\)\. The reboot of pve1 may be the cause/.exec(text) ?? [];
    expect(code, text).to.equal(1);
    expect(clock.now() - Date.parse(`2026-01-01T${time}Z`), text).to.be.within(0, MINUTE);
  });

  it('lists no guest as at stake after Ctrl-C if that guest has left the node', async () => {
    const { cslb, nodeOf } = await open(FULL_WITH_CONTAINERS);
    const { text } = await cslb(['reboot', 'pve3', ...CONSENT], {
      stopsWhen: () => nodeOf(231) !== 'pve3' || nodeOf(232) !== 'pve3',
    });
    expect(text)
      .to.include('Guests that run on pve3 go down if it reboots now.')
      .and.not.include('go down with it');
  });

  it('lists no guests as at stake after Ctrl-C without those that have returned', async () => {
    const { cslb, nodeOf, reboots } = await open(FULL_WITH_CONTAINERS);
    const { text } = await cslb(['reboot', 'pve3', '--return', ...CONSENT], {
      stopsWhen: () => reboots().length > 0 && (nodeOf(231) === 'pve3' || nodeOf(232) === 'pve3'),
    });
    expect(text)
      .to.include('Guests that run on pve3 go down if it reboots now.')
      .and.not.include('go down with it');
  });
});
