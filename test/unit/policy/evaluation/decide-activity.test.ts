import { expect } from 'chai';
import { decideActivity } from '../../../../src/policy/evaluation/decide-activity.ts';
import { ballast, steadyNodes } from '../../../support/balancing/steady-nodes.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import { livePlan, vmsOn } from '../../../support/policies/waiting-plans.ts';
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
      const assessment = { inventory: inventoryAt(60, {}), untrackedMigrations: [], livePlan: {} };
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
    const assessment = { inventory: inventoryAt(60, {}), untrackedMigrations: [], livePlan: live };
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

describe('decideActivity after three guests of one full node have failed to migrate', () => {
  const history = ['pve3', 'pve4', 'pve3'].map((target, at) => ({
    vmid: 100 + at,
    source: 'pve1',
    target,
    outcome: 'Failed',
    endTime: timeAt(0),
  }));
  const status = { history, cooldowns: history.map(({ vmid }) => ({ vmid, failures: 1 })) };

  for (const [plan, source, guestGib, expected] of [
    ['the relief of another full node', 'pve2', 9.7, 'Acting'],
    ['a further relief of that node', 'pve1', 9.7, 'MigrationsFailing'],
    ['a migration from a node that needs no relief', 'pve2', 5, 'MigrationsFailing'],
  ] as const)
    it(`is ${expected} for ${plan}`, () => {
      const context = {
        record: { policy: { spec: policySpec({ mode: 'Automatic', windows: [] }), status, requests: {} } },
        clock: { now: () => msAt(60) },
        guestWatch: { lists: () => ({}) },
        runner: { acquireCluster: () => undefined },
        nodeInMaintenance: () => undefined,
      };
      const guests = [...vmsOn(1, 10, 9.7), ...vmsOn(2, 10, guestGib), ballast(300, 1), ballast(400, 1)];
      const live = livePlan(steadyNodes(guests));
      const assessment = { inventory: inventoryAt(60, {}), untrackedMigrations: [], livePlan: live };
      const migrations = [{ source, target: 'pve3' }];
      const proposal = { migrations, statusFields: {}, basis: { isUrgent: true, relieves: [] } };
      const inputs = [context, assessment, proposal, 0] as unknown as Parameters<typeof decideActivity>;
      expect(decideActivity(...inputs).kind).to.equal(expected);
    });
});
