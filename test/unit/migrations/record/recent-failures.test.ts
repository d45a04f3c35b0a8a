import { expect } from 'chai';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import { failuresAgainst } from '../../../../src/balancing/model/recent-failures.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { recentFailures } from '../../../../src/migrations/record/recent-failures.ts';

const NOW = Date.UTC(2026, 6, 1);
const HOUR_MS = 3_600_000;
const NONE = { cooldowns: [], failingTargets: [], ended: [] };

/** Parses entries such as `100 pve1 pve2 Failed`, which are newest first and an hour apart. */
function ended(entries: readonly string[], firstHoursAgo = 1): readonly HistoryEntry[] {
  return entries.map((entry, at) => {
    const [vmid, source, target, outcome] = entry.split(' ');
    const endTime = formatTime(NOW - (firstHoursAgo + at) * HOUR_MS);
    return { vmid: Number(vmid), source, target, outcome, endTime } as HistoryEntry;
  });
}

describe('the number of guests that have recently failed to reach pve2', () => {
  const FAILED = '100 pve1 pve2 Failed';
  for (const [situation, entries, count] of [
    ['every migration has succeeded', ['100 pve1 pve2 Succeeded'], undefined],
    ['one guest has failed twice', [FAILED, FAILED], 1],
    ['two guests have failed', [FAILED, '101 pve1 pve2 Refused'], 2],
    ['a request of another guest never started', [FAILED, '101 pve1 pve2 NotStarted'], 1],
    ['a guest has arrived since', ['101 pve1 pve2 Succeeded', FAILED], undefined],
    [
      'a guest has arrived between two failures',
      [FAILED, '102 pve1 pve2 Succeeded', '101 pve1 pve2 Failed'],
      1,
    ],
    ['a guest has only returned since', ['101 pve1 pve2 Succeeded', FAILED, '101 pve2 pve1 Succeeded'], 1],
    [
      'a guest has arrived since, after another one had left',
      ['101 pve1 pve2 Succeeded', FAILED, '102 pve2 pve1 Succeeded'],
      undefined,
    ],
  ] as const) {
    it(`is ${count ?? 'not listed'} if ${situation}`, () => {
      const found = recentFailures({ ...NONE, ended: ended(entries) }, NOW, NOW);
      expect(found?.targets.get('pve2')?.count).to.equal(count);
    });
  }

  it('is forgotten after a day, and nothing is then left to plan around', () => {
    expect(recentFailures({ ...NONE, ended: ended([FAILED], 25) }, NOW, NOW)).to.equal(undefined);
  });
});

describe('the failures that speak against a migration', () => {
  const until = formatTime(NOW);
  const cooldowns = [
    { vmid: 100, until, failures: 3 },
    { vmid: 101, until: formatTime(NOW + HOUR_MS), failures: 0 },
  ];
  const failures = () =>
    recentFailures({ ...NONE, cooldowns, ended: ended(['102 pve1 pve2 Failed']) }, NOW, NOW);
  const countsAgainst = (vmid: number, target: string) =>
    failuresAgainst(failures(), [vmid], target).map(({ count }) => count);

  it('are those of its guest and of its target', () => {
    expect(countsAgainst(100, 'pve2')).to.deep.equal([3, 1]);
  });

  it('are none for a guest that only cools down, or without any failure', () => {
    expect(countsAgainst(101, 'pve3')).to.deep.equal([]);
    expect(failuresAgainst(undefined, [100], 'pve2')).to.deep.equal([]);
  });
});
