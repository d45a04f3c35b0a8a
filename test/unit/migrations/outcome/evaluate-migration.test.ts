import { expect } from 'chai';
import fc from 'fast-check';
import type { GuestFindings } from '../../../../src/migrations/outcome/evaluate-guest.ts';
import { evaluateMigration } from '../../../../src/migrations/outcome/evaluate-migration.ts';
import type { GuestReading } from '../../../../src/proxmox/guests/guest.ts';
import { formatUpid } from '../../../../src/proxmox/responses/upid.ts';
import { describeVerdict } from './verdict-wording.ts';

const QUEUED = Date.parse('2026-03-01T12:00:00Z');
const SECOND_MS = 1_000;
const NODES = { source: 'pve1', target: 'pve2' };
const ABSENT: GuestReading = { kind: 'Absent', proxmoxTime: QUEUED };

type Where = 'Source' | 'Target' | 'Neither';

interface State {
  readonly where: Where;
  readonly haState?: string;
  /** Seconds after the request. */
  readonly arrived?: number;
  readonly task?: 'running' | 'OK' | 'migration aborted';
}

function present(haState: string): GuestReading {
  const rest = { template: false, memoryBytes: 0, proxmoxTime: QUEUED, status: 'running', name: 'a' };
  return { kind: 'Present', haManaged: true, haState, lock: undefined, ...rest };
}

function taskOf(vmid: number, running: boolean) {
  const startTime = QUEUED + 20 * SECOND_MS;
  const parts = {
    node: 'pve1',
    pid: 1,
    processStart: 1,
    type: 'qmigrate',
    id: String(vmid),
    user: 'root@pam',
  };
  return {
    upid: formatUpid({ ...parts, startTime }),
    vmid,
    node: 'pve1',
    user: 'root@pam',
    startTime,
    running,
  };
}

function groupOf(seconds: number, states: readonly State[]): readonly GuestFindings[] {
  return states.map(({ where, haState = 'started', arrived, task }, index) => {
    const vmid = 100 + index;
    return {
      vmid,
      source: where === 'Source' ? present(haState) : ABSENT,
      target: where === 'Target' ? present(haState) : ABSENT,
      request: {
        by: 'HA',
        sinceRequestMs: seconds * SECOND_MS,
        targetNode: 'pve2',
        wasStopped: false,
        newerTasks: task === undefined ? [] : [taskOf(vmid, task === 'running')],
        exitStatus: task === 'running' ? undefined : task,
        errorText: undefined,
        sinceArrivalMs: arrived === undefined ? undefined : (seconds - arrived) * SECOND_MS,
      },
    };
  });
}

const arrived: State = { where: 'Target', arrived: 40 };
const moving: State = { where: 'Source', haState: 'migrate' };
const left: State = { where: 'Source' };
const failed: State = { where: 'Source', task: 'migration aborted' };

type Case = readonly [
  what: string,
  seconds: number,
  states: readonly State[],
  apartSince: number | undefined,
  expected: string,
  message?: string,
];

const CASES: readonly Case[] = [
  ['no guest has moved after 59 s', 59, [left, left], undefined, 'Undecided'],
  [
    'no guest has moved after 60 s',
    60,
    [left, left],
    undefined,
    'Refused',
    'With 101: HA dropped the request',
  ],
  ['one guest is still migrating', 600, [arrived, moving], undefined, 'Undecided'],
  ["one guest's task is still running", 600, [arrived, { ...left, task: 'running' }], undefined, 'Undecided'],
  [
    'one guest has only just arrived',
    64,
    [arrived, { where: 'Target', arrived: 50 }],
    undefined,
    'Undecided',
  ],
  [
    'all guests have been on the target for 25 s',
    65,
    [arrived, arrived, arrived],
    undefined,
    'Succeeded',
    'Migrated by HA, together with 101, 102.',
  ],
  [
    'one guest was stopped after it arrived',
    65,
    [arrived, { ...arrived, haState: 'stopped' }],
    undefined,
    'Succeeded',
    'Guest 101: Migrated by HA, and then stopped in HA. Guests 100, 101, which HA keeps together, ended up on pve2.',
  ],
  ['one guest is first seen to have stayed behind', 300, [arrived, left], undefined, 'Undecided'],
  ['one guest has stayed behind for less than three minutes', 300, [arrived, left], 121, 'Undecided'],
  [
    'one guest has stayed behind for three minutes',
    300,
    [arrived, left, arrived],
    120,
    'Failed',
    'The guests ended up apart: 100, 102 on pve2; 101 on pve1. Guest 101: HA dropped the request',
  ],
  [
    'the requested guest stayed behind and its companion moved',
    300,
    [left, arrived],
    120,
    'Failed',
    'Guest 100: HA dropped the request',
  ],
  [
    'the tasks of all guests failed',
    120,
    [failed, failed],
    undefined,
    'Failed',
    "HA's migration ended with 'migration aborted'. The guest stayed on its source node. Guests 100, 101, which HA keeps together, ended up on pve1.",
  ],
  ["one guest's task failed and no guest moved", 120, [left, failed], undefined, 'Failed', 'Guest 101: '],
  [
    'one guest is in the HA state error',
    120,
    [arrived, { where: 'Source', haState: 'error' }],
    undefined,
    'Failed',
    "Guest 101: HA put the guest into the state 'error'",
  ],
  [
    'one guest is in the HA state error while another still migrates',
    120,
    [moving, { where: 'Source', haState: 'error' }],
    undefined,
    'Undecided',
  ],
  ['one guest is on neither node after 179 s', 179, [arrived, { where: 'Neither' }], undefined, 'Undecided'],
  [
    'one guest is on neither node after three minutes',
    180,
    [arrived, { where: 'Neither' }],
    undefined,
    'Unknown',
    '101 on neither node. Guest 101: ',
  ],
];

const state: fc.Arbitrary<State> = fc.record(
  {
    where: fc.constantFrom<Where>('Source', 'Target', 'Neither'),
    haState: fc.constantFrom('started', 'migrate', 'relocate', 'error', 'stopped'),
    arrived: fc.integer({ min: 20, max: 400 }),
    task: fc.constantFrom('running' as const, 'OK' as const, 'migration aborted' as const),
  },
  { requiredKeys: ['where'] },
);

/** @param apartSince Seconds after the request. */
function judged(seconds: number, states: readonly State[], apartSince: number | undefined) {
  const sinceApartMs = apartSince === undefined ? 0 : (seconds - apartSince) * SECOND_MS;
  return evaluateMigration(NODES, groupOf(seconds, states), sinceApartMs);
}

describe('when HA moves several guests together, their migration', () => {
  for (const [what, seconds, states, apartSince, expected, message] of CASES) {
    it(`${describeVerdict(expected)} if ${what}`, () => {
      const settlement = judged(seconds, states, apartSince);
      expect(settlement.kind === 'Ended' ? settlement.outcome : settlement.kind).to.equal(expected);
      if (settlement.kind === 'Ended') expect(settlement.message).to.contain(message);
    });
  }

  it('counts as failed, and names the guest, if one is down on the target although HA reports it as started', () => {
    const [first, second] = groupOf(65, [arrived, arrived]);
    if (!first || !second) throw new Error('no guests');
    const paused: GuestFindings = {
      ...second,
      arrival: { kind: 'Down', harm: { state: 'Paused' }, message: 'Down on pve2.' },
    };
    const message = 'Guest 101: Down on pve2. Guests 100, 101, which HA keeps together, ended up on pve2.';
    expect(evaluateMigration(NODES, [first, paused], 0)).to.include({
      outcome: 'Failed',
      message,
    });
  });

  it('does not name the requested guest before its own cause', () => {
    expect(judged(120, [failed, failed], undefined))
      .to.have.property('message')
      .that.matches(/^HA's migration ended/);
  });

  it('reports the guests as separated only once no guest is migrating', () => {
    expect(judged(300, [arrived, left], undefined)).to.have.property('isApart', true);
    for (const other of [moving, arrived])
      expect(judged(300, [arrived, other], undefined)).to.not.have.property('isApart');
    expect(judged(59, [left, left], undefined)).to.not.have.property('isApart');
  });

  it('ends exactly when no guest is migrating, and succeeds only if all guests are on the target', () => {
    fc.assert(
      fc.property(fc.array(state, { minLength: 2, maxLength: 17 }), (states) => {
        const settlement = judged(1_000, states, 0);
        const busy = states.some(
          ({ where, haState = 'started', task, arrived: since }) =>
            task === 'running' ||
            (where !== 'Neither' && ['migrate', 'relocate'].includes(haState)) ||
            (where === 'Target' && haState !== 'error' && since === undefined),
        );
        expect(settlement.kind).to.equal(busy ? 'Undecided' : 'Ended');
        if (settlement.kind !== 'Ended') return;
        const arrivals = states.filter(({ where, haState }) => where === 'Target' && haState !== 'error');
        expect(settlement.outcome === 'Succeeded').to.equal(arrivals.length === states.length);
        if (settlement.outcome === 'Refused')
          expect(states.every(({ where }) => where === 'Source')).to.equal(true);
      }),
    );
  });
});
