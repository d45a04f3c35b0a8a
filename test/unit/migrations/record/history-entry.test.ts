import { expect } from 'chai';
import type { PlannedMigration } from '../../../../src/balancing/model/plan.ts';
import {
  latestPastTime,
  type MigrationRecord,
  restoreRemovedEntries,
  withEnd,
  withEntry,
  withIntent,
  withTask,
} from '../../../../src/migrations/record/migration-record.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { msAt, timeAt } from '../../../support/policies/watch-entries.ts';

const MOVE = {
  vmid: 101,
  type: 'qemu',
  name: 'web',
  source: 'pve1',
  target: 'pve2',
  reason: 'it is lighter',
} as const;
const TASK = { upid: 'the task', startTime: msAt(1) };
const END = { outcome: 'Succeeded', message: 'Migrated.', endTime: msAt(20) } as const;

function intended(traits: Partial<PlannedMigration> = {}): MigrationRecord {
  const migration = { ...MOVE, memoryBytes: gib(1), companions: [], ...traits };
  const cluster = { identity: 'lab', identityProven: true, proxmoxTime: msAt(0) };
  return withIntent({}, { id: 'one', migration, afterUpid: undefined, ...cluster });
}

describe('the entry of a migration', () => {
  const ended = { id: 'one', ...MOVE, memory: '1Gi', ...END, endTime: timeAt(20) };

  it('keeps its purpose, its task and its times in the history', () => {
    const status = withTask(intended({ purpose: 'pve1 is busy.' }), 'one', TASK);
    expect(withEnd(status, 'one', END, 1).history).to.deep.equal([
      { ...ended, purpose: 'pve1 is busy.', upid: TASK.upid, startTime: timeAt(1) },
    ]);
  });

  it('has no field in the history for a task that it never had', () => {
    expect(withEnd(intended(), 'one', END, 1).history).to.deep.equal([ended]);
  });

  it('is Running once it has a task, unless it is already Overdue', () => {
    const overdue = withEntry(intended(), 'one', (entry) => ({ ...entry, state: 'Overdue' }));
    const states = [intended(), overdue].map(
      (status) => withTask(status, 'one', TASK).migrations?.[0]?.state,
    );
    expect(states).to.deep.equal(['Running', 'Overdue']);
  });

  it('has no field for an earlier task if the guest had none', () => {
    expect(intended().migrations?.[0]).to.not.have.property('afterUpid');
  });

  it('has no reason and no memory in the history if it was adopted without them', () => {
    const migrations = (intended().migrations ?? []).map(({ reason: _, memory: __, ...entry }) => entry);
    const status: MigrationRecord = { migrations };
    expect(withEnd(status, 'one', END, 1).history?.[0]).to.not.have.any.keys('reason', 'memory');
  });

  it('gets its task without a change to the other entries', () => {
    const migrations = (intended().migrations ?? []).flatMap((entry) => [entry, { ...entry, id: 'two' }]);
    expect(withTask({ migrations }, 'two', TASK).migrations.map(({ upid }) => upid)).to.deep.equal([
      undefined,
      TASK.upid,
    ]);
  });
});

describe('a record without migrations', () => {
  it('gets no empty list if there is nothing to restore', () => {
    expect(restoreRemovedEntries({}, [])).to.deep.equal({});
  });

  it('has no latest time', () => {
    expect(latestPastTime([], msAt(0))).to.equal(undefined);
  });
});
