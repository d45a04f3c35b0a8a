// @extended: It is slow.
import { expect } from 'chai';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { planOptimize } from '../../../../src/balancing/optimize/optimize.ts';
import { havingLeft } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';

const THREE = ['pve1', 'pve2', 'pve3'];

function movesOf({ migrations }: Plan): string[] {
  return migrations.map(({ vmid, source, target }) => `${vmid} ${source} ${target}`).sort();
}

describe('a preferred rule', () => {
  const pin = rule('Pin', [101, 102], { nodes: ['pve1'], enforcement: 'Preferred' });

  it('is not given up for the last points of evenness', () => {
    // 101 or 102 on pve2 would bring the spread from 18 to 2 points.
    const guests = [
      vm(101, 'pve1', 8),
      vm(102, 'pve1', 8),
      vm(103, 'pve1', 32),
      vm(104, 'pve2', 30),
      vm(105, 'pve3', 30),
    ];
    const settings = { tolerance: 0.2, targetSpread: 0.1, continues: true };
    const free = planOptimize(loaded(THREE, guests), optimize(settings));
    expect(free.migrations).to.have.length(1);
    const bound = planOptimize(loaded(THREE, guests), optimize({ ...settings, placement: { rules: [pin] } }));
    expect(bound.migrations).to.deep.equal([]);
  });

  it('is kept by moving others when the load is uneven', () => {
    const guests = [vm(101, 'pve1', 10), vm(102, 'pve1', 10), vm(103, 'pve1', 12), vm(104, 'pve1', 12)];
    const plan = planOptimize(
      loaded(THREE, guests),
      optimize({ tolerance: 0.2, placement: { rules: [pin] } }),
    );

    expect(movesOf(plan).map((move) => move.slice(0, 8))).to.deep.equal(['103 pve1', '104 pve1']);
  });

  it('is repaired as soon as the tolerance allows it', () => {
    const guests = [vm(101, 'pve1', 10), vm(102, 'pve2', 10), vm(103, 'pve2', 5), vm(104, 'pve3', 10)];
    const plan = planOptimize(
      loaded(THREE, guests),
      optimize({ tolerance: 0.2, placement: { rules: [pin] } }),
    );

    expect(movesOf(plan)).to.deep.equal(['102 pve2 pve1']);
    expect(plan.migrations[0]?.reason).to.match(/^rule 'pin' prefers it elsewhere: /);
  });

  it('brings a guest back that left its node recently', () => {
    const away = vm(102, 'pve2', 10, 0, havingLeft('pve1'));
    const guests = [vm(101, 'pve1', 10), away, vm(104, 'pve3', 10)];
    const plan = planOptimize(
      loaded(THREE, guests),
      optimize({ tolerance: 0.2, placement: { rules: [pin] } }),
    );

    expect(movesOf(plan)).to.deep.equal(['102 pve2 pve1']);
  });
});

describe('a container that would restart', () => {
  const container = { type: 'lxc' } as const;

  it('stays while a spread within the tolerance is all that it could lower', () => {
    const guests = [vm(101, 'pve1', 8, 0, container), vm(102, 'pve1', 8, 0, container), vm(103, 'pve2', 1)];
    const settings = { containers: 'Restart', targetSpread: 0.1, continues: true } as const;
    const names = ['pve1', 'pve2'];

    expect(
      planOptimize(loaded(names, guests), optimize({ ...settings, tolerance: 0.2 })).migrations,
    ).to.deep.equal([]);
    expect(
      planOptimize(loaded(names, guests), optimize({ ...settings, tolerance: 0.1 })).migrations,
    ).to.have.length(1);
  });

  it('stays if a larger VM can migrate', () => {
    const guests = [vm(101, 'pve1', 20, 0, container), vm(102, 'pve1', 22)];
    const plan = planOptimize(loaded(['pve1', 'pve2'], guests), optimize({ containers: 'Restart' }));

    expect(movesOf(plan)).to.deep.equal(['102 pve1 pve2']);
  });
});

describe('relief that cannot reach its threshold', () => {
  const marks = { tolerance: 0.2, relieveAbove: { memory: 0.9, cpu: 1 } };
  const small = Array.from({ length: 18 }, (_, index) => vm(200 + index, 'pve1', 0.5));

  it('is left to the guests that matter', () => {
    const guests = [
      vm(101, 'pve1', 4),
      vm(102, 'pve1', 85),
      ...small,
      vm(103, 'pve2', 85.5),
      vm(104, 'pve3', 89),
    ];
    expect(movesOf(planOptimize(loaded(THREE, guests), optimize(marks)))).to.deep.equal(['101 pve1 pve2']);
  });

  it('goes by many small steps if these reach it', () => {
    const guests = [vm(102, 'pve1', 85), ...small, vm(103, 'pve2', 80), vm(104, 'pve3', 80)];
    const plan = planOptimize(loaded(THREE, guests), optimize(marks));
    expect(plan.migrations).to.have.length(8);
  });
});

describe('relief of two nodes', () => {
  it('continues by small steps if it reaches its threshold, though another node stays full', () => {
    const small = Array.from({ length: 14 }, (_, index) => vm(200 + index, 'pve1', 0.5));
    const guests = [vm(101, 'pve1', 85), ...small, vm(102, 'pve2', 95), vm(103, 'pve3', 84)];
    const settings = optimize({ tolerance: 0.2, relieveAbove: { memory: 0.9, cpu: 1 } });
    const { migrations } = planOptimize(loaded(THREE, guests), settings);

    expect(migrations.map(({ source }) => source)).to.deep.equal(Array(4).fill('pve1'));
  });
});

describe('the reserve', () => {
  it('is named if it alone keeps a guest off a node', () => {
    const guests = [vm(101, 'pve1', 60), vm(102, 'pve2', 30)];
    const placement = { drainNodes: ['pve1'], memoryReserveFraction: 0.2 };
    const plan = planOptimize(loaded(['pve1', 'pve2'], guests), optimize({ placement }));

    expect(plan.result.kind).to.equal('Exhausted');
    expect(plan.skipped.map(({ reason }) => reason)).to.include(
      'pve2 would have less free memory than placement.reserve asks for',
    );
  });
});
