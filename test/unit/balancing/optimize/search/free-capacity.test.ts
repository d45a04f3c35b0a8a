// @extended: It is slow.
import { expect } from 'chai';
import type { Guest } from '../../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../../src/balancing/planner.ts';
import { noTimeout } from '../../../../support/balancing/counted-time.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../../../support/balancing/placement-settings.ts';
import { planRounds } from '../../../../support/balancing/planned-rounds.ts';
import { tightDrain } from '../../../../support/balancing/planner-cases.ts';

/** Equal small guests of one node. */
function small(on: string, first: number, count: number, memoryGib: number): readonly Guest[] {
  return Array.from({ length: count }, (_, at) => vm(first + at, on, memoryGib, 0.2));
}

interface Case {
  readonly what: string;
  readonly guests: readonly Guest[];
  readonly wanted: OptimizeTraits;
  /** An upper bound on the migrations needed. */
  readonly most: number;
}

/** The large guests 100 and 101 fit on no single node, although the total free memory would suffice. */
const CASES: readonly [Case, ...Case[]] = [
  {
    what: 'to drain a node, by three small migrations',
    guests: [
      vm(100, 'pve1', 50, 1),
      ...small('pve2', 200, 10, 6.5),
      ...small('pve3', 300, 10, 6.5),
      ...small('pve4', 400, 10, 6.5),
    ],
    wanted: { placement: { drainNodes: ['pve1'] } },
    most: 4,
  },
  {
    what: 'to drain a node, although other nodes then are above relieveAbove',
    guests: [
      vm(100, 'pve1', 40, 1),
      ...small('pve2', 200, 10, 7.5),
      ...small('pve3', 300, 10, 7.5),
      ...small('pve4', 400, 10, 7.5),
    ],
    wanted: { placement: { drainNodes: ['pve1'] }, relieveAbove: { memory: 0.8, cpu: 1 } },
    most: 4,
  },
  {
    what: 'for a Pin',
    guests: [vm(100, 'pve1', 40, 1), ...small('pve2', 200, 12, 6), ...small('pve3', 300, 12, 6)],
    wanted: { placement: { rules: [rule('Pin', [100], { nodes: ['pve2'] })] } },
    most: 3,
  },
  {
    what: 'for an AntiAffinity',
    guests: [
      ...[vm(100, 'pve1', 40, 1), vm(101, 'pve1', 40, 1)],
      ...[...small('pve2', 200, 11, 7), ...small('pve3', 300, 11, 7)],
    ],
    wanted: { placement: { rules: [rule('AntiAffinity', [100, 101])] } },
    most: 4,
  },
  {
    what: 'for an Affinity',
    guests: [
      ...[vm(100, 'pve1', 40, 1), ...small('pve1', 200, 6, 6)],
      ...[vm(101, 'pve2', 40, 1), ...small('pve2', 300, 6, 6)],
      ...small('pve3', 400, 10, 6),
    ],
    wanted: { placement: { rules: [rule('Affinity', [100, 101])] } },
    most: 5,
  },
];

/**
 * The guest sizes in GiB by node, with the first node being drained. `fewest` is the minimum number of
 * migrations, found by exhaustive search. Guests that swap places would deadlock.
 */
const NEARLY_FULL = [
  {
    fewest: 4,
    sizes: [
      [22, 35],
      [36, 19, 30],
      [10, 34, 40],
      [20, 16, 34],
    ],
  },
  {
    fewest: 5,
    sizes: [
      [44, 21],
      [40, 40],
      [14, 9, 40],
      [36, 13, 37],
    ],
  },
  {
    fewest: 6,
    sizes: [
      [37, 30],
      [22, 11, 40],
      [32, 19, 21],
      [34, 30, 22],
    ],
  },
];

describe('Optimize makes room for a large guest', () => {
  for (const { fewest, sizes } of NEARLY_FULL) {
    it(`to drain a node by ${fewest} migrations, if the other nodes are nearly full`, () => {
      const guests = sizes.flatMap((own, node) =>
        own.map((size, position) => vm(100 * (node + 1) + position, `pve${node + 1}`, size, 0.2)),
      );
      const names = sizes.map((_, node) => `pve${node + 1}`);
      const wanted = optimize({ tolerance: 1, placement: { drainNodes: ['pve1'] } });
      const plan = makePlan(loaded(names, guests), wanted);
      expect(plan.unmet).to.deep.equal({ before: 2, after: 0 });
      expect(plan.migrations).to.have.length(fewest);
    });
  }

  for (const { what, guests, wanted, most } of CASES) {
    it(what, () => {
      const names = [...new Set(guests.map(({ node }) => node))];
      // With this tolerance, balancing alone causes no migration.
      const plan = makePlan(loaded(names, guests), optimize({ tolerance: 1, ...wanted }));
      expect(plan.unmet).to.deep.equal({ before: 1, after: 0 });
      expect(plan.migrations).to.have.length.within(2, most);
    });
  }

  it('or gives up without a timeout and moves the others, if guests free less memory than they take', () => {
    const { cluster, settings } = tightDrain(4);
    expect(makePlan(cluster, settings, noTimeout()).unmet).to.deep.equal({ before: 4, after: 1 });
  });

  it('by runs that have one migration each', () => {
    const [{ guests, wanted }] = CASES;
    const cluster = loaded(['pve1', 'pve2', 'pve3', 'pve4'], guests);
    const settings = optimize({ tolerance: 1, ...wanted, maxMigrations: 1 });
    const done = planRounds(cluster, settings, { rounds: 5, noise: 0, seed: 1 });
    expect(done.map(({ vmid }) => vmid).at(-1)).to.equal(100);
    expect(done).to.have.length(4);
  });
});
