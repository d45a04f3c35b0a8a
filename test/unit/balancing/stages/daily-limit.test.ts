import { expect } from 'chai';
import { explainGuests } from '../../../../src/balancing/diagnostics/explained-guests.ts';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { keepDailyLimit } from '../../../../src/balancing/stages/daily-limit.ts';
import { explainGuest } from '../../../../src/presentation/guest-reasons.ts';
import { steadyCpuHistory } from '../../../support/balancing/cpu-histories.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../../support/balancing/placement-settings.ts';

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

describe('the relief of a node under a daily limit', () => {
  function plan(guests: readonly Guest[], remainingDailyMigrations: number) {
    const given = loaded(['pve1', 'pve2', 'pve3'], guests);
    const settings = optimize({
      tolerance: 0.99,
      relieveAbove: { cpu: 0.95, memory: 0.92 },
      contentionThreshold: 0.85,
      relievesTightMemory: true,
      exclusions: { vmids: [108, 109] },
      remainingDailyMigrations,
    });
    const { migrations, countsTowardsDailyLimit, postponed } = makePlan(
      { ...given, cpuHistory: steadyCpuHistory(given) },
      settings,
    );
    return { moved: migrations.map(({ vmid }) => vmid), counts: countsTowardsDailyLimit, postponed };
  }
  const withCpu = (busyCpus: number) => [vm(101, 'pve1', 4, 4), vm(109, 'pve1', 4, busyCpus - 4)];
  const withMemory = (gib: number) => [vm(101, 'pve1', 5), vm(109, 'pve1', gib - 5), vm(108, 'pve2', 10)];

  for (const [title, guests] of [
    ['at 88 % CPU', withCpu(28.2)],
    ['at 91 % memory', withMemory(91)],
  ] as const) {
    it(`counts for a node ${title}, and waits once the limit is used up`, () => {
      expect(plan(guests, 1)).to.deep.equal({ moved: [101], counts: true, postponed: undefined });
      expect(plan(guests, 0)).to.deep.equal({ moved: [], counts: true, postponed: [101] });
    });
  }

  for (const [title, guests] of [
    ['at 98 % CPU', withCpu(31.4)],
    ['at 94 % memory', withMemory(94)],
  ] as const) {
    it(`is exempt for a node ${title}, which is above relieveAbove`, () => {
      expect(plan(guests, 0)).to.deep.equal({ moved: [101], counts: false, postponed: undefined });
    });
  }

  it('takes no optional relief along with the relief of a node above relieveAbove', () => {
    const contended = [vm(102, 'pve2', 4, 4), vm(108, 'pve2', 4, 25.5)];
    expect(plan([...withCpu(31.4), ...contended], 0)).to.deep.equal({
      moved: [101],
      counts: false,
      postponed: [102],
    });
  });
});

describe('keepDailyLimit', () => {
  /** Limits a planner that moves the `urgent` guests off the overloaded pve1, and then the others for balance. */
  function limited(
    traits: OptimizeTraits,
    urgent: readonly number[],
    forBalance: readonly number[],
    result = 'Planned',
  ) {
    let plans = 0;
    const input = { cluster: CLUSTER, settings: optimize(traits), shouldStop: () => false };
    const plan = keepDailyLimit(input, (changes) => {
      const { strategy, goals, maxMigrations } = changes?.settings ?? input.settings;
      plans += 1;
      const balances = strategy === 'Cslb' || goals.includes('Balance');
      const vmids = [...urgent, ...(balances ? forBalance : [])].slice(0, maxMigrations);
      return {
        migrations: vmids.map((vmid) => ({
          vmid,
          source: urgent.includes(vmid) ? 'pve1' : 'pve2',
          companions: [],
        })),
        nodes: [{ name: 'pve1', role: 'Overloaded' }, { name: 'pve2' }],
        fullNodes: [],
        result: { kind: balances ? result : 'OfUrgentPlan' },
        unmet: {},
      } as unknown as Plan;
    });
    const { migrations, countsTowardsDailyLimit: counts, postponed } = plan;
    return { moved: migrations.map(({ vmid }) => vmid), counts, postponed, plans, result: plan.result.kind };
  }

  for (const strategy of ['Cslb', 'Optimize'] as const)
    for (const [title, remaining, urgent, forBalance, moved, counts, postponed] of [
      ['changes nothing without a limit', undefined, [1], [2], [1, 2], undefined, undefined],
      ['does not count an empty plan', 0, [], [], [], undefined, undefined],
      ['counts a plan that just fits', 2, [], [1, 2], [1, 2], true, undefined],
      ['shortens a longer plan', 1, [], [1, 2], [1], true, [2]],
      ['empties the plan at the limit', 0, [], [1, 2], [], true, [1, 2]],
      ['keeps only the relief at the limit', 0, [1, 2], [3], [1, 2], false, [3]],
      ['plans the relief alone below the limit', 5, [1], [2], [1], false, undefined],
    ] as const)
      it(`${title} with ${strategy}`, () => {
        const traits = { strategy, ...(remaining !== undefined && { remainingDailyMigrations: remaining }) };
        expect(limited(traits, urgent, forBalance)).to.deep.include({ moved, counts, postponed });
      });

  for (const remainingDailyMigrations of [0, 2])
    it(`runs Cslb only once for two migrations if ${remainingDailyMigrations} remain`, () =>
      expect(limited({ strategy: 'Cslb', remainingDailyMigrations }, [], [1, 2]).plans).to.equal(1));

  it("gives an exempt plan the whole plan's result, unless that is Balanced", () => {
    const resultFor = (whole: string) => limited({ remainingDailyMigrations: 0 }, [1], [2], whole).result;
    expect(['Planned', 'Balanced'].map(resultFor)).to.deep.equal(['Planned', 'OfUrgentPlan']);
  });
});
