import { expect } from 'chai';
import fc from 'fast-check';
import type { BalancePolicyStatus } from '../../../../src/api/generated/balance-policy.ts';
import type { PlannedMigration } from '../../../../src/balancing/model/plan.ts';
import {
  type MigrationEnd,
  storedReason,
  withAdopted,
  withEnd,
  withIntent,
  withTask,
} from '../../../../src/migrations/record/migration-record.ts';
import { statusProblems } from '../../../support/crds/crd-status.ts';

const TIME = Date.UTC(2026, 0, 1);
const TASK = { upid: 'UPID:1', startTime: TIME + 1_500 };
const DONE: MigrationEnd = { outcome: 'Succeeded', message: 'Migrated.', endTime: TIME + 60_000 };

function intent(
  id: string,
  status: BalancePolicyStatus = {},
  name = 'web',
  companions: PlannedMigration['companions'] = [],
): BalancePolicyStatus {
  const migration = {
    vmid: 100,
    type: 'qemu',
    name,
    source: 'pve1',
    target: 'pve2',
    memoryBytes: 2 ** 30,
    companions,
    reason: 'pve1 is the heaviest',
  } as const;
  return withIntent(status, {
    id,
    migration,
    identity: 'lab',
    identityProven: true,
    afterUpid: 'UPID:0',
    proxmoxTime: TIME,
  });
}

function companion(vmid: number, name: string) {
  return { vmid, type: 'qemu', name, memoryBytes: 1.5 * 2 ** 30 } as const;
}

describe("a policy's status", () => {
  it('stores a migration as Pending, then as Running with its task, and finally in the history', () => {
    const pending = intent('a');
    expect(pending).to.deep.equal({
      migrations: [
        {
          id: 'a',
          vmid: 100,
          type: 'qemu',
          name: 'web',
          source: 'pve1',
          target: 'pve2',
          reason: 'pve1 is the heaviest',
          memory: '1Gi',
          state: 'Pending',
          identity: 'lab',
          identityProven: true,
          intentTime: '2026-01-01T00:00:00Z',
          afterUpid: 'UPID:0',
        },
      ],
    });
    const running = withTask(pending, 'a', TASK);
    expect(running.migrations?.[0]).to.include({
      state: 'Running',
      upid: 'UPID:1',
      startTime: '2026-01-01T00:00:01Z',
    });
    const ended = withEnd(running, 'a', DONE, 50);
    expect(ended).to.deep.equal({
      migrations: [],
      history: [
        {
          id: 'a',
          vmid: 100,
          type: 'qemu',
          name: 'web',
          source: 'pve1',
          target: 'pve2',
          reason: 'pve1 is the heaviest',
          memory: '1Gi',
          outcome: 'Succeeded',
          message: 'Migrated.',
          upid: 'UPID:1',
          startTime: '2026-01-01T00:00:01Z',
          endTime: '2026-01-01T00:01:00Z',
        },
      ],
      totals: { succeeded: 1, failed: 0 },
    });
    for (const status of [pending, running, ended])
      expect(statusProblems('BalancePolicy', status)).to.deep.equal([]);
  });

  it("does not change if a migration's start or end is stored twice, or if that migration is not listed", () => {
    const running = withTask(intent('a'), 'a', TASK);
    expect(withTask(running, 'a', TASK)).to.deep.equal(running);
    const ended = withEnd(running, 'a', DONE, 50);
    expect(withEnd(ended, 'a', DONE, 50)).to.equal(ended);
    expect(withTask(ended, 'a', TASK)).to.equal(ended);
    const wiped = {};
    expect(withTask(wiped, 'a', TASK)).to.equal(wiped);
    expect(withEnd(wiped, 'a', DONE, 50)).to.equal(wiped);
  });

  it('keeps all other entries and fields unchanged when a migration ends', () => {
    const two = intent('b', intent('a', { observedGeneration: 3, totals: { succeeded: 7, failed: 2 } }));
    const ended = withEnd(two, 'a', { ...DONE, outcome: 'Failed' }, 50);
    expect(ended.migrations).to.deep.equal([two.migrations?.[1]]);
    expect(ended).to.include({ observedGeneration: 3 });
    expect(ended.totals).to.deep.equal({ succeeded: 7, failed: 3 });
  });

  it("keeps a migration's companions and total memory from the state Pending through to the history", () => {
    const pending = intent('a', {}, 'web', [companion(101, 'db'), companion(102, 'x'.repeat(30))]);
    const named = {
      memory: '4Gi',
      companions: [
        { vmid: 101, type: 'qemu', name: 'db' },
        { vmid: 102, type: 'qemu', name: `${'x'.repeat(19)}…` },
      ],
    };
    expect(pending.migrations?.[0]).to.deep.include(named);
    const ended = withEnd(withTask(pending, 'a', TASK), 'a', DONE, 50);
    expect(ended.history?.[0]).to.deep.include(named);
    expect(statusProblems('BalancePolicy', pending)).to.deep.equal([]);
    expect(statusProblems('BalancePolicy', ended)).to.deep.equal([]);
  });

  it('drops old history entries so that the companions stay within the status limit', () => {
    let status: BalancePolicyStatus = {};
    const companions = Array.from({ length: 16 }, (_, index) => companion(200 + index, 'db'));
    for (let index = 0; index < 6; index += 1) {
      const group = index % 2 === 0 ? [] : companions;
      status = withEnd(intent(`id-${index}`, status, 'web', group), `id-${index}`, DONE, 50);
    }
    status = withEnd(intent('last', status, 'web', companions), 'last', DONE, 50);
    status = withEnd(intent('more', status, 'web', companions), 'more', DONE, 50);
    expect(status.history?.map(({ id }) => id)).to.deep.equal(['more', 'last', 'id-5', 'id-4']);
    expect(status.totals?.succeeded).to.equal(8);
  });

  it('omits the companions of a newly discovered migration if there is no room for them', () => {
    const companions = Array.from({ length: 16 }, (_, index) => companion(200 + index, 'db'));
    let status: BalancePolicyStatus = {};
    for (let index = 0; index < 5; index += 1) {
      const entry = withTask(intent(`id-${index}`, {}, 'web', companions), `id-${index}`, {
        ...TASK,
        upid: `UPID:${index}`,
      }).migrations?.[0];
      if (entry) status = withAdopted(status, entry);
    }
    const counts = status.migrations?.map((entry) => entry.companions?.length ?? 0);
    expect(counts).to.deep.equal([16, 16, 16, 16, 0]);
  });

  it('lists a migration only once, even if its running task is discovered twice', () => {
    const entry = withTask(intent('a'), 'a', TASK).migrations?.[0];
    if (!entry) throw new Error('there is no entry');
    const adopted = withAdopted({}, entry);
    expect(adopted).to.deep.equal({ migrations: [entry] });
    expect(withAdopted(adopted, { ...entry, id: 'other' })).to.equal(adopted);
  });

  for (const [outcome, succeeded, failed] of [
    ['Succeeded', 1, 0],
    ['Failed', 0, 1],
    ['Refused', 0, 1],
    ['NotStarted', 0, 0],
    ['Superseded', 0, 0],
    ['Unknown', 0, 0],
  ] as const) {
    it(`adds ${succeeded} to totals.succeeded and ${failed} to totals.failed for the outcome ${outcome}`, () => {
      expect(withEnd(intent('a'), 'a', { ...DONE, outcome }, 0).totals).to.deep.equal({ succeeded, failed });
    });
  }

  it('keeps the newest history entries up to any limit, and counts all migrations in the totals', () => {
    fc.assert(
      fc.property(fc.integer({ min: 0, max: 5 }), fc.integer({ min: 0, max: 12 }), (limit, count) => {
        let status: BalancePolicyStatus = {};
        for (let index = 0; index < count; index += 1) {
          status = withEnd(intent(`id-${index}`, status), `id-${index}`, DONE, limit);
        }
        const newest = Array.from({ length: count }, (_, index) => `id-${index}`).toReversed();
        expect((status.history ?? []).map(({ id }) => id)).to.deep.equal(newest.slice(0, limit));
        expect(status.totals?.succeeded ?? 0).to.equal(count);
      }),
    );
  });

  it('stays within the bounds of the CRD, however long names and messages are', () => {
    const long = '🦑'.repeat(3_000);
    const ended = withEnd(withTask(intent('a', {}, long), 'a', TASK), 'a', { ...DONE, message: long }, 50);
    expect(statusProblems('BalancePolicy', ended)).to.deep.equal([]);
    expect(statusProblems('BalancePolicy', intent('a', {}, long))).to.deep.equal([]);
  });
});

describe("a migration's stored reason", () => {
  const [purpose, evidence, reason] = ['pve1 is full.', 'It uses 95%.', 'The long form.'];
  for (const [situation, parts, expected] of [
    ['is its purpose and its evidence', { purpose, evidence }, 'pve1 is full. It uses 95%.'],
    ['is its purpose alone if no figure supports that', { purpose, evidence: null }, purpose],
    ['stays as it is in a stored plan, which has no evidence', { purpose }, reason],
    ['is the long form without a purpose', { evidence }, reason],
  ] as const) {
    it(situation, () => expect(storedReason({ ...parts, reason } as PlannedMigration)).to.equal(expected));
  }
});
