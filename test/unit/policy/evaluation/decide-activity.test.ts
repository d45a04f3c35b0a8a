import { expect } from 'chai';
import { decideActivity } from '../../../../src/policy/evaluation/decide-activity.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import { inventoryAt, msAt, timeAt } from '../../../support/policies/watch-entries.ts';

describe('decideActivity for an empty plan after two migrations', () => {
  const ACTING = { kind: 'Acting' };
  for (const [title, maxMigrationsPerDay, countsTowardsDailyLimit, expected] of [
    [
      'if maxMigrationsPerDay has emptied the plan',
      2,
      true,
      { kind: 'DailyLimitReached', limit: 2, until: msAt(86_400) },
    ],
    ['below maxMigrationsPerDay', 3, true, ACTING],
    ['at maxMigrationsPerDay if nothing has to move', 2, undefined, ACTING],
    ['without maxMigrationsPerDay', undefined, true, ACTING],
  ] as const)
    it(`is ${expected.kind} ${title}`, () => {
      const policy = {
        spec: policySpec({ mode: 'Automatic', windows: [], maxMigrationsPerDay }),
        status: { dailyMigrations: [{ time: timeAt(0), count: 2 }] },
        requests: {},
      };
      const context = {
        record: { policy },
        clock: { now: () => msAt(60) },
        guestWatch: { lists: () => ({}) },
        runner: { acquireCluster: () => undefined },
        nodeInMaintenance: () => undefined,
      };
      const assessment = { inventory: inventoryAt(60, {}), untrackedMigrations: [], live: {} };
      const proposal = { migrations: [], latestPlan: { countsTowardsDailyLimit } };
      const inputs = [context, assessment, proposal, 0] as unknown as Parameters<typeof decideActivity>;
      expect(decideActivity(...inputs)).to.deep.equal(expected);
    });
});

describe('decideActivity for an approved plan', () => {
  it('is Acting although cooldowns keep the latest search from finding a migration', () => {
    const context = {
      record: { policy: { spec: policySpec({ mode: 'Approve', windows: [] }), status: {}, requests: {} } },
      clock: { now: () => msAt(60) },
      guestWatch: { lists: () => ({}) },
      runner: { acquireCluster: () => undefined },
      nodeInMaintenance: () => undefined,
    };
    const live = { coolingUntil: msAt(600), settings: {} };
    const assessment = { inventory: inventoryAt(60, {}), untrackedMigrations: [], live };
    const migrations = [{ source: 'pve1', target: 'pve2' }];
    const proposal = {
      migrations,
      approved: true,
      statusFields: {},
      basis: { isUrgent: true, relieves: [] },
    };
    const inputs = [context, assessment, proposal, 0] as unknown as Parameters<typeof decideActivity>;
    expect(decideActivity(...inputs)).to.deep.equal({ kind: 'Acting' });
  });
});
