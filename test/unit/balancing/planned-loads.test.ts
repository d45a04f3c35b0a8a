import { expect } from 'chai';
import { imbalanceOf } from '../../../src/balancing/cslb/weight.ts';
import type { NodeAssessment, Plan } from '../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { cluster, guest, node, settings } from '../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../support/balancing/placement-settings.ts';

const changed = ({ nodes }: Plan) => nodes.flatMap(({ name, planned }) => (planned ? [name] : []));
const involved = ({ migrations }: Plan) =>
  [...new Set(migrations.flatMap(({ source, target }) => [source, target]))].toSorted();

function spread(nodes: readonly NodeAssessment[], resource: 'cpuUsedShare' | 'memoryUsedShare'): number {
  const shares = nodes.map((each) => (each.planned ?? each)[resource] ?? 0);
  return Math.max(...shares) - Math.min(...shares);
}

describe('the load that a plan leads to', () => {
  it('is as uneven as the plan predicts, with Optimize', () => {
    const guests = [1, 2, 3, 4, 5, 6].map((number) => vm(100 + number, 'pve1', 8, 1));
    const plan = makePlan(loaded(['pve1', 'pve2', 'pve3', 'pve4'], guests), optimize());

    expect(plan.migrations).not.to.have.length(0);
    expect(changed(plan)).to.deep.equal(involved(plan));
    expect(spread(plan.nodes, 'memoryUsedShare')).to.be.closeTo(
      plan.predicted.resources.find(({ name }) => name === 'memory')?.spread ?? 0,
      1e-9,
    );
    expect(spread(plan.nodes, 'cpuUsedShare')).to.be.closeTo(
      plan.predicted.resources.find(({ name }) => name === 'cpu')?.spread ?? 0,
      1e-9,
    );
  });

  it('is as uneven as the plan predicts, with Cslb', () => {
    const nodes = [node('pve1', { load: 13, memoryUsedGib: 50 }), node('pve2'), node('pve3')];
    const guests = [101, 102, 103].map((vmid) => guest(vmid, 'pve1', { memoryBytes: 10 * 2 ** 30 }));
    const plan = makePlan(cluster({ nodes, guests }), settings({ tolerance: 0.05 }));

    expect(plan.migrations).not.to.have.length(0);
    expect(changed(plan)).to.deep.equal(involved(plan));
    const after = plan.nodes.map(({ weight, planned }) => ({ weight: planned?.weight ?? weight ?? 0 }));
    expect(imbalanceOf(after, 0.05).value).to.equal(plan.predicted.value);
    const [first] = plan.nodes;
    expect(first?.planned?.memoryUsedShare).to.be.closeTo(0.5 - 0.1 * plan.migrations.length, 1e-9);
  });

  it('is reported only if the plan changes it', () => {
    const plan = makePlan(loaded(['pve1', 'pve2'], []), optimize());
    expect(changed(plan)).to.deep.equal([]);
  });
});
