import { expect } from 'chai';
import { evaluateGuest, haRejection } from '../../../../src/migrations/outcome/evaluate-guest.ts';
import {
  evaluateLostResponse,
  type LostResponseFindings,
} from '../../../../src/migrations/outcome/lost-response.ts';
import type { GuestReading } from '../../../../src/proxmox/guests/guest.ts';
import type { MigrateTask } from '../../../../src/proxmox/tasks/tasks.ts';
import { describeVerdict } from './verdict-wording.ts';

const USER = 'balancer@pve!operator';
const INTENT = Date.UTC(2026, 0, 1);
const ABSENT: GuestReading = { kind: 'Absent', proxmoxTime: INTENT };

function present(lock?: string): GuestReading {
  return {
    kind: 'Present',
    name: 'vm-100',
    status: 'running',
    lock,
    template: false,
    haManaged: false,
    haState: undefined,
    memoryBytes: 1,
    proxmoxTime: INTENT,
  };
}

function task(user: string, traits: Partial<MigrateTask> = {}): MigrateTask {
  return {
    upid: `UPID:${user}`,
    vmid: 100,
    node: 'pve1',
    user,
    startTime: INTENT + 1_000,
    running: true,
    ...traits,
  };
}

interface Observation extends LostResponseFindings {
  readonly source: GuestReading;
  readonly target: GuestReading;
}

/**
 * Returns an observation 120 s after the intent, with an idle read 15 s earlier. From then on, the absence of
 * activity is conclusive.
 */
function observation(traits: Partial<Observation> = {}): Observation {
  const { newerTasks = [] } = traits;
  return {
    newerTasks,
    ownTask: newerTasks.find(({ user }) => user === USER),
    matchesTarget: undefined,
    source: present(),
    target: ABSENT,
    waitedMs: 120_000,
    quietMs: 15_000,
    ...traits,
  };
}

function outcomeOf(traits: Partial<Observation>): string {
  const found = observation(traits);
  const verdict = evaluateLostResponse(found);
  const settlement =
    verdict.kind === 'Silent' ? evaluateGuest({ ...found, vmid: 100, request: { by: 'None' } }) : verdict;
  return settlement.kind === 'Ended' ? settlement.outcome : settlement.kind;
}

describe('a migrate request that got no response', () => {
  const ours = task(USER);
  const foreign = task('root@pam');
  const ended = task(USER, { running: false });
  const cases: readonly (readonly [string, Partial<Observation>, string])[] = [
    ['two reads 15 s apart find no task after 120 s', {}, 'NotStarted'],
    ['no task is found just before 120 s have passed', { waitedMs: 119_999 }, 'Undecided'],
    ['only one read has found no task', { quietMs: 0 }, 'Undecided'],
    ['two reads only 14 s apart find no task', { quietMs: 14_000 }, 'Undecided'],
    ["the operator's task is running", { newerTasks: [ours], matchesTarget: true }, 'Found'],
    [
      "the operator's task appears after 2 s",
      { newerTasks: [ours], matchesTarget: true, waitedMs: 2_000 },
      'Found',
    ],
    ["the operator's task has already ended", { newerTasks: [ended], matchesTarget: true }, 'Found'],
    [
      "the operator's task is followed by another user's task",
      { newerTasks: [ours, foreign], matchesTarget: true },
      'Found',
    ],
    ["the operator's task has another target", { newerTasks: [ours], matchesTarget: false }, 'Superseded'],
    ["only another user's task is found", { newerTasks: [foreign] }, 'Superseded'],
    [
      'only a task of another token of the same user is found',
      { newerTasks: [task('balancer@pve!other')] },
      'Superseded',
    ],
    ["the operator's running task has no log yet", { newerTasks: [ours] }, 'Undecided'],
    ["the operator's task has ended without naming a target", { newerTasks: [ended] }, 'Found'],
    [
      "the operator's task has ended after 2 s without naming a target",
      { newerTasks: [ended], waitedMs: 2_000 },
      'Found',
    ],
    [
      "the operator's task has ended without a log and the guest is on the target",
      { newerTasks: [ended], source: ABSENT, target: present() },
      'Found',
    ],
    [
      "the operator's task has ended with another target",
      { newerTasks: [ended], matchesTarget: false },
      'Superseded',
    ],
    ['no task is found and the guest is on the target', { source: ABSENT, target: present() }, 'Succeeded'],
    ['no task is found and the guest is on neither node', { source: ABSENT, target: ABSENT }, 'Unknown'],
    [
      'the guest is on the target but only one read has found no task',
      { source: ABSENT, target: present(), quietMs: 0 },
      'Undecided',
    ],
  ];
  for (const [name, traits, expected] of cases) {
    it(`${describeVerdict(expected)} if ${name}`, () => {
      expect(outcomeOf(traits)).to.equal(expected);
    });
  }

  it("is matched to the earliest of the operator's tasks", () => {
    const newerTasks = [foreign, ours, task(USER, { upid: 'UPID:later' })];
    expect(evaluateLostResponse(observation({ newerTasks, matchesTarget: true }))).to.deep.equal({
      kind: 'Found',
      upid: ours.upid,
      startTime: ours.startTime,
    });
  });
});

function judgeTask(
  exitStatus: string | undefined,
  { source = ABSENT, target = ABSENT, errorText = undefined as string | undefined },
) {
  return evaluateGuest({ vmid: 100, source, target, request: { by: 'Task', exitStatus, errorText } });
}

describe('once its task has ended, a migration', () => {
  // docs/development/proxmox-api.md §6.6
  const cases: readonly (readonly [string, string, string])[] = [
    ['OK', 'Succeeded', 'Succeeded'],
    ['WARNINGS: 1', 'Succeeded', 'Succeeded'],
    ['WARNINGS: 12', 'Succeeded', 'Succeeded'],
    ['WARNINGS: x', 'Failed', 'Succeeded'],
    ['migration aborted', 'Failed', 'Succeeded'],
    ['migration problems', 'Failed', 'Succeeded'],
    ['unexpected status', 'Failed', 'Succeeded'],
    ["can't lock file '/var/lock/pve-manager/pve-migrate-100' - got timeout", 'Failed', 'Succeeded'],
    ['received interrupt', 'Failed', 'Succeeded'],
    ['interrupted by signal', 'Failed', 'Succeeded'],
    ["command 'ha-manager migrate vm:100 pve2' failed: exit code 255", 'Failed', 'Succeeded'],
    ['something that no version of PVE has said so far', 'Failed', 'Succeeded'],
  ];
  for (const [exitStatus, onSource, onTarget] of cases) {
    it(`${describeVerdict(onTarget)} with the guest on the target, and ${describeVerdict(onSource)} with the guest on the source, if the exit status is "${exitStatus}"`, () => {
      expect(judgeTask(exitStatus, { source: present() })).to.include({ outcome: onSource });
      expect(judgeTask(exitStatus, { target: present() })).to.include({ outcome: onTarget });
    });
  }

  const places: readonly (readonly [string | undefined, string, GuestReading, GuestReading, string])[] = [
    [undefined, 'on its source', present(), ABSENT, 'Failed'],
    [undefined, 'on its source and locked for migration', present('migrate'), ABSENT, 'Undecided'],
    [undefined, 'on the target', ABSENT, present(), 'Succeeded'],
    [undefined, 'on neither node', ABSENT, ABSENT, 'Unknown'],
    ['migration problems', 'on its source and locked', present('migrate'), ABSENT, 'Failed'],
    ['migration problems', 'on the target and locked', ABSENT, present('migrate'), 'Succeeded'],
    ['unexpected status', 'on neither node', ABSENT, ABSENT, 'Unknown'],
    // A user has moved the guest to a third node.
    ['OK', 'on neither node', ABSENT, ABSENT, 'Succeeded'],
  ];
  for (const [exitStatus, where, source, target, expected] of places) {
    it(`${describeVerdict(expected)} if the task ${exitStatus ? `reports '${exitStatus}'` : 'has no log'} and the guest is ${where}`, () => {
      const verdict = judgeTask(exitStatus, { source, target });
      expect(verdict.kind === 'Ended' ? verdict.outcome : verdict.kind).to.equal(expected);
    });
  }

  it("has the log's error in its message, unless the error only repeats the exit status", () => {
    const source = present();
    expect(judgeTask('migration aborted', { source, errorText: "can't reach pve2" })).to.include({
      message: "can't reach pve2.",
    });
    expect(judgeTask('migration aborted', { source, errorText: 'migration aborted' })).to.include({
      message: 'migration aborted.',
    });
  });

  it("has the guest's location, status and lock in its message", () => {
    expect(judgeTask('migration problems', { source: present('migrate'), errorText: 'no space' })).to.include(
      {
        message: 'no space. The guest stayed on its source node (running, locked (migrate)).',
      },
    );
  });
});

describe('a migrate request to HA', () => {
  it('counts as refused if ha-manager exits with an error code', () => {
    const refused = "command 'ha-manager migrate vm:100 pve2' failed: exit code 255";
    expect(haRejection({ exitStatus: refused, errorText: undefined })).to.include({
      kind: 'Ended',
      outcome: 'Refused',
    });
  });

  for (const exitStatus of [
    'OK',
    'WARNINGS: 1',
    'unexpected status',
    'received interrupt',
    'interrupted by signal',
    "command 'ha-manager migrate vm:100 pve2' failed: got signal 9",
    "command 'ha-manager migrate vm:100 pve2' failed: received interrupt",
    undefined,
  ]) {
    it(`may still be carried out, and does not count as refused, if its task ends ${exitStatus ? `with '${exitStatus}'` : 'without a log'}`, () => {
      expect(haRejection({ exitStatus, errorText: undefined })).to.equal(undefined);
    });
  }
});
