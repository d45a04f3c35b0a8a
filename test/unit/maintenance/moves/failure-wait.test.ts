import { expect } from 'chai';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import {
  whyAwaitingAttempt,
  whyAwaitingSecondAttempt,
  whyBackingOff,
  whyJustFailed,
  withoutForgiven,
} from '../../../../src/maintenance/moves/failure-wait.ts';
import type { MaintenanceContext } from '../../../../src/maintenance/state/maintenance-context.ts';
import { createMaintenanceScratch } from '../../../../src/maintenance/state/maintenance-scratch.ts';
import { NO_OTHER_MIGRATIONS } from '../../../../src/migrations/migration-context.ts';
import { cluster, node } from '../../../support/balancing/cluster-model.ts';

const NOW = Date.UTC(2026, 0, 4);
const inMinutes = (minutes: number) => formatTime(NOW + minutes * 60_000);

const failure = (vmid: number, target: string, more: object = {}) => ({
  ...{ id: `${vmid}`, vmid, name: 'web', source: 'pve1', target, outcome: 'Failed', endTime: inMinutes(0) },
  ...more,
});
const cooling = (vmid: number, minutes: number, failures = 1) => ({
  vmid,
  until: inMinutes(minutes),
  failures,
});
/** Two failures close a target for 10 minutes, and three for 20. */
const failingTarget = (name: string, failures = 2) => ({ node: name, failures, since: inMinutes(0) });

function contextOf(status: object, scratch: object = {}): MaintenanceContext {
  const record = { status, object: { spec: { timeouts: { drain: '2h' } }, status } };
  return {
    ...{ record, scratch, clock: { now: () => NOW } },
    migrations: { record, others: () => NO_OTHER_MIGRATIONS },
    host: { terms: { program: 'Operator', retryCommand: 'retry' } },
  } as unknown as MaintenanceContext;
}

describe("the next attempt of pve1's drain", () => {
  const WAITING = {
    vmid: 100,
    name: 'web',
    why: { reason: 'GuestsLeft', message: 'it waits', remedies: ['Wait'] },
  };

  function waitOf(
    status: object,
    { guests = [WAITING] as readonly object[], skipped = [] as readonly object[] } = {},
  ) {
    const drain = {
      cluster: cluster({ nodes: ['pve1', 'pve2', 'pve3'].map((name) => node(name)) }),
      plan: { skipped },
    };
    const decision = { guests, drain } as unknown as Parameters<typeof whyAwaitingAttempt>[2];
    return whyAwaitingAttempt(contextOf(status), 'pve1', decision, NOW);
  }

  it('names only the guests that another cause keeps on the node', () => {
    const locked = { vmid: 101, name: 'db', why: { ...WAITING.why, message: 'it is locked' } };
    expect(waitOf({ cooldowns: [cooling(100, 5)] }, { guests: [WAITING, locked] })?.details)
      .to.include('101 db (it is locked)')
      .and.not.include('web');
  });

  const BOTH_FAILING = [failingTarget('pve2', 3), failingTarget('pve3', 4)];
  const withoutTarget = (vmid: number) => ({ vmid, block: 'TargetUnavailable' });
  for (const [situation, status, given, minutes] of [
    ['its guest has failed', { cooldowns: [cooling(100, 5)] }, {}, 5],
    [
      'its guest and one target have failed',
      { cooldowns: [cooling(100, 5)], failingTargets: [failingTarget('pve2')] },
      {},
      5,
    ],
    [
      'its guest and all targets have failed',
      { cooldowns: [cooling(100, 5)], failingTargets: BOTH_FAILING },
      {},
      20,
    ],
    [
      'its guest lacks a target that has failed',
      { failingTargets: [failingTarget('pve2')] },
      { skipped: [withoutTarget(100)] },
      10,
    ],
    ['its guest cools down after a success', { cooldowns: [cooling(100, 5, 0)] }, {}, undefined],
    [
      'only another guest lacks a target',
      { failingTargets: BOTH_FAILING },
      { skipped: [withoutTarget(101)] },
      undefined,
    ],
    [
      'its guest is locked',
      { failingTargets: BOTH_FAILING },
      { skipped: [{ vmid: 100, block: 'Locked' }] },
      undefined,
    ],
    [
      'its guest has failed, and needs a person too',
      { cooldowns: [cooling(100, 5)] },
      { guests: [{ ...WAITING, why: { ...WAITING.why, stalled: true } }] },
      undefined,
    ],
  ] as const) {
    it(`is ${minutes === undefined ? 'not awaited' : `in ${minutes} minutes`} if ${situation}`, () => {
      expect(waitOf(status, given)?.until?.time).to.equal(minutes && NOW + minutes * 60_000);
    });
  }

  it('is explained by the last failure, and its details name only the guests that stay for another reason', () => {
    const status = { cooldowns: [cooling(100, 5)], history: [failure(100, 'pve2')] };
    const wait = waitOf(status, { guests: [WAITING, { ...WAITING, vmid: 101 }] });
    expect(wait?.cause).to.equal('The migration of web (100) to pve2 has failed.');
    expect(wait?.details).to.include('101 web').and.not.include('web (100)');
  });
});

describe("a maintenance's backoff after three failures", () => {
  const history = [failure(100, 'pve2'), failure(101, 'pve3'), failure(102, 'pve2')];

  it('lasts for ten minutes, unless a retry has forgiven one of them', () => {
    expect(whyBackingOff(contextOf({ history }), NOW)?.until?.time).to.equal(NOW + 600_000);
    expect(whyBackingOff(contextOf({ history }, { retried: { ids: ['102'] } }), NOW)).to.equal(undefined);
  });
});

describe('the reason why guest 100 has just failed to return', () => {
  const cooldowns = [cooling(100, 5)];
  for (const [situation, status, reason] of [
    [
      'has a message',
      { cooldowns, history: [failure(100, 'pve1', { message: 'No space.' })] },
      'its migration has failed (No space)',
    ],
    ['has no message', { cooldowns, history: [failure(100, 'pve1')] }, 'its migration has failed'],
    ['is that of another guest', { cooldowns, history: [failure(101, 'pve1')] }, undefined],
    ['no longer delays it', { cooldowns: [cooling(100, -5)], history: [failure(100, 'pve1')] }, undefined],
  ] as const) {
    it(`is ${reason === undefined ? 'absent' : 'named'} if the last failure ${situation}`, () => {
      expect(whyJustFailed(contextOf(status), 100)).to.equal(reason);
    });
  }
});

describe('the second attempt of guests', () => {
  const history = [failure(102, 'pve2'), failure(100, 'pve3'), failure(101, 'pve3')];
  const waitOf = (cooldowns: readonly object[]) =>
    whyAwaitingSecondAttempt(contextOf({ history, cooldowns }), [{ vmid: 100 }, { vmid: 101 }]);

  it('is awaited until the first of their backoffs ends, whatever other guests wait for', () => {
    const wait = waitOf([cooling(100, 8), cooling(101, 5), cooling(102, 2)]);
    expect(wait?.until?.time).to.equal(Date.parse(inMinutes(5)));
    expect(wait?.cause).to.include('web (100)');
  });

  it('is not awaited for a guest that has failed twice', () => {
    expect(waitOf([cooling(100, 20, 2)])).to.equal(undefined);
  });
});

describe("other owners' failures after a retry", () => {
  it('count only if they are of another target, or newer', () => {
    const retried = { ids: [], failingTargets: [failingTarget('pve2')] };
    const failingTargets = [failingTarget('pve3'), { ...failingTarget('pve2'), since: inMinutes(1) }];
    const others = {
      ...NO_OTHER_MIGRATIONS,
      failingTargets: [...retried.failingTargets, ...failingTargets],
    };
    expect(withoutForgiven(others, { ...createMaintenanceScratch(), retried })).to.deep.include({
      failingTargets,
    });
  });
});
