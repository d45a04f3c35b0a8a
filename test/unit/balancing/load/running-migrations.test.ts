// @extended: It is slow.
import { expect } from 'chai';
import { type Cluster, withStats } from '../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { steadyCpuHistory } from '../../../support/balancing/cpu-histories.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../../support/balancing/placement-settings.ts';

const NODES = ['a', 'b', 'c'];
const MIGRATING = { activeTask: 'qmigrate' };

function movesIn(given: Cluster, traits: OptimizeTraits = {}): readonly string[] {
  const settings = optimize({ tolerance: 0.1, targetSpread: 0.05, ...traits });
  return makePlan(given, settings)
    .migrations.map(({ source, target }) => `${source} ${target}`)
    .sort();
}

describe("a plan of Optimize beside other users' running migrations", () => {
  /** Nodes with 14, 12 and 0 equal VMs, and the first four VMs on their way to one of `targets`. */
  function emptying(targets: readonly string[]): Cluster {
    const guests = Array.from({ length: 26 }, (_, vmid) =>
      vm(100 + vmid, vmid < 14 ? 'a' : 'b', 4, 1, vmid < 4 ? MIGRATING : {}),
    );
    const incoming = guests
      .slice(0, 4)
      .flatMap(({ vmid }) => targets.map((node) => ({ node, vmid, bytes: gib(4) })));
    return loaded(NODES, guests, { incoming });
  }
  const situations: Readonly<Record<string, Cluster>> = {
    'their target is known': emptying(['c']),
    'their target is unknown': emptying(['b', 'c']),
    'the CPU history is known': { ...emptying(['c']), cpuHistory: steadyCpuHistory(emptying(['c'])) },
  };
  for (const [title, given] of Object.entries(situations)) {
    it(`adds only the four migrations that are still needed if ${title}`, () => {
      expect(movesIn(given)).to.deep.equal(['a c', 'b c', 'b c', 'b c']);
    });
  }

  it('does not count the memory twice that has reached the target already', () => {
    const guests = [
      vm(1, 'a', 30, 0, MIGRATING),
      vm(2, 'a', 70),
      vm(3, 'b', 70),
      vm(4, 'c', 30),
      vm(5, 'c', 10),
    ];
    const given = loaded(NODES, guests, { incoming: [{ node: 'c', vmid: 1, bytes: gib(30) }] });
    const copied = withStats(given, ({ name }) => (name === 'c' ? { memoryUsedBytes: gib(68) } : {}));

    expect(movesIn(copied, { relieveAbove: { cpu: 1, memory: 0.92 } })).to.deep.equal([]);
  });

  it('sends no guest into memory that a migration has yet to free', () => {
    const guests = [vm(1, 'a', 60, 0, MIGRATING), vm(2, 'a', 30), vm(3, 'b', 45)];
    const given = loaded(NODES, guests, { incoming: [{ node: 'c', vmid: 1, bytes: gib(60) }] });

    expect(movesIn(given, { placement: { rules: [rule('Pin', [3], { nodes: ['a'] })] } })).to.not.include(
      'b a',
    );
  });
});
