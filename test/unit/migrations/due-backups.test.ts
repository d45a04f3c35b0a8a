import { expect } from 'chai';
import { indexCluster } from '../../../src/balancing/rules/cluster-index.ts';
import {
  createReliefTest,
  findDueBackup,
  isExhausted,
  isShortOfMemory,
  jobsMetBy,
  neededMsOf,
} from '../../../src/migrations/due-backups.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import { absentNode } from '../../support/balancing/cluster-model.ts';
import { steadyNodes, vm } from '../../support/balancing/steady-nodes.ts';
import { backupEvery, scheduleOf } from '../../support/migrations/backup-schedules.ts';
import { planned } from '../../support/migrations/migration-owner.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';

const MINUTE_MS = 60_000;
const SETTINGS = balanceSettings(policySpec({}));

describe('a migration of five minutes', () => {
  const nightly = backupEvery('nightly', 1_440, 4);
  const busyDay = backupEvery('office', 2, 1);
  const endingSoon = { ...busyDay, startTimes: busyDay.startTimes.slice(0, 10), knownUntil: Infinity };
  for (const [situation, job, jobs, lastMinutes] of [
    ['a job starts in four minutes', 'nightly', [nightly], 0],
    ['a job starts in six minutes', undefined, [backupEvery('nightly', 1_440, 6)], 0],
    ['a job is about to start late', 'nightly', [backupEvery('nightly', 1_440, -1)], 0],
    ['a job saves other guests', undefined, [{ ...nightly, includes: () => false }], 0],
    ['a job starts every 15 minutes and takes one', 'often', [backupEvery('often', 15, 1)], 1],
    ['a job starts every 15 minutes and takes ten', undefined, [backupEvery('often', 15, 1)], 10],
    ['a short job starts every ten minutes', undefined, [backupEvery('often', 10, 1)], 0],
    ['a job starts every five minutes', undefined, [backupEvery('often', 5, 1)], 0],
    [
      'a job starts every five minutes, and a nightly one in half an hour',
      undefined,
      [backupEvery('often', 5, 1), backupEvery('nightly', 1_440, 30)],
      0,
    ],
    [
      'a nightly job starts beside one that leaves no pause',
      'nightly',
      [backupEvery('often', 1, 1), nightly],
      0,
    ],
    [
      'two jobs together leave no pause',
      undefined,
      [backupEvery('odd', 14, 1), backupEvery('even', 14, 8)],
      0,
    ],
    [
      'only a job of other guests fills the pauses',
      'odd',
      [backupEvery('odd', 14, 1), { ...backupEvery('even', 14, 8), includes: () => false }],
      0,
    ],
    ['a frequent job pauses within the hour', 'office', [endingSoon], 0],
    ['a frequent job pauses only in three hours', undefined, [{ ...busyDay, knownUntil: Infinity }], 0],
  ] as const) {
    it(`${job ? `waits for the job '${job}'` : 'does not wait'} if ${situation}`, () => {
      expect(findDueBackup(vm(100, 8), 5 * MINUTE_MS, scheduleOf(jobs, lastMinutes))?.job).to.equal(job);
    });
  }
});

describe('the jobs that a migration meets', () => {
  it('include a job without pauses, but no later job and no job of other guests', () => {
    const often = backupEvery('often', 2, 1);
    const jobs = [often, backupEvery('later', 60, 6), { ...often, includes: () => false }];
    expect(jobsMetBy(vm(100, 8), 5 * MINUTE_MS, scheduleOf(jobs))).to.deep.equal([often]);
  });
});

describe("a migration's duration", () => {
  it("counts a running VM's memory, but not that of a container or a stopped VM", () => {
    const guests = [vm(100, 10), vm(101, 10, 0, { type: 'lxc' }), vm(102, 10, 0, { status: 'stopped' })];
    const index = indexCluster(steadyNodes(guests), SETTINGS);
    expect(guests.map((guest) => Math.round(neededMsOf(guest, index) / 1_000))).to.deep.equal([
      274, 120, 120,
    ]);
  });
});

describe('the guests that wait for no backup job', () => {
  const exchange = [planned('201 pve2 pve3'), planned('101 pve1 pve2'), planned('401 pve4 pve5')];
  for (const [situation, usedGib, goals, vmids] of [
    [
      'those of a node that is out of memory, and those that make room for them',
      95,
      SETTINGS.goals,
      [101, 102, 201],
    ],
    ['none if no node is out of memory', 50, SETTINGS.goals, []],
    ['none if a node is only above relieveAbove', 93, SETTINGS.goals, []],
    ['none in a maintenance', 95, ['Drain'], []],
  ] as const) {
    it(`are ${situation}`, () => {
      const guests = [vm(101, usedGib), vm(102, 1), vm(201, 10), vm(202, 10), vm(401, 10)];
      const { nodes, ...rest } = steadyNodes(guests);
      const cluster = { ...rest, nodes: [...nodes, absentNode('pve9', 'Offline')] };
      const isUrgent = createReliefTest(exchange, indexCluster(cluster, { ...SETTINGS, goals }), isExhausted);
      expect(guests.filter(isUrgent).map(({ vmid }) => vmid)).to.deep.equal(vmids);
    });
  }
});

describe('the guests that pass a job that is only about to start', () => {
  it('are those of a node above relieveAbove, and no others', () => {
    const guests = [vm(101, 93), vm(201, 50)];
    const index = indexCluster(steadyNodes(guests), SETTINGS);
    const isRelief = createReliefTest([planned('101 pve1 pve3')], index, isShortOfMemory);
    expect(guests.filter(isRelief).map(({ vmid }) => vmid)).to.deep.equal([101]);
  });
});
