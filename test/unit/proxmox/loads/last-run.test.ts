import { expect } from 'chai';
import {
  judgeCoverage,
  judgeRows,
  stepSecondsOf,
  wasStarted,
} from '../../../../src/proxmox/loads/last-run.ts';
import { gib, guest } from '../../../support/balancing/cluster-model.ts';

const MIB = 2 ** 20;
const TIME = 1_800_000_000;
const VM = guest(100, 'pve1');
const PAUSED = { mem: 80 * MIB, netout: 0, diskwrite: 0 };

function task(type: string, id: string, starttime = TIME - 30, status = 'OK') {
  return { upid: '', node: 'pve1', type, id, starttime, endtime: starttime + 60, status };
}

function rowsWith(usage: object) {
  return [{ time: TIME - 60 }, { time: TIME, ...usage }].map((row) => ({ ...row, maxmem: gib(32) }));
}

describe("a stopped guest's last run", () => {
  const large = { ...PAUSED, mem: gib(2) };
  for (const [situation, usage, tasks, expected] of [
    ['a small process without traffic', PAUSED, [], 'Dormant'],
    ['a small process whose only row has no rates', { mem: 80 * MIB }, [], 'Dormant'],
    ['a small process that sent packets', { ...PAUSED, netout: 0.2 }, [], 'Recent'],
    [
      'a small process that wrote during a backup',
      { ...PAUSED, diskwrite: 9 },
      [task('vzdump', '')],
      'Recent',
    ],
    ['a small process that a user shut down', PAUSED, [task('qmshutdown', '100')], 'Recent'],
    ['a large process without traffic', large, [], 'Recent'],
    ['a large process during a backup job', large, [task('vzdump', '')], 'Dormant'],
    ['a large process before a backup job', large, [task('vzdump', '', TIME + 600)], 'Recent'],
    ['a small process while another guest shut down', PAUSED, [task('qmshutdown', '101')], 'Dormant'],
    ['a large process after a backup job', large, [task('vzdump', '', TIME - 600)], 'Recent'],
    ["a large process during another guest's backup", large, [task('vzdump', '101')], 'Recent'],
    ['a backup that pins all memory', { ...PAUSED, mem: gib(32) }, [task('vzdump', '100')], 'Recent'],
    ['no process and unreadable tasks', {}, undefined, 'Dormant'],
    ['a process too small to have booted, and unreadable tasks', PAUSED, undefined, 'Dormant'],
    [
      'a process that may have booted, and unreadable tasks',
      { ...PAUSED, mem: 300 * MIB },
      undefined,
      'Unread',
    ],
    ['a small process in a snapshot without traffic and tasks', { mem: 80 * MIB }, undefined, 'Unread'],
  ] as const) {
    it(`is ${expected} for a VM with ${situation}`, () => {
      expect(judgeRows(VM, rowsWith(usage), tasks)).to.equal(expected);
    });
  }

  it('is Recent for a VM that has both run and been backed up', () => {
    const rows = [...rowsWith(PAUSED), { ...large, time: TIME + 7_200, maxmem: gib(32) }];
    expect(judgeRows(VM, rows, [task('vzdump', '100')])).to.equal('Recent');
  });

  it('has rows of an unknown length unless there are two', () => {
    expect([[], [{ time: TIME }], rowsWith({})].map(stepSecondsOf)).to.deep.equal([Infinity, Infinity, 60]);
  });

  it('is Unread if a snapshot has minutes in the place of the week', () => {
    expect(judgeCoverage(rowsWith(PAUSED))).to.equal('Unread');
  });

  it("shows in the guest's start or resume, but not in a failed start or another guest's", () => {
    const tasks = [
      task('qmstart', '100'),
      task('qmresume', '100'),
      task('qmstart', '100', TIME, 'failed'),
      task('qmstart', '101'),
      task('vncproxy', '100'),
    ];
    expect(tasks.map((each) => wasStarted(VM, [each]))).to.deep.equal([true, true, false, false, false]);
  });
});
