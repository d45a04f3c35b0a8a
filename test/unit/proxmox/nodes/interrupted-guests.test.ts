import { expect } from 'chai';
import { readInterruptedGuests } from '../../../../src/proxmox/nodes/shutdowns.ts';
import { bind } from '../../../../src/proxmox/responses/reader.ts';
import { formatUpid } from '../../../../src/proxmox/responses/upid.ts';
import { fakeReader } from '../../../support/proxmox-api/fake-reader.ts';

function task(starttime: number, type: string, status = 'OK') {
  const names = { node: 'pve3', type, id: '105', user: 'root@pam' };
  const upid = formatUpid({ ...names, pid: 1, processStart: 1, startTime: starttime * 1_000 });
  return { ...names, upid, starttime, endtime: starttime + 1, status };
}

// The guest was last seen at second 100. Its node stopped guests from second 200 to 220, and booted at second 300.
describe('a guest of a node that has booted unseen', () => {
  for (const [situation, wasRunning, tasks, isInterrupted] of [
    ['was stopped before it was seen running', true, [task(50, 'qmstop')], true],
    ['was started by a user', false, [task(150, 'qmstart')], true],
    ['has failed to start', false, [task(150, 'qmstart', 'start failed')], false],
    ['was started only after the boot', false, [task(300, 'qmstart')], false],
    ['was stopped by a user before the shutdown', true, [task(150, 'qmshutdown')], false],
    ['was stopped by a user after the shutdown had ended', true, [task(250, 'qmstop')], false],
    ["has outlasted a user's shutdown", true, [task(150, 'qmshutdown', 'got timeout')], true],
    ["was stopped too slowly by the node's shutdown", false, [task(210, 'qmshutdown', 'got timeout')], true],
    ['was stopped, and started again', true, [task(160, 'qmstart'), task(150, 'qmstop')], true],
    ['was backed up', true, [task(150, 'vzdump')], true],
  ] as const) {
    it(`${isInterrupted ? 'was' : 'was not'} interrupted if it ${situation}`, async () => {
      const reader = bind(fakeReader({ '/nodes/pve3/tasks': tasks }), new AbortController().signal);
      const interrupted = await readInterruptedGuests(reader, {
        guests: [{ vmid: 105, type: 'qemu', node: 'pve3' }],
        running: wasRunning ? [105] : [],
        since: 100_000,
        shutdowns: [{ startTime: 200_000, endTime: 220_000 }],
        bootTime: 300_000,
      });
      expect(interrupted).to.deep.equal(isInterrupted ? [105] : []);
    });
  }
});
