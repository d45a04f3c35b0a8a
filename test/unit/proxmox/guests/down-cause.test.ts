import { expect } from 'chai';
import {
  type DownCause,
  readDepartureTime,
  readDownCause,
  readHandoverTime,
  readLastStartTime,
  readRestartCause,
} from '../../../../src/proxmox/guests/down-cause.ts';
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
    [
      'it has gone since a needless start',
      [task(5, 'qmstart', 'VM 200 already running')],
      { kind: 'Unexplained' },
    ],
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
    [
      "a user's shutdown took longer than its timeout",
      [task(5, 'vzstart', 'OK'), task(9, 'vzshutdown', 'container did not stop')],
      { kind: 'ShutdownTimedOut' },
    ],
    [
      'its lock refused a shutdown',
      [task(9, 'vzshutdown', 'CT is locked (migrate)')],
      { kind: 'Unexplained' },
    ],
    ['it was stopped when it was here before', [task(-90, 'vzstop', 'OK')], { kind: 'Unexplained' }],
    ['it is being stopped', [task(5, 'vzshutdown')], { kind: 'Pending' }],
    [
      'it was backed up after its stop',
      [task(5, 'vzstop', 'OK'), task(9, 'vzdump', 'OK')],
      { kind: 'Intended', user: 'anna@pve' },
    ],
    ['another guest was stopped', [{ ...task(5, 'vzstop', 'OK'), id: '201' }], { kind: 'Unexplained' }],
    [
      'its second migration has succeeded since its start',
      [task(5, 'vzstart', 'OK'), task(9, 'vzmigrate', 'migration aborted'), task(20, 'vzmigrate', 'OK')],
      { kind: 'Unexplained', hasMigrated: true },
    ],
    ['its migration failed', [task(9, 'vzmigrate', 'migration aborted')], { kind: 'Unexplained' }],
    ['its migration still runs', [task(9, 'vzmigrate')], { kind: 'Unexplained' }],
    ['HA was only asked to move it', [task(9, 'hamigrate', 'OK')], { kind: 'Unexplained' }],
    [
      'it has migrated away, and was started after its return',
      [task(5, 'vzmigrate', 'OK'), task(60, 'vzstart', 'OK')],
      { kind: 'Unexplained' },
    ],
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

describe('why a running guest has been restarted', () => {
  const [start, stop] = [
    (at: number) => task(at, 'qmstart', 'OK'),
    (at: number) => task(at, 'qmshutdown', 'OK'),
  ];
  // The guest has been up since the 30th second.
  for (const [what, tasks, cause] of [
    ['only its arrival has started it', [start(5)], 'None'],
    ['a reboot of its node has stopped and started it', [stop(1), start(25)], 'None'],
    ['HA has repeated a failed start', [task(5, 'qmstart', FAILED), start(15)], 'None'],
    [
      'a start failed because it was running',
      [start(5), task(60, 'qmstart', 'VM 200 already running')],
      'None',
    ],
    ['it was started twice before its migration was recorded', [start(5), start(25)], 'Crash'],
    ['it was started although it had been up', [start(60)], 'Crash'],
    ['it crashed after a user had restarted it', [stop(60), start(70), start(200)], 'Crash'],
    ['it was stopped and started within one second', [start(5), stop(60), start(60)], 'User'],
    [
      'a user has rebooted it after a crash',
      [start(5), start(60), task(90, 'qmreboot', 'OK'), start(95)],
      'User',
    ],
    ['it has migrated away and back', [start(5), task(60, 'qmigrate', 'OK'), start(200)], 'None'],
    [
      'it was started after a failed migration',
      [start(5), task(60, 'qmigrate', 'migration problems'), start(200)],
      'Crash',
    ],
    [
      'it crashed after a request to HA that moved nothing',
      [start(5), task(60, 'hamigrate', 'OK'), start(200)],
      'Crash',
    ],
    ['it was stopped and started around a backup', [stop(60), task(70, 'vzdump', 'OK'), start(90)], 'User'],
    ['it was backed up', [start(5), task(70, 'vzdump', 'OK')], 'None'],
    ['it was resumed on its arrival', [start(5), task(20, 'qmresume', 'OK')], 'None'],
    ['it was reset as it arrived', [task(5, 'qmreset', 'OK')], 'None'],
    ['it was started twice within a second', [start(5), start(6)], 'Crash'],
    [
      "it crashed after a container's pause had ended",
      [task(60, 'vzsuspend', 'OK'), task(70, 'vzresume', 'OK'), start(90)],
      'Crash',
    ],
    ['a snapshot was rolled back', [start(5), task(60, 'qmrollback', 'OK'), start(70)], 'User'],
    ['a user has reset it', [start(5), task(60, 'qmreset', 'OK')], 'User'],
    ['it crashed after a reset', [start(5), task(60, 'qmreset', 'OK'), start(90)], 'Crash'],
    ['a reset has failed', [start(5), task(60, 'qmreset', 'got timeout')], 'None'],
    [
      "it crashed after a container's reboot",
      [task(60, 'vzreboot', 'OK'), task(90, 'vzstart', 'OK')],
      'Crash',
    ],
    [
      "HA started it during a container's reboot",
      [task(60, 'vzreboot', 'OK'), task(61, 'vzstart', 'OK')],
      'User',
    ],
    [
      "it was started after a container's failed reboot",
      [task(60, 'vzreboot', FAILED), task(90, 'vzstart', 'OK')],
      'User',
    ],
    [
      'it crashed after a pause had ended',
      [task(60, 'qmpause', 'OK'), task(70, 'qmresume', 'OK'), start(90)],
      'Crash',
    ],
  ] as const) {
    it(`is ${cause} if ${what}`, async () => {
      const reader = bind(fakeReader({ '/nodes/pve2/tasks': tasks.toReversed() }), signal);
      expect(await readRestartCause(reader, GUEST, { since: SINCE, upSince: SINCE + 30_000 })).to.equal(
        cause,
      );
    });
  }
});

describe("the time of a guest's last start", () => {
  const [start, reset] = [task(5, 'qmstart', 'OK'), task(60, 'qmreset', 'OK')];
  for (const [title, tasks, seconds] of [
    ['is unknown without a task', [], undefined],
    ['is that of its reset', [start, reset], 60],
    ['is not that of a failed reset', [start, task(60, 'qmreset', 'got timeout')], 5],
    ['is not that of a snapshot', [reset, task(90, 'qmsnapshot', 'OK')], 60],
    ['is unknown while a reboot shuts the guest down', [reset, task(90, 'qmreboot')], undefined],
    ['is unknown after a shutdown that has timed out', [reset, task(90, 'qmshutdown', 'timeout')], undefined],
  ] as const)
    it(title, async () => {
      const reader = bind(fakeReader({ '/nodes/pve2/tasks': tasks.toReversed() }), signal);
      expect(await readLastStartTime(reader, GUEST, SINCE)).to.equal(seconds && SINCE + seconds * 1_000);
    });
});

describe('the times at which a guest has left its node', () => {
  const migration = (at: number, status?: string) => task(at, 'vzmigrate', status);
  // A task takes one second.
  for (const [situation, tasks, departure, handover] of [
    ['HA has recovered it without a task', [task(5, 'vzstart', 'OK')], undefined, undefined],
    ['it has migrated', [task(5, 'vzstop', 'OK'), migration(10, 'OK')], 11, 11],
    ['its migration has ended with warnings', [migration(10, 'WARNINGS: 1')], 11, 11],
    ['its migration has failed', [migration(10, 'migration problems')], 11, undefined],
    ['it is being migrated', [migration(10)], Number.POSITIVE_INFINITY, undefined],
    ['it has left twice', [migration(10, 'OK'), migration(90, 'OK')], 91, 11],
    ['HA was asked first', [task(5, 'hamigrate', 'OK'), migration(20, 'OK')], 21, 21],
    ['it has left only before', [migration(-90, 'OK')], undefined, undefined],
  ] as const) {
    it(`are ${departure} for the departure and ${handover} for the handover if ${situation}`, async () => {
      const reader = bind(fakeReader({ '/nodes/pve2/tasks': tasks.toReversed() }), signal);
      const timeAt = (seconds: number | undefined) => seconds && SINCE + seconds * 1_000;
      expect(await readDepartureTime(reader, GUEST, SINCE)).to.equal(timeAt(departure));
      expect(await readHandoverTime(reader, GUEST, SINCE)).to.equal(timeAt(handover));
    });
  }
});
