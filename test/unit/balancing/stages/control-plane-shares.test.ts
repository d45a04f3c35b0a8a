import { expect } from 'chai';
import { whyNoLongerPossible } from '../../../../src/balancing/constraints/recheck.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import { preflightSettings } from '../../../../src/balancing/review/preflight-settings.ts';
import { sum } from '../../../../src/lib/collections.ts';
import { createRandom } from '../../../../src/lib/random.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

/** Returns so many control-plane VMs for each host, beside fixed guests of the given GiB. */
function hostsWith(
  counts: readonly number[],
  fixedGib: readonly number[] = [],
  sizeOf = () => 8,
): readonly Guest[] {
  return counts.flatMap((count, host) => [
    ballast(100 * (host + 1), fixedGib[host] ?? 1),
    ...Array.from({ length: count }, (_, position) => {
      const vmid = 100 * (host + 1) + position + 1;
      const kubernetesNode = { name: `cp-${vmid}`, cluster: '', isControlPlane: true, groups: [] };
      return vm(vmid, sizeOf(), 0.4 * sizeOf(), { kubernetesNode });
    }),
  ]);
}

/** Runs plans until one is empty, and checks each step. Returns the members on each host, and the most that a target got. */
function balance(
  initial: readonly Guest[],
  spec: object,
  clusterOf: (guests: readonly Guest[]) => Cluster = steadyNodes,
) {
  let guests = initial;
  let mostOnTarget = 0;
  const countOn = (name: string) => guests.filter((each) => each.kubernetesNode && each.node === name).length;
  for (let round = 0; round < 10; round += 1) {
    const planned = planWith(clusterOf(guests), spec);
    if (planned.moves.length === 0) break;
    for (const migration of planned.plan.migrations) {
      const { vmid, source, target, purpose } = migration;
      expect(purpose).not.to.include('control-plane');
      expect(whyNoLongerPossible(migration, clusterOf(guests), preflightSettings(planned))).to.equal(
        undefined,
      );
      expect(countOn(target), `the members on ${target}`).to.be.below(countOn(source));
      guests = guests.map((each) => (each.vmid === vmid ? { ...each, node: target } : each));
      mostOnTarget = Math.max(mostOnTarget, countOn(target));
    }
  }
  return { counts: clusterOf(guests).nodes.map(({ name }) => countOn(name)), mostOnTarget };
}

function withThirdOffline(guests: readonly Guest[]): Cluster {
  const cluster = steadyNodes(guests);
  return {
    ...cluster,
    nodes: [...cluster.nodes, { name: 'pve3', availability: 'Offline', detail: 'offline', uptimeSeconds: 0 }],
  };
}

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`more control-plane VMs than hosts under ${strategy}`, () => {
    const spec = { strategy, tolerance: '10%' };

    it('spread from 5/1/1 to 3/2/2', () => {
      expect(balance(hostsWith([5, 1, 1]), spec).counts).to.deep.equal([3, 2, 2]);
    });

    it('give no host three of five, even if only that host has room', () => {
      expect(balance(hostsWith([4, 1, 0], [50, 1, 88]), spec).counts).to.deep.equal([3, 2, 0]);
    });

    it('do not go from 1/1/2 to 0/2/2, although two are an even share', () => {
      expect(balance(hostsWith([1, 1, 2], [70, 1, 1]), spec).counts[0]).to.equal(1);
    });

    it('leave no share to an offline, excluded or drained host', () => {
      const guests = hostsWith([5, 1, 0]);
      expect(balance(hostsWith([5, 1]), spec, withThirdOffline).counts).to.deep.equal([3, 3, 0]);
      for (const exclusion of [
        { exclusions: { nodes: ['pve3'] } },
        { placement: { drainNodes: ['pve3'] } },
      ]) {
        if (strategy === 'Cslb' && 'placement' in exclusion) continue;
        expect(balance(guests, { ...spec, ...exclusion }).counts).to.deep.equal([3, 3, 0]);
      }
    });

    it('keep the even share at every step on random clusters @extended', () => {
      let sharingCount = 0;
      for (let seed = 1; seed <= 20; seed += 1) {
        const random = createRandom(seed);
        const counts = [6, 4, 2, 2].slice(0, 2 + (seed % 3)).map((limit) => Math.floor(limit * random()));
        const guests = hostsWith(
          counts,
          counts.map(() => 30 * random()),
          () => 2 + 10 * random(),
        );
        const { mostOnTarget } = balance(guests, spec);
        expect(mostOnTarget, `seed ${seed}`).to.be.at.most(Math.ceil(sum(counts) / counts.length));
        if (mostOnTarget > 1) sharingCount += 1;
      }
      expect(sharingCount).to.be.above(2);
    });
  });
}
