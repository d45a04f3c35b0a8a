import { expect } from 'chai';
import type { PlannedMigration } from '../../../../src/balancing/model/plan.ts';
import {
  type MigrationRecord,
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
});
