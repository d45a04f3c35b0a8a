import { expect } from 'chai';
import {
  evaluateGuest,
  type HaRequest,
  hasArrived,
  type RequestEnd,
} from '../../../../src/migrations/outcome/evaluate-guest.ts';
import { formatUpid } from '../../../../src/proxmox/responses/upid.ts';
import { readingAt } from '../../../support/policies/look-context.ts';

const ABSENT = { kind: 'Absent', proxmoxTime: 0 } as const;
const ABORTED = { exitStatus: 'migration aborted', errorText: undefined };

function task(type: string, running = false) {
  const names = { node: 'pve1', user: 'root@pam', startTime: 0 };
  return {
    ...names,
    upid: formatUpid({ ...names, pid: 1, processStart: 1, type, id: '101' }),
    vmid: 101,
    running,
  };
}

const byTask = (end: object = {}): RequestEnd => ({ by: 'Task', ...ABORTED, ...end });

function byHa(type: string, changes: Partial<HaRequest> = {}): HaRequest {
  const times = { sinceRequestMs: 90_000, sinceArrivalMs: undefined };
  return {
    by: 'HA',
    ...ABORTED,
    ...times,
    targetNode: 'pve2',
    wasStopped: false,
    newerTasks: [task(type)],
    ...changes,
  };
}

function findings(node: 'source' | 'target', request: RequestEnd, state: object = {}) {
  const reading = readingAt(0, { haState: 'started', ...state });
  return { vmid: 101, source: ABSENT, target: ABSENT, [node]: reading, request };
}

function messageOf(...given: Parameters<typeof findings>): string {
  const verdict = evaluateGuest(findings(...given));
  return verdict.kind === 'Ended' ? verdict.message : verdict.kind;
}

describe('the message of a failed migration of a container', () => {
  const restarted = byTask({ restartedOnSource: true });
  for (const [situation, request, state, isRestarted] of [
    ['its task has started it again', restarted, {}, true],
    ['it has stopped since', restarted, { status: 'stopped' }, false],
    ['it is still locked', restarted, { lock: 'migrate' }, false],
    ["HA's task has failed", byHa('vzmigrate'), {}, true],
    ["HA's task has left it locked", byHa('vzmigrate'), { lock: 'migrate' }, false],
    ["the log of HA's task is gone", byHa('vzmigrate', { exitStatus: undefined }), {}, false],
    ['HA keeps it stopped', byHa('vzmigrate', { wasStopped: true }), { haState: 'stopped' }, false],
  ] as const) {
    it(`${isRestarted ? 'reports a' : 'reports no'} restart if ${situation}`, () => {
      expect(messageOf('source', request, state).includes('was restarted')).to.equal(isRestarted);
    });
  }
});

describe('the message of an ended migration', () => {
  const arrived = byHa('qmigrate', { exitStatus: 'OK', sinceArrivalMs: 30_000 });
  for (const [situation, given, expected] of [
    ['its task ended with OK', ['target', byTask({ exitStatus: 'OK' })], /^Migrated\.$/],
    ['its task had warnings', ['target', byTask({ exitStatus: 'WARNINGS: 1' })], /with warnings/],
    ['its task logged no error', ['source', byTask()], /^migration aborted\.$/],
    ['its cause ends with a period', ['source', byTask({ errorText: 'no space.' })], /^no space\.$/],
    ['its task failed after the guest had arrived', ['target', byTask()], /\(running\)/],
    ['HA has started the guest', ['target', arrived], /^Migrated by HA\.$/],
    ['HA has left the guest locked', ['target', arrived, { lock: 'migrate' }], /left locked/],
    ['the guest has a lock of another task', ['target', arrived, { lock: 'backup' }], /^Undecided$/],
    ['HA ignores the guest now', ['source', byHa('qmigrate'), { haState: 'ignored' }], /taken from HA/],
    [
      "HA's task logged no error",
      ['source', byHa('qmigrate')],
      /^HA's migration ended .* on its source node\.$/,
    ],
    [
      "HA's task logged only its status",
      ['source', byHa('qmigrate', { errorText: ABORTED.exitStatus })],
      /^HA's migration ended with 'migration aborted'\. The guest stayed on its source node\.$/,
    ],
    [
      "HA's task logged a cause",
      ['source', byHa('qmigrate', { errorText: 'no space' })],
      /^no space\. HA's migration ended/,
    ],
  ] as const) {
    it(`matches ${expected} if ${situation}`, () => {
      const [node, request, state] = given;
      expect(messageOf(node, request, state)).to.match(expected);
    });
  }
});

describe('an HA guest on its target', () => {
  it('has not arrived while the task that locks it still runs', () => {
    const request = byHa('qmigrate', { newerTasks: [task('qmigrate', true)] });
    expect(hasArrived(findings('target', request, { lock: 'migrate' }))).to.equal(false);
  });
});
