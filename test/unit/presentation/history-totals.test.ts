import { expect } from 'chai';
import type { HistoryEntry } from '../../../src/api/generated/balance-policy.ts';
import { describeEffect, describeTotals, totalHistory } from '../../../src/presentation/history-totals.ts';
import { endedEntry } from '../../support/policies/demo-policy.ts';

const NOW = Date.UTC(2030, 0, 1);
const CONTAINER = { type: 'lxc', memory: '1Gi' } as const;

/** Returns a migration of a running VM that has a task, and no downtime. */
function migration(changes: Partial<HistoryEntry>): HistoryEntry {
  return { ...endedEntry(100), memory: '4Gi', upid: 'UPID:pve1', ...changes };
}

describe('the downtime in the totals of the history', () => {
  const { upid: _, ...withoutTask } = migration({ ...CONTAINER, outcome: 'NotStarted' });
  const companions = [{ vmid: 101, type: 'lxc', name: 'log' } as const];
  const cases: readonly (readonly [string, HistoryEntry, number])[] = [
    ['a migration whose log names it', migration({ downtime: '45ms' }), 0],
    ['a migration whose log does not name it', migration({}), 1],
    ['a container that HA moves along with a VM', migration({ downtime: '45ms', companions }), 1],
    ["a container's failed migration", migration({ ...CONTAINER, outcome: 'Failed' }), 1],
    ["a VM's failed migration", migration({ outcome: 'Failed' }), 1],
    ['an unknown outcome', migration({ outcome: 'Unknown' }), 1],
    ["a container's task that has met a lost quorum", migration({ ...CONTAINER, outcome: 'NotStarted' }), 1],
    ["a VM's task that has met a lost quorum", migration({ outcome: 'NotStarted' }), 0],
    ['a request that has started no task', withoutTask, 0],
    ['a refused request', migration({ ...CONTAINER, outcome: 'Refused' }), 0],
    ["another client's migration", migration({ ...CONTAINER, outcome: 'Superseded' }), 0],
    ['a stopped guest', migration({ memory: '0' }), 0],
  ];
  for (const [title, entry, count] of cases)
    it(`is ${count === 0 ? 'known' : 'unknown'} for ${title}`, () => {
      expect(totalHistory([entry], 0, [], 0, NOW).unknownDowntimes).to.equal(count);
    });

  const restart = migration({ ...CONTAINER, downtime: '72s' });
  const failure = migration({ ...CONTAINER, outcome: 'Failed' });
  const texts: readonly (readonly [readonly HistoryEntry[], number, string])[] = [
    [[restart], 0, '1 migration (0 failed), 1m12s of downtime.'],
    [
      [migration({ downtime: '45ms' })],
      0,
      '1 migration (0 failed), 45ms of downtime, 4Gi of memory copied (disks are not counted).',
    ],
    [[migration({ outcome: 'Refused' })], 0, '1 migration (1 failed), 0ms of downtime.'],
    [[failure], 0, '1 migration (1 failed). The downtime of 1 migration is unknown.'],
    [
      [restart],
      2,
      '1 migration (0 failed), at least 1m12s of downtime. The downtime of 2 reboots is unknown.',
    ],
    [
      [restart, failure],
      1,
      '2 migrations (1 failed), at least 1m12s of downtime. The downtime of 1 migration and 1 reboot is unknown.',
    ],
  ];
  for (const [entries, reboots, text] of texts)
    it(`reads: ${text}`, () => {
      expect(describeTotals(totalHistory(entries, reboots, [], 0, NOW), reboots)).to.deep.equal([
        `Total: ${text}`,
      ]);
    });

  it('has no text for an empty history', () =>
    expect(describeTotals(totalHistory([], 0, [], 0, NOW), 0)).to.deep.equal([]));

  it('is unknown for a reboot without migrations, whose text has no total of migrations', () => {
    const totals = totalHistory([], 1, [], NOW - 1_000, NOW);
    expect(totals.unknownDowntimes).to.equal(1);
    expect(describeTotals(totals, 1)).to.deep.equal([
      'The record is shorter than this period: it begins at 2030-01-01T00:00:00Z.',
      'The downtime of 1 reboot is unknown.',
    ]);
  });
});

describe('the sentence about the effect of a run', () => {
  it('follows the last successful migration of each run, even if two runs have the same figures', () => {
    const imbalance = { before: '59.7%', after: '8.4%' };
    const history = [
      migration({ id: '1-def-102-0a', outcome: 'Failed' }),
      migration({ id: '1-def-101-0b', imbalance }),
      migration({ id: '1-def-100-0c', imbalance }),
      migration({ id: '1-abc-100-0d', imbalance }),
      migration({ id: '1-123-100-0e' }),
    ];
    const sentence = 'The imbalance was 59.7% before this run, and 8.4% after it.';
    expect(history.map((entry) => describeEffect(entry, history))).to.deep.equal([
      undefined,
      sentence,
      undefined,
      sentence,
      undefined,
    ]);
  });
});
