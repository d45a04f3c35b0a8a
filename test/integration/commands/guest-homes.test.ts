// @extended: It is slow.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { NodeMaintenanceStatus } from '../../../src/api/generated/node-maintenance.ts';
import {
  FULL_HOME_LAB,
  FULL_UNTIL_ROOM_IS_MADE,
  FULL_WITH_CONTAINERS,
} from '../../support/maintenance/full-clusters.ts';
import { outdatedCluster } from '../../support/maintenance/host-world.ts';
import { container, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { patchNightLabs } from '../../support/maintenance/patch-night-lab.ts';

const CONSENT = ['--yes', '--restart-containers', '--copy-local-disks'];

interface Filed {
  metadata: { annotations?: Record<string, string> };
  status: NodeMaintenanceStatus;
}

interface StateFile {
  maintenance?: Filed;
  endedMaintenance?: Filed;
  status: object;
}

/** Stores the homes as releases without `status.homes` did. The oldest of them had no annotation either. */
function asOlderRelease(filed: Filed | undefined, hasAnnotation: boolean): void {
  if (!filed) throw new Error('The state file has no such maintenance.');
  const { homes = [], ...status } = filed.status;
  const byVmid = Object.fromEntries(homes.flatMap(({ node, guests }) => guests.map((vmid) => [vmid, node])));
  filed.status = status;
  if (hasAnnotation)
    filed.metadata.annotations = {
      ...filed.metadata.annotations,
      'pve-cslb.io/guest-homes': JSON.stringify(byVmid),
    };
}

describe('cslb reboot --return', function () {
  this.timeout(300_000);
  const openLab = patchNightLabs();

  async function open(scenario: ScenarioDocument) {
    const lab = await openLab(scenario);
    const file = join(lab.folder, 'homes.json');
    const homes = new Map(lab.cluster.guests().map(({ vmid, node }) => [vmid, node]));
    const cslb: typeof lab.cslb = (words, options) =>
      lab.cslb([...(typeof words === 'string' ? words.split(' ') : words), '--state', file], options);
    return {
      ...lab,
      cslb,
      absent: () => [...homes].flatMap(([vmid, home]) => (lab.nodeOf(vmid) === home ? [] : [vmid])),
      migrationsOf: (vmid: number) =>
        lab.cluster.tasks().filter((task) => task.type.endsWith('migrate') && task.vmid === vmid).length,
      editState(edit: (state: StateFile) => void) {
        const state: StateFile = JSON.parse(readFileSync(file, 'utf8'));
        edit(state);
        writeFileSync(file, JSON.stringify(state));
      },
    };
  }

  it('brings back a container that has left another node to make room', async () => {
    const { cslb, absent, migrationsOf } = await open(FULL_UNTIL_ROOM_IS_MADE);
    const { code, text } = await cslb(['reboot', 'pve1', '--return', ...CONSENT]);
    expect([code, absent(), migrationsOf(202)], text).to.deep.equal([0, [], 2]);
    expect(text).to.include('Every guest that was migrated is back on its node.').and.not.include('are away');
  });

  it('has every guest at home at the end if it reboots three full nodes', async () => {
    const { cslb, absent, reboots } = await open(FULL_HOME_LAB);
    const { code, text } = await cslb([
      'reboot',
      '--return',
      '--shut-down-guests',
      '--shut-down-ha-guests',
      ...CONSENT,
    ]);
    expect([code, absent(), reboots().length], text).to.deep.equal([0, [], 3]);
    expect(text).not.to.include('could not return');
  });

  it('leaves a guest where a user has moved it after its return', async () => {
    const { cslb, absent, control, clock, reboots, nodeOf } = await open(FULL_WITH_CONTAINERS);
    const words = ['reboot', 'pve1', 'pve2', '--return', '--shut-down-guests', ...CONSENT];
    await cslb(words, { stopsWhen: () => reboots().length === 2 });
    control.moveGuest(211, 'pve3');
    await clock.advance(600_000);
    const { code, text } = await cslb(words);
    expect([code, absent(), nodeOf(211)], text).to.deep.equal([0, [211], 'pve3']);
  });

  it('leaves a guest away that is hard to migrate, and the printed command brings it back', async () => {
    const { cslb, absent, reboots, editState, clock } = await open(FULL_WITH_CONTAINERS);
    const words = ['reboot', 'pve1', '--return', '--shut-down-guests', ...CONSENT];
    await cslb(words, { stopsWhen: () => reboots().length > 0 });
    await clock.advance(600_000);
    editState((state) => {
      state.status = { ...state.status, hardToMigrate: [{ vmid: 211, until: '2099-01-01T00:00:00Z' }] };
    });
    const rebooted = await cslb(words);
    expect(absent(), rebooted.text).to.deep.equal([211]);
    expect(rebooted.text).to.include('To move them back: `cslb reboot --end --return');
    const { code, text } = await cslb('reboot --end --return');
    expect([code, absent()], text).to.deep.equal([0, []]);
    expect(text).not.to.include('There is no maintenance');
  });

  it('with --end brings a guest back at once whose return has just failed', async () => {
    const { cslb, absent, control, clock } = await open(FULL_UNTIL_ROOM_IS_MADE);
    await cslb(['drain', 'pve1', ...CONSENT]);
    control.failNextMigration(202, 'migration aborted', "can't lock file - got timeout");
    const stopTime = clock.now() + 240_000;
    const failed = await cslb('drain --end --return', { stopsWhen: () => clock.now() > stopTime });
    expect(absent(), failed.text).to.deep.equal([202]);
    expect(failed.text).to.match(/media \(202\) to pve2 has failed.*got timeout.*To retry now, press Ctrl-C/);
    const { code, text } = await cslb('drain --end --return');
    expect([code, absent()], text).to.deep.equal([0, []]);
    expect(text).to.not.include('The next attempt');
  });

  it('with --end advises itself during a backoff, and not a retry that would drain the node again', async () => {
    const guests = [1, 2].flatMap((node) =>
      [1, 2].map((at) => container(10 * node + 100 + at, `pve${node}`, 2)),
    );
    const { cslb, cluster, control, clock, reboots } = await open(outdatedCluster(guests));
    await cslb(['reboot', 'pve1', 'pve2', '--no-return', ...CONSENT], {
      stopsWhen: () => reboots().length === 2,
    });
    await clock.advance(600_000);
    const failing = new Set([111, 112, 121]);
    for (const vmid of failing) control.failNextMigration(vmid, 'migration aborted');
    control.lockGuest(122, 'backup');
    cluster.onTask(({ vmid = 0 }) => {
      if (failing.delete(vmid) && failing.size === 0) control.unlockGuest(122);
    });
    const { text } = await cslb('reboot --end --return');
    expect(text, text)
      .to.include('press Ctrl-C and run `cslb reboot --end --return')
      .and.not.include('--retry');
  });

  it('with --end says until when a home receives no guests, and brings the guest back after that', async () => {
    const { cslb, absent, control, clock, migrationsOf } = await open(FULL_UNTIL_ROOM_IS_MADE);
    control.failStarts('pve2', { vmid: 101 });
    await cslb(['drain', 'pve1', ...CONSENT], { stopsWhen: () => migrationsOf(101) === 2 });
    await clock.advance(60_000);
    const { text } = await cslb('drain --end --return');
    const [, time = ''] = /stays on pve3: pve2 receives no guests until (\S+Z), because/.exec(text) ?? [];
    expect(time, text).not.to.equal('');
    await clock.advance(Date.parse(time) - clock.now() + 1_000);
    const later = await cslb('drain --end --return');
    expect([later.code, absent()], later.text).to.deep.equal([0, []]);
  });

  it('brings a container back that a user has shut down while it was away', async () => {
    const { cslb, absent, control, clock, reboots, down } = await open(FULL_UNTIL_ROOM_IS_MADE);
    const words = ['reboot', 'pve1', '--return', ...CONSENT];
    await cslb(words, { stopsWhen: () => reboots().length > 0 });
    await clock.advance(300_000);
    control.actAsUser(202, 'shutdown');
    await clock.advance(300_000);
    const { code, text } = await cslb(words);
    expect([code, absent(), down()], text).to.deep.equal([0, [], [202]]);
    expect(text).to.include('Back, but stopped: 202 media.');
  });

  it('does not wait for a VM that a user has hibernated while it was away, and names its lock', async () => {
    const { cslb, control, clock, reboots } = await open(FULL_UNTIL_ROOM_IS_MADE);
    const words = ['reboot', 'pve1', '--return', ...CONSENT];
    await cslb(words, { stopsWhen: () => reboots().length > 0 });
    await clock.advance(300_000);
    control.actAsUser(101, 'hibernate');
    await clock.advance(300_000);
    const { text } = await cslb(words);
    expect(text)
      .to.include('101 cloud could not return in this turn: locked (suspended)')
      .and.include('101 cloud is on pve2')
      .and.not.include('cannot return yet');
  });

  it('names a guest as down that has returned after the boot of a waiting node had stopped it', async () => {
    const { cslb, control, clock, reboots, nodeOf } = await open(FULL_WITH_CONTAINERS);
    const words = ['reboot', 'pve1', 'pve3', '--return', '--shut-down-guests', ...CONSENT];
    await cslb(words, { stopsWhen: () => reboots().length > 0 });
    await clock.advance(600_000);
    expect(nodeOf(211)).to.equal('pve3');
    control.reboot('pve3');
    await clock.advance(600_000);
    const { code, text } = await cslb(words);
    expect([code, nodeOf(211)], text).to.deep.equal([3, 'pve1']);
    expect(text).to.match(/Warning: .*Guests of pve1 are down: 211 proxy\./);
  });

  it('with --end leaves a new guest alone that has the VMID of a deleted one, but returns a renamed guest', async () => {
    const { cslb, control, clock, nodeOf } = await open(FULL_UNTIL_ROOM_IS_MADE);
    await cslb(['drain', 'pve1', ...CONSENT]);
    for (const action of ['stop', 'destroy'] as const) {
      control.actAsUser(202, action);
      await clock.advance(60_000);
    }
    control.recreateGuest(202, 'stranger', 'pve3');
    control.renameGuest(101, 'files');
    await clock.advance(600_000);
    const { code, text } = await cslb('drain --end --return');
    expect([code, nodeOf(101), nodeOf(202)], text).to.deep.equal([0, 'pve1', 'pve3']);
  });

  it('with --end leaves a guest where a user has moved it after it was seen at home', async () => {
    const { cslb, absent, control, clock } = await open(FULL_UNTIL_ROOM_IS_MADE);
    await cslb(['drain', 'pve1', ...CONSENT]);
    control.moveGuest(202, 'pve2');
    await cslb('drain --end');
    control.moveGuest(202, 'pve3');
    await clock.advance(600_000);
    const { code, text } = await cslb('drain --end --return');
    expect([code, absent()], text).to.deep.equal([0, [202]]);
  });

  it('with --end names the lock that it waits for, reads the cluster once a minute, and says why it gives up', async () => {
    const { cslb, control, requestCount } = await open(FULL_UNTIL_ROOM_IS_MADE);
    await cslb(['drain', 'pve1', ...CONSENT]);
    control.lockGuest(101, 'backup');
    const before = requestCount();
    const { code, text } = await cslb('drain --end --return');
    expect(code, text).to.equal(3);
    expect(text).to.include('101 cloud: locked (backup)').and.include('the return took longer');
    expect(requestCount() - before).to.be.below(2_000);
  });

  for (const [result, pauseHours, flags, away] of [
    ['brings back the guests of a drain of the same node that has just ended', 1, CONSENT, []],
    ['leaves the guests where a drain has put them days ago', 72, CONSENT, [101, 202]],
    ['takes over no homes from a drain that had more consent', 1, ['--yes'], [101, 202]],
  ] as const) {
    it(`${result}`, async () => {
      const { cslb, absent, clock } = await open(FULL_UNTIL_ROOM_IS_MADE);
      await cslb(['drain', 'pve1', ...CONSENT]);
      await cslb('drain --end');
      await clock.advance(pauseHours * 3_600_000);
      const { code, text } = await cslb(['reboot', 'pve1', '--return', ...flags]);
      expect([code, absent()], text).to.deep.equal([0, away]);
    });
  }

  it('takes over no homes from a drain that ignored a tie, if the new maintenance ignores none', async () => {
    const guests = [vm(100, 'pve1', 4, { tags: ['terraform'] }), vm(101, 'pve1', 4)];
    const { cslb, absent, clock } = await open(ordinaryCluster(guests));
    await cslb('drain pve1 --yes --ignore-tie OtherTool');
    await cslb('drain --end');
    await clock.advance(600_000);
    const { code, text } = await cslb('reboot pve1 --return --yes');
    expect([code, absent()], text).to.deep.equal([0, [100, 101]]);
  });

  it('keeps the homes of a drain that is ended, and started again to ignore a further tie', async () => {
    const guests = [vm(100, 'pve1', 4, { tags: ['terraform'] }), vm(101, 'pve1', 4)];
    const { cslb, absent, control, clock } = await open(ordinaryCluster(guests));
    const drain = 'drain pve1 --yes --ignore-tie OtherTool';
    await cslb(drain);
    await cslb('drain --end');
    control.moveGuest(101, 'pve1');
    control.configureGuest(101, { tags: 'kubemox' });
    await clock.advance(600_000);
    await cslb(`${drain} --ignore-tie NodeBoundTool`);
    expect(absent()).to.deep.equal([100, 101]);

    const { code, text } = await cslb('drain --end --return');
    expect([code, absent()], text).to.deep.equal([0, []]);
  });

  for (const [stored, hasAnnotation] of [
    ['in an annotation', true],
    ['only in the history', false],
  ] as const) {
    it(`brings every guest home if it continues a reboot with the homes ${stored}`, async () => {
      const { cslb, absent, reboots, editState, clock } = await open(FULL_UNTIL_ROOM_IS_MADE);
      const words = ['reboot', 'pve1', '--return', ...CONSENT];
      await cslb(words, { stopsWhen: () => reboots().length > 0 });
      await clock.advance(600_000);
      editState(({ maintenance }) => asOlderRelease(maintenance, hasAnnotation));
      const { code, text } = await cslb(words);
      expect([code, absent()], text).to.deep.equal([0, []]);
    });

    it(`with --end brings every guest home from an ended drain with the homes ${stored}`, async () => {
      const { cslb, absent, editState } = await open(FULL_UNTIL_ROOM_IS_MADE);
      await cslb(['drain', 'pve1', ...CONSENT]);
      await cslb('drain --end');
      expect(absent()).to.deep.equal([101, 202]);
      editState(({ endedMaintenance }) => asOlderRelease(endedMaintenance, hasAnnotation));
      const { code, text } = await cslb('drain --end --return');
      expect([code, absent()], text).to.deep.equal([0, []]);
    });
  }
});
