import { expect } from 'chai';
import {
  liveCounts,
  nextDailyMigration,
  remainingDailyMigrations,
  withDailyMigration,
} from '../../../../src/migrations/record/daily-migrations.ts';
import { msAt, timeAt } from '../../../support/policies/watch-entries.ts';

const DAY = 86_400;
/** Second 0 is the start of an hour. */
const counted = (count: number, seconds: number) => ({ time: timeAt(seconds), count });

describe('liveCounts', () => {
  for (const [title, seconds, expected] of [
    ['keeps an entry for less than a day', DAY - 1, [counted(2, 0)]],
    ['drops an entry after a day', DAY, []],
    ['dates an entry from the future to now', -60, [counted(2, -60)]],
  ] as const)
    it(title, () => expect(liveCounts([counted(2, 0)], msAt(seconds))).to.deep.equal(expected));
});

describe('withDailyMigration', () => {
  for (const [title, before, seconds, after] of [
    ['counts the first migration', [], 0, [counted(1, 0)]],
    ['adds to the entry of the same hour', [counted(5, 0)], 3_599, [counted(6, 3_599)]],
    ['begins an entry in the next hour', [counted(5, 3_599)], 3_600, [counted(1, 3_600), counted(5, 3_599)]],
    ['drops expired entries', [counted(5, 0)], DAY, [counted(1, DAY)]],
  ] as const)
    it(title, () =>
      expect(withDailyMigration({ dailyMigrations: [...before] }, true, msAt(seconds))).to.deep.equal({
        dailyMigrations: after,
      }),
    );

  it('counts an exempt migration only in exemptMigrations', () =>
    expect(withDailyMigration({}, false, msAt(0))).to.deep.equal({ exemptMigrations: [counted(1, 0)] }));
});

describe('maxMigrationsPerDay after three migrations, and two more an hour later', () => {
  const status = { dailyMigrations: [counted(2, 3_600), counted(3, 0)], exemptMigrations: [counted(9, 0)] };
  for (const [limit, remaining, when, next] of [
    [6, 1, 'now', 4_000],
    [5, 0, 'a day after the first three', DAY],
    [3, 0, 'a day after the first three', DAY],
    [2, 0, 'a day after the last two', DAY + 3_600],
  ] as const)
    it(`leaves ${remaining} of ${limit}, and allows the next migration ${when}`, () => {
      expect(remainingDailyMigrations(status, limit, msAt(4_000))).to.equal(remaining);
      expect(nextDailyMigration(status, limit, msAt(4_000))).to.equal(msAt(next));
    });
});
