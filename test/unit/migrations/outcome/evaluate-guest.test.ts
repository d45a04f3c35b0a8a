import { expect } from 'chai';
import { evaluateGuest, haRejection } from '../../../../src/migrations/outcome/evaluate-guest.ts';
import {
  evaluateLostResponse,
  type LostResponseFindings,
} from '../../../../src/migrations/outcome/lost-response.ts';
import type { GuestReading } from '../../../../src/proxmox/guests/guest.ts';
import type { MigrateTask } from '../../../../src/proxmox/tasks/tasks.ts';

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

describe('a request without a response', () => {
  const ours = task(USER);
  const foreign = task('root@pam');
  const ended = task(USER, { running: false });
  const cases: readonly (readonly [string, Partial<Observation>, string])[] = [
    ['silence of 120 s, seen twice', {}, 'NotStarted'],
    ['silence, a moment before', { waitedMs: 119_999 }, 'Undecided'],
    ['silence, seen once', { quietMs: 0 }, 'Undecided'],
    ['silence, seen twice in 14 s', { quietMs: 14_000 }, 'Undecided'],
    ['our task, running', { newerTasks: [ours], matchesTarget: true }, 'Found'],
    ['our task, at once', { newerTasks: [ours], matchesTarget: true, waitedMs: 2_000 }, 'Found'],
    ['our task, ended already', { newerTasks: [ended], matchesTarget: true }, 'Found'],
    [
      'our task, and a later one of somebody else',
      { newerTasks: [ours, foreign], matchesTarget: true },
      'Found',
    ],
    ['our task to another node', { newerTasks: [ours], matchesTarget: false }, 'Superseded'],
    ['a task of somebody else', { newerTasks: [foreign] }, 'Superseded'],
    ['a task of another token of our user', { newerTasks: [task('balancer@pve!other')] }, 'Superseded'],
    ['our task without a log yet', { newerTasks: [ours] }, 'Undecided'],
    ['our task that ended and named no target', { newerTasks: [ended] }, 'Found'],
    ['such a task, at once', { newerTasks: [ended], waitedMs: 2_000 }, 'Found'],
    [
      'our ended task without a log, guest moved',
      { newerTasks: [ended], source: ABSENT, target: present() },
      'Found',
    ],
    ['our ended task to another node', { newerTasks: [ended], matchesTarget: false }, 'Superseded'],
    ['no task, guest moved', { source: ABSENT, target: present() }, 'Succeeded'],
    ['no task, guest on neither node', { source: ABSENT, target: ABSENT }, 'Unknown'],
    [
      'no task, guest moved, not for long enough',
      { source: ABSENT, target: present(), quietMs: 0 },
      'Undecided',
    ],
  ];
  for (const [name, traits, expected] of cases) {
    it(`classifies ${name} as ${expected}`, () => {
      expect(outcomeOf(traits)).to.equal(expected);
    });
  }

  it('adopts the first task of ours', () => {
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

describe('the end of a task', () => {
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
    it(`with '${exitStatus}' means ${onSource} for a guest on its source, and ${onTarget} on the target`, () => {
      expect(judgeTask(exitStatus, { source: present() })).to.include({ outcome: onSource });
      expect(judgeTask(exitStatus, { target: present() })).to.include({ outcome: onTarget });
    });
  }

  const places: readonly (readonly [string | undefined, string, GuestReading, GuestReading, string])[] = [
    [undefined, 'on its source', present(), ABSENT, 'Failed'],
    [undefined, 'on its source and locked for migration', present('migrate'), ABSENT, 'Undecided'],
    [undefined, 'on the target', ABSENT, present(), 'Succeeded'],
    [undefined, 'on neither', ABSENT, ABSENT, 'Unknown'],
    ['migration problems', 'on its source and locked', present('migrate'), ABSENT, 'Failed'],
    ['migration problems', 'on the target and locked', ABSENT, present('migrate'), 'Succeeded'],
    ['unexpected status', 'on neither', ABSENT, ABSENT, 'Unknown'],
    // A user has moved the guest to a third node.
    ['OK', 'on neither', ABSENT, ABSENT, 'Succeeded'],
  ];
  for (const [exitStatus, where, source, target, expected] of places) {
    it(`with ${exitStatus ?? 'its log gone'} and the guest ${where} means ${expected}`, () => {
      const verdict = judgeTask(exitStatus, { source, target });
      expect(verdict.kind === 'Ended' ? verdict.outcome : verdict.kind).to.equal(expected);
    });
  }

  it('gives what the log said, once', () => {
    const source = present();
    expect(judgeTask('migration aborted', { source, errorText: "can't reach pve2" })).to.include({
      message: "migration aborted: can't reach pve2.",
    });
    expect(judgeTask('migration aborted', { source, errorText: 'migration aborted' })).to.include({
      message: 'migration aborted.',
    });
  });

  it('reports where the guest is and in what state', () => {
    expect(judgeTask('migration problems', { source: present('migrate'), errorText: 'no space' })).to.include(
      {
        message: 'migration problems: no space. The guest is on its source (running, locked (migrate)).',
      },
    );
  });
});

describe('the end of a request to HA', () => {
  it('is a refusal only if HA itself said no', () => {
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
    it(`is not the end of what HA does: ${exitStatus ?? 'its log is gone'}`, () => {
      expect(haRejection({ exitStatus, errorText: undefined })).to.equal(undefined);
    });
  }
});
