// @extended: It tests a tool, and not the product.
import { expect } from 'chai';
import type { TaskView } from '../../../simulator/cluster-view.ts';
import type { HistoryEntry } from '../../../src/api/generated/balance-policy.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { invariantViolations } from '../../support/soak/invariants.ts';

const MINUTE_MS = 60_000;
const COOLDOWN_MS = 60 * MINUTE_MS;

function task(vmid: number, startMinute: number, endMinute: number): TaskView {
  return {
    upid: `${vmid}-${startMinute}`,
    node: 'pve1',
    type: 'qmigrate',
    user: OPERATOR_TOKEN.id,
    vmid,
    source: 'pve1',
    target: 'pve2',
    startTime: startMinute * MINUTE_MS,
    endTime: endMinute * MINUTE_MS,
    exitStatus: 'OK',
    log: [],
  };
}

function historyOf(...upids: readonly string[]): ReadonlyMap<string, HistoryEntry> {
  return new Map(
    upids.map((upid, index) => [
      `id-${index}`,
      {
        id: `id-${index}`,
        vmid: 100,
        type: 'qemu',
        name: 'guest',
        source: 'pve1',
        target: 'pve2',
        outcome: 'Succeeded',
        message: 'Migrated.',
        endTime: '2026-01-01T00:00:00Z',
        upid,
      },
    ]),
  );
}

const ALONE = () => [];
const NONE: ReadonlySet<string> = new Set();

function judge(tasks: readonly TaskView[], upids: readonly string[], wipes: readonly number[] = []) {
  const history = historyOf(...upids);
  return invariantViolations({
    tasks,
    history,
    wipes,
    cooldownMs: COOLDOWN_MS,
    movedWith: ALONE,
    onward: NONE,
  });
}

describe('the invariants of the soak', () => {
  it('hold if each migration is recorded once, and a guest migrates again only after its cooldown', () => {
    expect(judge([task(100, 0, 5), task(100, 70, 75)], ['100-0', '100-70'])).to.deep.equal([]);
  });

  it("are broken by a guest's second migration within its cooldown", () => {
    expect(judge([task(100, 0, 5), task(100, 30, 35)], ['100-0', '100-30'])).to.have.length(1);
  });

  it('are broken by the migration of a guest that HA has just moved together with another guest', () => {
    const record = {
      tasks: [task(100, 0, 5), task(101, 30, 35)],
      history: historyOf('100-0', '101-30'),
      wipes: [],
      cooldownMs: COOLDOWN_MS,
      movedWith: ({ vmid }: TaskView) => (vmid === 100 ? [101] : []),
      onward: NONE,
    };
    const [broken] = invariantViolations(record);
    expect(broken).to.contain('guest 101 was moved again within its cooldown');
  });

  it('allow a second migration within the cooldown if the first only made room', () => {
    const [tasks, history] = [[task(100, 0, 5), task(100, 6, 9)], historyOf('100-0', '100-6')];
    const record = { tasks, history, wipes: [], cooldownMs: COOLDOWN_MS, movedWith: ALONE };
    expect(invariantViolations({ ...record, onward: NONE })).to.have.length(1);
    expect(invariantViolations({ ...record, onward: new Set(['100-6']) })).to.deep.equal([]);
  });

  it('are broken by two overlapping migrations of one guest', () => {
    expect(judge([task(100, 0, 5), task(100, 3, 8)], ['100-0', '100-3'])).to.have.length(1);
  });

  it('are broken by a migration that the history lacks, or lists twice', () => {
    expect(judge([task(100, 0, 5)], [])).to.have.length(1);
    expect(judge([task(100, 0, 5)], ['100-0', '100-0'])).to.have.length(1);
  });

  it('allow the history to lack a migration only if the status was wiped while it ran', () => {
    expect(judge([task(100, 0, 5)], [], [3 * MINUTE_MS])).to.deep.equal([]);
    expect(judge([task(100, 0, 5)], [], [300 * MINUTE_MS])).to.have.length(1);
  });

  it('are broken by a history entry without a UPID', () => {
    const history = new Map([...historyOf('100-0')].map(([id, { upid: _, ...entry }]) => [id, entry]));
    const record = {
      tasks: [task(100, 0, 5)],
      history,
      wipes: [],
      cooldownMs: COOLDOWN_MS,
      movedWith: ALONE,
      onward: NONE,
    };
    expect(invariantViolations(record)).to.have.length(1);
  });
});
