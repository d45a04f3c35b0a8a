import { expect } from 'chai';
import { makePlan } from '../../../../../src/balancing/planner.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../../support/balancing/placement-settings.ts';

const MARKS = { relieveAbove: { memory: 0.9, cpu: 0.95 }, tolerance: 1 };
const NODES = ['pve1', 'pve2'];

function drain(leaving: number, there: number, waitsForCapacity = false) {
  const guests = [vm(101, 'pve1', leaving), vm(102, 'pve2', there), vm(103, 'pve2', 5)];
  return makePlan(
    loaded(NODES, guests),
    optimize({ ...MARKS, placement: { drainNodes: ['pve1'], waitsForCapacity } }),
  );
}

describe('a drain that fills other nodes', () => {
  const reason =
    'asks for a drain that will fill pve2 to 93.0% of its memory, above the limit in spec.relieveAbove; to avoid that, shut down guest 103';

  it('continues, and names them with the guests whose shutdown would make room', () => {
    const plan = drain(30, 58);

    expect(plan.migrations.map(({ vmid }) => vmid)).to.deep.equal([101]);
    expect(plan.problems).to.deep.equal([{ subject: 'drainNodes', kind: 'Overfill', reason }]);
    expect(drain(20, 58).problems).to.deep.equal([]);
  });

  it('waits if the policy wants that, and starts once there is capacity', () => {
    const plan = drain(30, 58, true);

    expect(plan).to.deep.include({ migrations: [], unmet: { before: 1, after: 1 } });
    expect(plan.problems[0]?.reason).to.equal(`waits, because it ${reason}`);
    expect(plan.skipped.map(({ vmid, block, reason: why }) => [vmid, block, why])).to.deep.equal([
      [101, 'NoRoom', 'other nodes would be too full with its memory (see relieveAbove)'],
    ]);
    expect(drain(20, 58, true).migrations).to.have.length(1);
  });

  it('blames no single guest if it waits because several are too large together', () => {
    const guests = [vm(101, 'pve1', 30), vm(104, 'pve1', 0.2), vm(102, 'pve2', 63)];
    const placement = { drainNodes: ['pve1'], waitsForCapacity: true };
    const { skipped } = makePlan(loaded(NODES, guests), optimize({ ...MARKS, placement }));

    expect(skipped.find(({ vmid }) => vmid === 104)?.reason).to.equal(
      'other nodes would be too full with the memory of all guests that have to leave (see relieveAbove)',
    );
  });

  it('is not blocked by a CPU shortage, which slows guests but does not kill them', () => {
    const guests = [vm(101, 'pve1', 1, 10), vm(102, 'pve2', 1, 24)];
    const placement = { drainNodes: ['pve1'], waitsForCapacity: true };
    const plan = makePlan(loaded(NODES, guests), optimize({ ...MARKS, placement }));

    expect(plan.migrations.map(({ vmid }) => vmid)).to.deep.equal([101]);
    expect(plan.problems[0]?.reason).to.match(
      /^asks for a drain that will fill pve2 to 10\d\.\d% of its CPU, /,
    );
  });

  it('relieves no node that was too full before, if the policy only keeps rules', () => {
    const guests = [vm(101, 'pve1', 1), vm(102, 'pve2', 48), vm(103, 'pve2', 48), vm(104, 'pve3', 10)];
    const settings = optimize({
      ...MARKS,
      targetOnlyThresholds: ['memory'],
      placement: { drainNodes: ['pve1'] },
    });
    const plan = makePlan(loaded([...NODES, 'pve3'], guests), settings);

    expect(plan.migrations.map(({ vmid, target }) => [vmid, target])).to.deep.equal([[101, 'pve3']]);
    expect(plan).to.deep.include({ fullNodes: [], problems: [] });
  });
});

describe('the CPUs of a slow node', () => {
  it('count for less, so that it gets fewer busy guests', () => {
    const guests = [vm(101, 'tower', 1, 12), vm(102, 'tower', 1, 12), vm(103, 'laptop', 1, 2)];
    const cluster = loaded(['tower', 'laptop'], guests);
    const moved = (speed: number) =>
      makePlan(cluster, optimize({ tolerance: 0.3, cpuSpeeds: [{ nodes: ['lap*'], speed }] })).migrations.map(
        ({ vmid }) => vmid,
      );

    expect(moved(1)).to.have.length(1);
    expect(moved(0.3)).to.deep.equal([]);
  });
});
