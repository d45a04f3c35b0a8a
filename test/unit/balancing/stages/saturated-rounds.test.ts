import { expect } from 'chai';
import { type Cluster, type Guest, withStats } from '../../../../src/balancing/model/cluster.ts';
import { describeEstimate } from '../../../../src/balancing/model/forecast.ts';
import { COPIES, disks, STORAGES } from '../../../support/balancing/local-disks.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import { KEPT, shortFor, verdict } from '../../../support/policies/plan-verdicts.ts';

/** Returns guests of pve1 that get so many of their 12 vCPUs. */
const busy = (count: number, cpus: number, first = 100, traits: Partial<Guest> = {}) =>
  Array.from({ length: count }, (_, at) =>
    vm(first + at, 1, 0, { cpuCount: 12, cpuUsedShare: cpus / 12, ...traits }),
  );
const IDLE_NODES = [ballast(200, 8), ballast(300, 8)];

/** Returns nodes of 32 CPUs. pve1 has the given load averages. */
function withLoadAverage(one: number, guests = [...busy(8, 4), ...IDLE_NODES], five = one): Cluster {
  return withStats(steadyNodes(guests), ({ name }) =>
    name === 'pve1' ? { loadAverage: [one, five, five] } : {},
  );
}

const waiting = (cluster: Cluster, spec: object = {}) => planWith(cluster, spec, { repeatsRounds: true });
const plannedCpus = ({ plan }: ReturnType<typeof waiting>) =>
  plan.nodes.map(({ planned }) => planned && Math.round(32 * Number(planned.cpuUsedShare)));

describe('a waiting plan of Cslb for a saturated node', () => {
  it('grows with the load average, and predicts the estimated demand', () => {
    const [slight, heavy] = [waiting(withLoadAverage(32)), waiting(withLoadAverage(64))];
    expect([slight.moves.length, heavy.moves.length]).to.deep.equal([4, 5]);
    expect(plannedCpus(heavy)).to.deep.equal([24, 24, 16]);
    expect(heavy.moves[0]).to.equal(slight.moves[0]);
  });

  it('shows the measured loads, and calls only the predictions estimates', () => {
    const { plan } = waiting(withLoadAverage(64));
    expect(plan.nodes[0]?.cpuUsedShare).to.equal(1);
    expect(plan.migrations.slice(0, 2).map(({ purpose }) => purpose)).to.deep.equal([
      'pve1 is overloaded.',
      'At this step, it is likely that pve1 is overloaded.',
    ]);
    expect(describeEstimate(plan)).to.match(/are estimates.* pve1 .*Another plan may follow/);
    expect(describeEstimate(waiting(withLoadAverage(32)).plan)).to.equal(undefined);
  });

  it('says that it leaves work if maxMigrations ends it before the estimated demand fits', () => {
    expect(waiting(withLoadAverage(64), { maxMigrations: 4 }).plan.leavesWork).to.equal(true);
  });

  it('does not take a load average that is still rising for the whole demand', () => {
    expect(waiting(withLoadAverage(43, undefined, 20)).moves).to.have.length(5);
    expect(waiting(withLoadAverage(43)).moves).to.have.length(4);
  });

  it('estimates only a slight excess if a rising load average is barely above the CPUs', () => {
    const cpus = plannedCpus(waiting(withLoadAverage(33, undefined, 10)));
    expect(cpus.reduce((sum = 0, each = 0) => sum + each)).to.be.within(34, 36);
  });

  for (const [limit, guests, wantedCpus] of [
    ['twice the use of a guest with many vCPUs', busy(16, 2), 64],
    ['half of the idle vCPUs', busy(4, 8), 40],
    ['the busiest guests', [...busy(2, 8), ...busy(8, 2, 110)], 36],
    ['the busiest VMs and the busiest containers', [...busy(2, 8), ...busy(8, 2, 110, { type: 'lxc' })], 52],
  ] as const) {
    it(`limits an overstated load average to ${limit}`, () => {
      const cpus = plannedCpus(waiting(withLoadAverage(500, [...guests, ...IDLE_NODES])));
      expect(cpus.reduce((sum = 0, each = 0) => sum + each)).to.equal(wantedCpus);
    });
  }

  it('adds no migration that would saturate its target by the estimate', () => {
    const guests = [...busy(8, 4), ballast(200, 8, 14)];
    expect(plannedCpus(waiting(withLoadAverage(64, guests)))).to.deep.equal([48, 30]);
  });

  it('moves no fewer guests than the measured use asks for, because the estimate may be too high', () => {
    const guests = [...busy(8, 4), ballast(200, 8, 10)];
    const countAt = (load: number) =>
      waiting(withLoadAverage(load, guests), { tolerance: '5%' }).moves.length;
    expect([32, 64].map(countAt)).to.deep.equal([3, 3]);
  });

  it('adds no long disk copy for the estimate alone', () => {
    const countWith = (diskGib: number) => {
      const cluster = withLoadAverage(64, [...busy(8, 4, 100, disks(diskGib)), ...IDLE_NODES]);
      return waiting({ ...cluster, ...STORAGES }, COPIES).moves.length;
    };
    expect([100, 200].map(countWith)).to.deep.equal([5, 4]);
  });

  it('sends no guest to the relieved node, and takes none from its targets', () => {
    const small = [201, 202, 301, 302].map((vmid) => vm(vmid, 10, 1));
    const cluster = withLoadAverage(64, [
      ...busy(8, 4),
      ...IDLE_NODES,
      ...small,
      ballast(400, 60, 20),
      vm(401, 20),
    ]);
    const { migrations } = waiting(cluster, { maxMigrations: 10, tolerance: '5%' }).plan;
    expect(migrations.map(({ target }) => target)).not.to.include('pve1');
    expect([...new Set(migrations.map(({ source }) => source))]).to.have.members(['pve1', 'pve4']);
  });

  it('leaves a target that the first guest overloads to the next plan', () => {
    const wide = vm(100, 1, 0, { cpuCount: 32, cpuUsedShare: 0.5 });
    const others = [
      ballast(101, 1, 8),
      ballast(102, 1, 8),
      vm(200, 4, 6),
      ballast(201, 4, 4),
      ballast(300, 8, 12),
    ];
    const { moves } = waiting(withLoadAverage(64, [wide, ...others]), { tolerance: '5%' });
    expect(moves).to.deep.equal(['100 pve2']);
  });

  it('relieves a node that is out of memory before it follows the estimate', () => {
    const full = [ballast(200, 91), vm(201, 4), vm(202, 4)];
    const cluster = withLoadAverage(64, [...busy(8, 4), ballast(120, 20), ...full, ballast(300, 8)]);
    expect(waiting(cluster).moves.slice(0, 3)).to.deep.equal(['201 pve3', '202 pve3', '100 pve3']);
  });

  for (const [situation, plan] of [
    ['the plan starts at once', () => planWith(withLoadAverage(64))],
    ['minimumGain is 0%', () => waiting(withLoadAverage(64), { stabilization: { minimumGain: '0%' } })],
    [
      'the node uses only 97% of its CPUs',
      () => waiting(withLoadAverage(64, [...busy(8, 3.88), ...IDLE_NODES])),
    ],
    ['a rising load average has not reached the CPUs', () => waiting(withLoadAverage(31, undefined, 10))],
    ['the last minute does not confirm the saturation', () => waiting(withLoadAverage(27))],
  ] as const) {
    it(`uses no estimate if ${situation}`, () => {
      const { migrations, estimatedNodes } = plan().plan;
      expect([migrations.length > 0, estimatedNodes]).to.deep.equal([true, undefined]);
    });
  }
});

describe("the review of a waiting relief, if its node's load average rises", () => {
  const REPLACED = 'Change 0: pve1 is short of CPU, and another plan relieves it';
  const lasting = shortFor('pve1', 60);

  it('keeps the plan on offer if only the estimate has changed', () => {
    expect(verdict(withLoadAverage(33), withLoadAverage(64), lasting)).to.equal('waits on');
  });

  const fullNode = [ballast(400, 88), vm(401, 6)];
  for (const [situation, spec, others] of [
    ['replaces the plan on offer if the node has become full since', {}, []],
    ['replaces that plan also if it relieves another full node', { maxMigrations: 6 }, fullNode],
  ] as const) {
    it(situation, () => {
      const clusterAt = (load: number, cpus: number) =>
        withLoadAverage(load, [...busy(8, cpus), ...IDLE_NODES, ...others]);
      const circumstances = {
        ...lasting,
        spec: { ...spec, tolerance: '90%', weights: { cpu: 100, memory: 0 } },
      };
      expect(verdict(clusterAt(30, 3.78), clusterAt(64, 4), circumstances)).to.equal(REPLACED);
    });
  }

  it('keeps a plan for balance on offer if a relief would free only a little more of the same node', () => {
    const clusterAt = (cpus: number, busiest: number) =>
      withLoadAverage(64, [...busy(1, busiest), ...busy(1, 5, 101), ...busy(8, cpus, 110), ...IDLE_NODES]);
    const circumstances = { ...shortFor('pve1', 5), spec: { maxMigrations: 1 } };
    expect(verdict(clusterAt(2, 4), clusterAt(2.5, 6), circumstances)).to.equal('waits on');
    expect(verdict(clusterAt(2, 4), clusterAt(1.5, 14), circumstances)).to.equal(REPLACED);
  });

  it('replaces a relief that an automatic policy keeps, which costs no approval', () => {
    expect(verdict(withLoadAverage(33), withLoadAverage(64), { ...KEPT, ...lasting })).to.equal(REPLACED);
  });

  it('enlarges a relief by the estimate only after five saturated minutes', () => {
    const verdictAfter = (minutes: number) =>
      verdict(withLoadAverage(33), withLoadAverage(64), { ...KEPT, ...shortFor('pve1', 60, minutes) });
    expect([4, 5].map(verdictAfter)).to.deep.equal(['waits on', REPLACED]);
  });

  it('enlarges a relief by measured use without waiting for a saturation', () => {
    const clusterAt = (...cpus: readonly number[]) =>
      steadyNodes([...cpus.flatMap((each, at) => busy(4, each, 100 + 4 * at)), ...IDLE_NODES]);
    const circumstances = { ...KEPT, ...shortFor('pve1', 60, 0) };
    expect(verdict(clusterAt(7.5, 0.1), clusterAt(0.1, 7.5), circumstances)).to.equal(REPLACED);
  });

  it('replaces a plan for another node by a relief, however brief the saturation is', () => {
    const others = [...IDLE_NODES, ballast(400, 60), vm(401, 20)];
    const [quiet, saturated] = [
      steadyNodes([...busy(8, 0.5), ...others]),
      withLoadAverage(64, [...busy(8, 4), ...others]),
    ];
    expect(verdict(quiet, saturated, shortFor('pve1', 5, 0))).to.equal(REPLACED);
  });
});
