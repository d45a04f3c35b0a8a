import { expect } from 'chai';
import { explainGuests } from '../../../src/balancing/diagnostics/explained-guests.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { explainGuest } from '../../../src/presentation/guest-reasons.ts';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../support/balancing/placement-settings.ts';

const CLUSTER = loaded(
  ['pve1', 'pve2', 'pve3'],
  [101, 102, 103].map((vmid) => vm(vmid, 'pve1', 20)),
);

function explain(traits: OptimizeTraits) {
  const settings = optimize(traits);
  return explainGuests(CLUSTER, makePlan(CLUSTER, settings), settings);
}

describe('the explanation of guests under a daily limit', () => {
  const placement = { rules: [rule('Pin', [101], { nodes: ['pve2'] })] };
  const cases: readonly (readonly [string, OptimizeTraits, string])[] = [
    ['is used up', { remainingDailyMigrations: 0 }, 'DailyLimitReached DailyLimitReached NotNeeded'],
    ['shortens the plan', { remainingDailyMigrations: 1 }, 'DailyLimitReached NotNeeded Planned'],
    [
      'leaves only a repair',
      { remainingDailyMigrations: 0, placement },
      'DailyLimitReached NotNeeded Planned',
    ],
    ['allows the whole plan', { remainingDailyMigrations: 2 }, 'NotNeeded Planned Planned'],
  ];
  for (const [title, traits, reasons] of cases) {
    it(`names exactly the postponed guests if the limit ${title}`, () => {
      const { guests } = explain(traits);
      expect(guests.map(({ reason }) => reason)).to.have.members(reasons.split(' '));
    });
  }

  it('names the setting that holds a guest back', () => {
    const { guests, nodes } = explain({ remainingDailyMigrations: 0 });
    expect(guests.map((guest) => explainGuest(guest, nodes).why).join()).to.include(
      'stays on pve1: its migration has to wait for the daily limit (maxMigrationsPerDay).',
    );
  });
});
