import { expect } from 'chai';
import type { MaintainedNode } from '../../../../src/api/generated/node-maintenance.ts';
import { describeWait, untilEvent, type Wait } from '../../../../src/api/wait.ts';
import { DAY_MS } from '../../../../src/lib/duration.ts';
import {
  describeLostWindow,
  nextBackupDelay,
  recoverBackupDelay,
  withLostWindow,
  withWindowOutlook,
} from '../../../../src/maintenance/drain/backup-windows.ts';
import type { NodeStep, PreRebootFacts } from '../../../../src/maintenance/state/before-reboot.ts';
import type { BackupDelay } from '../../../../src/maintenance/state/maintenance-scratch.ts';
import { closedWindowWait } from '../../../../src/policy/windows.ts';
import { cluster, guest } from '../../../support/balancing/cluster-model.ts';
import { manifestOf } from '../../../support/policies/maintenance-objects.ts';

const OPENING = Date.UTC(2026, 0, 4, 1);
const BUSY: Wait = { reason: 'NodeBusy', cause: 'A job is due.', until: untilEvent('It ends.') };
const SUSPENDED: Wait = { ...BUSY, reason: 'Suspended' };
const CLOSED = closedWindowWait(OPENING);
const PVE1: MaintainedNode = { name: 'pve1', state: 'Waiting', since: '' };

describe('the wait for a backup job, in a nightly window of 180 minutes,', () => {
  const NIGHTLY = [{ schedule: '0 1 * * *', duration: '3h' }];

  function outlook({ action = 'Reboot', jobMinutes = 161, nights = 99, windows = NIGHTLY }): Wait {
    const { spec } = manifestOf('kernel', { clusterRef: { name: 'lab' }, nodes: ['pve1'], action, windows });
    const neededMs = action === 'Reboot' ? 20 * 60_000 : 0;
    return withWindowOutlook(BUSY, { spec, time: OPENING, neededMs }, (startTime) => {
      const job = { job: 'nightly', startTime, endTime: startTime + jobMinutes * 60_000, nextStartTime: 0 };
      return startTime < OPENING + nights * DAY_MS ? [job] : [];
    });
  }

  for (const [situation, given] of [
    ['the job leaves the 20 minutes of timeouts.reboot', { jobMinutes: 160 }],
    ['a drain can begin after the job', { action: 'Drain' }],
    ['the windows never close', { windows: [{ schedule: '0 1 * * *', duration: '24h' }] }],
  ] satisfies [string, object][]) {
    it(`mentions no window if ${situation}`, () => {
      expect(outlook(given)).to.deep.equal(BUSY);
    });
  }

  it('names a later window, and does not stall, if the job spares a night within a week', () => {
    const wait = outlook({ nights: 7 });
    expect(describeWait(wait)).to.include('goes on in a later one');
    expect(wait.stalled).to.equal(undefined);
  });

  it('stalls if the job takes every window of a week', () => {
    const wait = outlook({ nights: 8 });
    expect(wait.cause).to.include('Every window meets a backup job');
    expect(wait.stalled).to.equal(true);
  });
});

describe('the delay of pve1 by a backup job', () => {
  const DELAY: BackupDelay = { nodes: ['pve1'], readTime: 1 };

  function afterPve2(
    kind: NodeStep['kind'],
    facts: Partial<PreRebootFacts>,
    { readTime = 2, delay = DELAY } = {},
  ) {
    const step = { kind } as NodeStep;
    return nextBackupDelay(delay, { name: 'pve2', step, facts: facts as PreRebootFacts, readTime });
  }

  for (const kind of ['Claim', 'Drain', 'Drained'] as const) {
    it(`lasts through the step ${kind}, but not into the next window`, () => {
      const delay = afterPve2('Wait', { pause: CLOSED });
      expect(afterPve2(kind, {})).to.deep.equal({ nodes: ['pve1'] });
      expect(delay).to.deep.include({ nodes: ['pve1'], hasWindowEnded: true });
      expect(afterPve2(kind, {}, { delay })).to.deep.equal({ nodes: [] });
    });
  }

  it('lasts while other nodes are checked in the same reconcile', () => {
    expect(afterPve2('Wait', {}, { readTime: 1 }).nodes).to.deep.equal(['pve1']);
    expect(afterPve2('Wait', { backupRisk: BUSY }, { readTime: 1 }).nodes).to.deep.equal(['pve1', 'pve2']);
  });

  for (const [cause, kind, facts] of [
    ['a reboot', 'Reboot', {}],
    ['a wait for something else', 'Wait', {}],
    ['a suspension', 'Wait', { pause: SUSPENDED }],
  ] as const) {
    it(`ends with ${cause}`, () => {
      expect(afterPve2(kind, facts).nodes).to.deep.equal([]);
    });
  }

  for (const [reason, host, backup, nodes] of [
    ['NodeBusy', 'pve1', 'Running', ['pve1']],
    ['NodeBusy', 'pve1', 'Hung', []],
    ['NodeBusy', 'pve2', 'Running', []],
    ['OutsideWindow', 'pve1', 'Running', []],
  ] as const) {
    it(`is ${nodes.length > 0 ? '' : 'not '}recovered from the reason ${reason} and a ${backup} backup on ${host}`, () => {
      const guests = [guest(100, host, { backup })];
      expect(recoverBackupDelay({ ...PVE1, reason }, cluster({ guests })).nodes).to.deep.equal(nodes);
    });
  }

  it('is reported without other nodes, and not once pve1 is done', () => {
    const other = { ...PVE1, name: 'pve2' };
    expect(describeLostWindow(DELAY, { nodes: [PVE1, other] })).to.include('while pve1 waited');
    expect(describeLostWindow(DELAY, { nodes: [{ ...PVE1, state: 'Done' }, other] })).to.equal(undefined);
  });

  it('is added only to the wait for the next window', () => {
    expect(withLostWindow(CLOSED, 'Lost.')).to.deep.equal({ ...CLOSED, details: 'Lost.' });
    expect(withLostWindow(CLOSED, undefined)).to.deep.equal(CLOSED);
    expect(withLostWindow(SUSPENDED, 'Lost.')).to.deep.equal(SUSPENDED);
  });
});
