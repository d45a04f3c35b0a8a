// @extended: It reboots nodes.

import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { type BadNight, openBadNight } from '../../support/maintenance/bad-night.ts';

const MINUTE = 60_000;

describe('cslb reboot, if somebody else reboots the node in its turn,', function () {
  this.timeout(300_000);
  const labs = liveLabs();
  let night: BadNight;

  beforeEach(async () => {
    night = await openBadNight(labs.folder);
  });

  afterEach(() => night.simulator.stop());

  async function rebootByHand(awayMs = 10 * MINUTE): Promise<void> {
    night.control.reboot('pve2');
    await night.clock.advance(awayMs);
  }

  /** Returns an `onWait` that acts the first time that `isDue` holds. */
  function once(isDue: () => boolean, act: () => void): () => undefined {
    let hasActed = false;
    return () => {
      if (hasActed || !isDue()) return;
      hasActed = true;
      act();
    };
  }

  /** The exit code is 3 if the node has booted before its first step. */
  function expectFollowed(
    { code, text }: { code: number; text: string },
    shutdowns = 1,
    expectedCode = 0,
  ): void {
    expect(code, text).to.equal(expectedCode);
    expect([103, 204].map(night.whereIs), text).to.deep.equal(['running pve2', 'running pve2']);
    expect(night.tasks('stopall'), text).to.have.lengthOf(shutdowns);
    expect(night.steps().at(-1), text).to.equal('after pve2');
  }

  it('names the guests at stake when the first step fails, and follows the reboot by hand afterwards', async () => {
    const failed = await night.run({ before: 'false' });
    expect(failed.code, failed.text).to.equal(3);
    expect(failed.text).to.include('If pve2 reboots now, these guests go down with it: 103 vm-103.');
    await rebootByHand();
    const continued = await night.run({ before: 'false' });
    expectFollowed(continued, 1, 3);
    expect(night.steps()).to.deep.equal(['before pve2', 'after pve2']);
    expect(continued.text).to.include('Kernel of pve2:').and.include('Ended without your steps for pve2');
  });

  it('follows a reboot at the end of the first step, and requests no second reboot', async () => {
    const result = await night.run({ before: night.rebootCommand });
    expectFollowed(result);
    expect(result.text).not.to.include('your steps');
  });

  it('follows a reboot at the end of the second step, and does not repeat that step', async () => {
    expectFollowed(await night.run({ after: night.rebootCommand }), 2);
    expect(night.steps()).to.deep.equal(['before pve2', 'after pve2']);
  });

  it('follows a reboot after the second step has failed, and repeats that step', async () => {
    expect((await night.run({ after: 'false' })).code).to.equal(3);
    await rebootByHand();
    expectFollowed(await night.run(), 2);
    expect(night.steps()).to.deep.equal(['before pve2', 'after pve2', 'after pve2']);
  });

  it('follows a reboot during the drain', async () => {
    const onWait = once(
      () => night.whereIs(204).match(/^running pve[13]$/) !== null,
      () => night.control.reboot('pve2'),
    );
    expectFollowed(await night.run({ onWait }), 1, 3);
  });

  it('starts a guest again that a second reboot shuts down before the node is back in service', async () => {
    const onWait = once(
      () => night.tasks('qmstart').length > 0 && night.whereIs(103) === 'running pve2',
      () => night.control.reboot('pve2'),
    );
    expectFollowed(await night.run({ onWait }), 2);
  });

  it('starts a guest that a user has started and shut down with a second reboot, while the command was paused', async () => {
    await night.run({ onWait: () => night.tasks('stopall').length > 0 });
    await night.clock.advance(10 * MINUTE);
    night.control.actAsUser(103, 'start');
    await night.clock.advance(MINUTE);
    await rebootByHand();
    expectFollowed(await night.run(), 2);
  });

  it('follows a power failure while the command is paused', async () => {
    await night.run({ onWait: () => night.steps().length > 0 });
    night.control.setNodeOffline('pve2');
    await night.clock.advance(5 * MINUTE);
    night.control.setNodeOnline('pve2');
    await night.clock.advance(MINUTE);
    expectFollowed(await night.run(), 0);
  });

  it('starts a guest that a user started during the pause, but not a guest that a user stopped', async () => {
    await night.run({ before: 'false' });
    night.control.actAsUser(105, 'start');
    night.control.actAsUser(103, 'shutdown');
    await night.clock.advance(10 * MINUTE);
    await rebootByHand();
    const { code, text } = await night.run();
    expect(code, text).to.equal(3);
    expect([103, 105].map(night.whereIs)).to.deep.equal(['stopped pve2', 'running pve2']);
  });

  it('reboots no further node if the node has lost a bridge', async () => {
    night.control.addBootFault({ node: 'pve2', missingBridge: 'vmbr0' });
    const options = { nodes: ['pve2', 'pve3'], before: 'test $CSLB_NODE != pve2' };
    await night.run(options);
    await rebootByHand();
    const before = night.tasks('stopall').length;
    const { code, text } = await night.run(options);
    expect(code, text).to.equal(3);
    expect(text).to.include('Bridges are not active on pve2: vmbr0.');
    expect(night.tasks('stopall')).to.have.lengthOf(before);
  });
});

describe('cslb reboot', function () {
  this.timeout(300_000);
  const labs = liveLabs();

  it('keeps a node at its gate while the only endpoint answers as a standalone host', async () => {
    const night = await openBadNight(labs.folder);
    let waits = 0;
    function onWait(): undefined {
      if (night.steps().length > 0) waits += 1;
      night.control.setDetached('pve1', waits > 0 && waits < 5);
    }
    const { code, text } = await night.run({ onWait }).finally(() => night.simulator.stop());
    expect(code, text).to.equal(0);
    expect(text).to.include('answers as a standalone host');
    expect(night.steps()).to.deep.equal(['before pve2', 'after pve2']);
  });

  it('starts a guest without onboot within a minute of the moment that its node starts the others', async () => {
    const night = await openBadNight(labs.folder);
    const { code, text } = await night.run().finally(() => night.simulator.stop());
    expect(code, text).to.equal(0);
    const [onboot = 0, ours = Number.NaN] = night.tasks('startall').map(({ startTime }) => startTime);
    expect(ours - onboot).to.be.within(0, MINUTE);
  });
});
