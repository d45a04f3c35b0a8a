import { expect } from 'chai';
import { type DownCause, readDownCause } from '../../../../src/proxmox/guests/down-cause.ts';
import { bind } from '../../../../src/proxmox/responses/reader.ts';
import { formatUpid } from '../../../../src/proxmox/responses/upid.ts';
import { fakeReader, fixtureError } from '../../../support/proxmox-api/fake-reader.ts';

const signal = new AbortController().signal;
const GUEST = { vmid: 200, type: 'lxc', node: 'pve2' } as const;
const SINCE = Date.parse('2026-03-01T12:00:00Z');

/** A task of the guest on its node, `seconds` after it came there. */
function task(seconds: number, type: string, status?: string) {
  const startTime = SINCE + seconds * 1_000;
  const user = 'anna@pve';
  const upid = formatUpid({ node: 'pve2', pid: 1, processStart: 1, startTime, type, id: '200', user });
  const ended = status === undefined ? {} : { status, endtime: startTime / 1_000 + 1 };
  return { upid, node: 'pve2', type, id: '200', user, starttime: startTime / 1_000, ...ended };
}

function logPath(upid: string): string {
  return `/nodes/pve2/tasks/${encodeURIComponent(upid)}/log`;
}

const FAILED = "startup for container '200' failed";

describe('why a guest is down', () => {
  const cases: readonly (readonly [string, readonly ReturnType<typeof task>[], DownCause])[] = [
    ['nothing was done to it', [], { kind: 'Unexplained' }],
    ['it was started and has gone since', [task(5, 'vzstart', 'OK')], { kind: 'Unexplained' }],
    ['its start failed', [task(5, 'vzstart', FAILED)], { kind: 'StartFailed', errorText: FAILED }],
    ['it is being started', [task(5, 'vzstart', FAILED), task(9, 'vzstart')], { kind: 'Pending' }],
    [
      'somebody stopped it',
      [task(5, 'vzstart', 'OK'), task(9, 'vzshutdown', 'OK')],
      { kind: 'Intended', user: 'anna@pve' },
    ],
    [
      'it could not be started, nor stopped',
      [task(5, 'vzstart', FAILED), task(9, 'vzstop', 'CT 200 not running')],
      { kind: 'StartFailed', errorText: FAILED },
    ],
    ['it was stopped when it was here before', [task(-90, 'vzstop', 'OK')], { kind: 'Unexplained' }],
    ['a backup failed', [task(5, 'vzdump', 'job errors')], { kind: 'Unexplained' }],
  ];
  for (const [what, tasks, cause] of cases) {
    it(`is ${cause.kind} when ${what}`, async () => {
      const details = tasks.flatMap(({ upid, status }) => {
        return [[logPath(upid), [{ n: 1, t: `TASK ERROR: ${status}` }]]];
      });
      const reader = fakeReader({ '/nodes/pve2/tasks': tasks, ...Object.fromEntries(details) });
      expect(await readDownCause(bind(reader, signal), GUEST, SINCE)).to.deep.equal(cause);
    });
  }

  it('is the exit status of its start when the log of that is gone', async () => {
    const failed = task(5, 'vzstart', FAILED);
    const answers = {
      '/nodes/pve2/tasks': [failed],
      [logPath(failed.upid)]: fixtureError('400_no_such_task'),
    };
    const cause = await readDownCause(bind(fakeReader(answers), signal), GUEST, SINCE);
    expect(cause).to.deep.equal({ kind: 'StartFailed', errorText: FAILED });
  });
});
