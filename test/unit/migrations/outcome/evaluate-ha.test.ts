import { expect } from 'chai';
import { evaluateGuest } from '../../../../src/migrations/outcome/evaluate-guest.ts';
import type { GuestReading } from '../../../../src/proxmox/guests/guest.ts';
import { formatUpid } from '../../../../src/proxmox/responses/upid.ts';
import { describeVerdict } from './verdict-wording.ts';

const QUEUED = Date.parse('2026-03-01T12:00:00Z');
const ABSENT: GuestReading = { kind: 'Absent', proxmoxTime: QUEUED };

function present(haState: string | undefined, lock?: string): GuestReading {
  const rest = { template: false, memoryBytes: 0, proxmoxTime: QUEUED, status: 'running', name: 'a' };
  return { kind: 'Present', haManaged: haState !== undefined, haState, lock, ...rest };
}

function task(running: boolean) {
  const startTime = QUEUED + 20_000;
  const parts = { node: 'pve1', pid: 1, processStart: 1, type: 'qmigrate', id: '100', user: 'root@pam' };
  return {
    upid: formatUpid({ ...parts, startTime }),
    vmid: 100,
    node: 'pve1',
    user: 'root@pam',
    startTime,
    running,
  };
}

interface Observation {
  readonly onSource?: GuestReading;
  readonly onTarget?: GuestReading;
  readonly newerTasks?: readonly ReturnType<typeof task>[];
  readonly exitStatus?: string;
  readonly wasStopped?: boolean;
  readonly arrivedTime?: number;
}

function settle(
  seconds: number,
  {
    onSource = ABSENT,
    onTarget = ABSENT,
    newerTasks = [],
    exitStatus,
    wasStopped = false,
    arrivedTime,
  }: Observation,
): string {
  const settlement = evaluateGuest({
    vmid: 100,
    source: onSource,
    target: onTarget,
    request: {
      by: 'HA',
      sinceRequestMs: seconds * 1_000,
      targetNode: 'pve2',
      wasStopped,
      newerTasks,
      exitStatus,
      errorText: undefined,
      sinceArrivalMs: arrivedTime === undefined ? undefined : QUEUED + seconds * 1_000 - arrivedTime,
    },
  });
  return settlement.kind === 'Ended' ? settlement.outcome : settlement.kind;
}

describe('a migration by HA', () => {
  const arrived = { onTarget: present('started'), arrivedTime: QUEUED + 40_000 };
  const left = { onSource: present('started') };
  const ended = { ...left, newerTasks: [task(false)], exitStatus: 'migration problems' };
  const cases: readonly (readonly [string, number, Observation, string])[] = [
    ['still runs on the source after 59 s', 59, left, 'Undecided'],
    ['still runs on the source after 60 s', 60, left, 'Refused'],
    ['is on the source in the HA state migrate', 3_600, { onSource: present('migrate') }, 'Undecided'],
    ['is on the source in the HA state relocate', 3_600, { onSource: present('relocate') }, 'Undecided'],
    [
      'is on the source and locked for migration',
      3_600,
      { onSource: present('started', 'migrate') },
      'Undecided',
    ],
    [
      'is on the source with the lock that a killed task has left',
      61,
      { ...ended, onSource: present('started', 'migrate'), exitStatus: 'unexpected status' },
      'Failed',
    ],
    [
      'is locked on the source while HA tries again',
      3_600,
      { ...ended, onSource: present('migrate', 'migrate') },
      'Undecided',
    ],
    [
      'is on the source and locked by a backup',
      3_600,
      { ...ended, onSource: present('started', 'backup') },
      'Undecided',
    ],
    [
      'is on the target with a lock that the task could not remove',
      65,
      {
        onTarget: present('started', 'migrate'),
        newerTasks: [task(false)],
        arrivedTime: QUEUED + 40_000,
        exitStatus: 'migration problems',
      },
      'Succeeded',
    ],
    ['is on the source with a running task', 3_600, { ...left, newerTasks: [task(true)] }, 'Undecided'],
    ['is on the source after a failed task', 61, ended, 'Failed'],
    ['is on the source after a successful task', 61, { ...ended, exitStatus: 'OK' }, 'Failed'],
    [
      'is on the source soon after a task with warnings',
      5,
      { ...ended, exitStatus: 'WARNINGS: 1' },
      'Failed',
    ],
    [
      'is back on the source after it was on the target',
      61,
      { ...left, arrivedTime: QUEUED + 30_000 },
      'Failed',
    ],
    ['is on the source in the HA state error', 5, { onSource: present('error') }, 'Failed'],
    ['is on the target in the HA state error', 5, { onTarget: present('error') }, 'Failed'],
    [
      'has been stopped on the source, and only 59 s have passed',
      59,
      { onSource: present('stopped') },
      'Undecided',
    ],
    ['has been stopped on the source, and 61 s have passed', 61, { onSource: present('stopped') }, 'Failed'],
    [
      'was stopped from the beginning and is still on the source',
      61,
      { onSource: present('stopped'), wasStopped: true },
      'Refused',
    ],
    [
      'was stopped from the beginning and is on the target',
      65,
      { ...arrived, onTarget: present('stopped'), wasStopped: true },
      'Succeeded',
    ],
    ['is on the source and no longer managed by HA', 61, { onSource: present(undefined) }, 'Failed'],
    ['is seen on the target for the first time', 45, { onTarget: present('started') }, 'Undecided'],
    ['has been on the target for 24 s', 64, arrived, 'Undecided'],
    ['has been on the target for 25 s', 65, arrived, 'Succeeded'],
    [
      'is on the target and HA is moving it again',
      300,
      { ...arrived, onTarget: present('migrate') },
      'Undecided',
    ],
    [
      'is on the target and still locked',
      300,
      { ...arrived, onTarget: present('started', 'migrate') },
      'Undecided',
    ],
    [
      'has been stopped after arriving on the target',
      300,
      { ...arrived, onTarget: present('stopped') },
      'Succeeded',
    ],
    ['is on neither node after 179 s', 179, {}, 'Undecided'],
    ['is on neither node after three minutes', 180, {}, 'Unknown'],
  ];
  for (const [where, seconds, observation, expected] of cases) {
    it(`${describeVerdict(expected)} if the guest ${where}`, () => {
      expect(settle(seconds, observation)).to.equal(expected);
    });
  }
});
