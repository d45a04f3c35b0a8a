import { expect } from 'chai';
import type { BalanceSettings, Plan } from '../../../../src/balancing/model/plan.ts';
import {
  awaitsStatistics,
  canReplace,
  planAroundFailures,
  planFailedSourcesLast,
  planHalfwayRelief,
} from '../../../../src/balancing/stages/after-failures.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';

/** Returns a plan of moves such as `100 pve1 pve2`, with only the parts that these decisions read. */
function planOf(moves: readonly string[], parts: object = {}): Plan {
  const migrations = moves.map((move) => {
    const [vmid, source, target] = move.split(' ');
    return { vmid: Number(vmid), source, target, companions: [] };
  });
  return {
    migrations,
    fullNodes: [],
    skipped: [],
    unmet: { before: 0, after: 0 },
    ...parts,
  } as unknown as Plan;
}

const movesOf = (plan: Plan | undefined) =>
  plan?.migrations.map(({ vmid, source, target }) => `${vmid} ${source} ${target}`);
const unmet = (before: number, after: number) => ({ unmet: { before, after } });

/** Returns the settings after so many failures of each guest. */
function afterFailures(counts: Readonly<Record<number, number>>): BalanceSettings {
  const guests = Object.entries(counts).map(
    ([vmid, count]) => [Number(vmid), { count, untilMs: 7 }] as const,
  );
  return { ...optimize(), recentFailures: { guests: new Map(guests), targets: new Map() } };
}

describe('a plan that avoids a likely failure', () => {
  const FIRST = ['100 pve1 pve2'];
  for (const [situation, other, first, replaces] of [
    ['takes another guest off the same node', planOf(['101 pve1 pve2']), planOf(FIRST), true],
    ['is empty', planOf([]), planOf(FIRST), false],
    ['takes a guest off a further node', planOf(['101 pve1 pve2', '300 pve3 pve2']), planOf(FIRST), false],
    [
      'makes room on a further node for a drain',
      planOf(['300 pve3 pve2'], unmet(1, 0)),
      planOf(FIRST, unmet(1, 0)),
      true,
    ],
    [
      'leaves more of a drain undone',
      planOf(['101 pve1 pve2'], unmet(2, 1)),
      planOf(FIRST, unmet(2, 0)),
      false,
    ],
  ] as const) {
    it(`${replaces ? 'replaces' : 'does not replace'} the first plan if it ${situation}`, () => {
      expect(canReplace(other, first)).to.equal(replaces);
    });
  }
});

describe('the plan after failed migrations', () => {
  /** Returns a planner that takes the first of these plans whose guest is not spared. */
  const preferring =
    (...plans: readonly Plan[]) =>
    ({ sparedVmids = [] }: BalanceSettings) =>
      plans.find(({ migrations }) => !migrations.some(({ vmid }) => sparedVmids.includes(vmid))) ??
      planOf([]);
  const OFF_PVE1 = [100, 101, 102].map((vmid) => planOf([`${vmid} pve1 pve2`]));

  for (const [situation, counts, vmid] of [
    ['only another guest has failed', { 101: 1 }, 100],
    ['the best two have failed', { 100: 2, 101: 1 }, 102],
    ['all have failed, and the best most often', { 100: 2, 101: 1, 102: 1 }, 101],
    ['all have failed equally often', { 100: 1, 101: 1, 102: 1 }, 100],
  ] as const) {
    it(`moves guest ${vmid} if ${situation}`, () => {
      const plan = planAroundFailures(afterFailures(counts), preferring(...OFF_PVE1));
      expect(movesOf(plan)).to.deep.equal([`${vmid} pve1 pve2`]);
    });
  }

  describe('of Cslb', () => {
    const names = ['pve1', 'pve2', 'pve3', 'pve4'];
    const guests = names.flatMap((name, at) => [0, 1].map((each) => guest(100 * (at + 1) + each, name)));
    const CLUSTER = cluster({ nodes: names.map((name) => node(name)), guests });

    for (const [situation, counts, full, movable, vmid] of [
      ['the fullest node has a failure, and another full node none', { 101: 1 }, [1, 2], [100, 200], 200],
      ['the other node is not full', { 101: 1 }, [1], [100, 200], 100],
      ['no guest can leave the other full node', { 101: 1 }, [1, 2], [100, 300], 100],
      ['both full nodes have failed equally often', { 101: 1, 201: 1 }, [1, 2], [100, 200], 100],
      ['only the third full node has no failure', { 101: 2, 201: 1 }, [1, 2, 3], [100, 200, 300], 300],
      ['no guest can leave that third node', { 101: 2, 201: 1 }, [1, 2, 3], [100, 200], 200],
    ] as const) {
      it(`moves guest ${vmid} if ${situation}`, () => {
        const fullNodes = full.map((at) => ({ name: `pve${at}` }));
        const plans = movable.map((each) => planOf([`${each} pve${each / 100} pve4`], { fullNodes }));
        const plan = planFailedSourcesLast(CLUSTER, afterFailures(counts), preferring(...plans));
        expect(plan.migrations[0]?.vmid).to.equal(vmid);
      });
    }

    it('first relieves a node that is short of CPU and has no failure', () => {
      const nodes = names.map((name) => node(name, { load: name === 'pve2' ? 32 : 0 }));
      const planFor = preferring(planOf(['100 pve1 pve4']), planOf(['200 pve2 pve4']));
      const plan = planFailedSourcesLast({ ...CLUSTER, nodes }, afterFailures({ 101: 1 }), planFor);
      expect(movesOf(plan)).to.deep.equal(['200 pve2 pve4']);
    });

    it('is made once if no full node has fewer failures than its source', () => {
      let plans = 0;
      planFailedSourcesLast(CLUSTER, afterFailures({ 101: 1, 201: 1 }), () => {
        plans += 1;
        return planOf(['100 pve1 pve4'], { fullNodes: [{ name: 'pve1' }, { name: 'pve2' }] });
      });
      expect(plans).to.equal(1);
    });
  });

  it('is made once if none of its guests has failed', () => {
    let plans = 0;
    planAroundFailures(afterFailures({ 101: 1 }), () => {
      plans += 1;
      return planOf(['100 pve1 pve2']);
    });
    expect(plans).to.equal(1);
  });

  const EXCHANGE = ['300 pve3 pve2', '101 pve1 pve3'];
  for (const [situation, full, other, moves] of [
    ['relieves the full node', 'pve1', planOf(EXCHANGE), EXCHANGE],
    ['does not relieve the full node', 'pve4', planOf(EXCHANGE), ['100 pve1 pve2']],
    ['relieves the full node, but breaks a rule', 'pve1', planOf(EXCHANGE, unmet(0, 1)), ['100 pve1 pve2']],
  ] as const) {
    it(`moves ${moves.length} guests if the plan with a further source ${situation}`, () => {
      const first = planOf(['100 pve1 pve2'], { fullNodes: [{ name: full }] });
      const plan = planAroundFailures(afterFailures({ 100: 1 }), preferring(first, other));
      expect(movesOf(plan)).to.deep.equal(moves);
    });
  }

  for (const [situation, resource, count, avoided] of [
    ['has failed twice', 'cpu', 2, { avoidedMigration: { vmid: 100, target: 'pve2', untilMs: 7 } }],
    ['has failed once', 'cpu', 1, {}],
    ['has failed twice, but no CPU needs relief', 'memory', 2, {}],
  ] as const) {
    it(`names ${count === 2 && resource === 'cpu' ? 'the' : 'no'} avoided migration if it is empty, and a guest that would help ${situation}`, () => {
      const empty = planOf([], { unrelievedNodes: [{ name: 'pve1', resource }] });
      const plan = planAroundFailures(afterFailures({ 100: count }), ({ recentFailures }) =>
        recentFailures ? empty : planOf(['200 pve2 pve1', '100 pve1 pve2']),
      );
      expect(plan).to.deep.equal({ ...empty, ...avoided });
    });
  }
});

describe('the relief of pve2, which guests 100 and 101 have filled halfway through an exchange,', () => {
  const halfwayGuests = [100, 101].map((vmid) => ({ vmid, node: 'pve2' }));
  const model = cluster({
    nodes: [node('pve2')],
    guests: [100, 101, 200].map((vmid) => guest(vmid, 'pve2')),
  });
  const RELIEF = planOf(['200 pve2 pve3']);
  const FULL = { fullNodes: [{ name: 'pve2' }, { name: 'pve3', isContended: true }] };
  const SETTLING = { ...FULL, skipped: [{ vmid: 100, block: 'Settling' }] };

  /** Answers the steps with these plans in turn, and with empty ones after them. */
  function relieve(plans: readonly Plan[], traits: object = afterFailures({ 101: 1 })) {
    const settings = { ...optimize(), halfwayGuests, ...traits } as BalanceSettings;
    const asked: BalanceSettings[] = [];
    const planFor = (each: BalanceSettings) => plans[asked.push(each) - 1] ?? planOf([]);
    return {
      plan: planHalfwayRelief({ cluster: model, settings, urgentSettings: settings, planFor }),
      asked,
    };
  }

  it('is not planned without such guests', () => {
    expect(relieve([RELIEF], { halfwayGuests: [] })).to.deep.equal({ plan: undefined, asked: [] });
  });

  it('is the first plan that takes a guest off that node, with the full nodes of an ordinary plan', () => {
    const { plan } = relieve([planOf(['300 pve3 pve1'], FULL), RELIEF]);
    expect(movesOf(plan)).to.deep.equal(['200 pve2 pve3']);
    expect(plan?.fullNodes).to.deep.equal([{ name: 'pve2' }]);
  });

  it('keeps all full nodes if an ordinary plan is enough', () => {
    const ordinary = planOf(['200 pve2 pve3'], FULL);
    expect(relieve([ordinary]).plan).to.deep.equal(ordinary);
  });

  it('risks a failed target next, with only those of these guests that have not failed', () => {
    const { plan, asked } = relieve([planOf([]), planOf([]), planOf(['100 pve2 pve1'])]);
    expect(movesOf(plan)).to.deep.equal(['100 pve2 pve1']);
    expect(asked.map(({ sparedVmids }) => sparedVmids)).to.deep.equal([undefined, undefined, [101, 200]]);
  });

  it('ends after two plans if no migration has failed', () => {
    const { plan, asked } = relieve([], {});
    expect([plan, asked.length]).to.deep.equal([undefined, 2]);
  });

  it('risks no failed target, and begins no other work, while the statistics lag', () => {
    const { plan, asked } = relieve([planOf([], SETTLING), planOf([]), RELIEF]);
    expect([movesOf(plan), asked.length]).to.deep.equal([[], 2]);
  });

  for (const [situation, parts] of [
    ['only another node is full', { ...SETTLING, fullNodes: [{ name: 'pve3' }] }],
    ['only another guest is settling', { ...FULL, skipped: [{ vmid: 200, block: 'Settling' }] }],
  ] as const) {
    it(`awaits no statistics if ${situation}`, () => {
      expect(
        awaitsStatistics(planOf([], parts), { ...optimize(), halfwayGuests } as BalanceSettings),
      ).to.equal(false);
    });
  }
});
