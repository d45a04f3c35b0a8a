import { expect } from 'chai';
import { whyNoLongerPossible } from '../../../../src/balancing/constraints/recheck.ts';
import { type Cluster, withStats } from '../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { cluster, gib, node, settings } from '../../../support/balancing/cluster-model.ts';
import { vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';

/** pve1 has 80 GiB of guests. pve2 has none, but ZFS caches on it. */
function cachingCluster(usedGib: number, zfsCacheGib: number | undefined): Cluster {
  const zfsCacheBytes = zfsCacheGib === undefined ? {} : { zfsCacheBytes: gib(zfsCacheGib) };
  return cluster({
    nodes: [node('pve1', { memoryUsedGib: 82 }), node('pve2', { memoryUsedGib: usedGib, ...zfsCacheBytes })],
    guests: [101, 102, 103, 104].map((vmid) => vm(vmid, 'pve1', 20)),
  });
}

function migrationsTo(model: Cluster, more: Parameters<typeof optimize>[0] = {}): number {
  return makePlan(model, optimize(more)).migrations.length;
}

describe('the cache of ZFS', () => {
  it('is capacity for guests', () => {
    expect(migrationsTo(cachingCluster(96, 0))).to.equal(0);
    expect(migrationsTo(cachingCluster(96, 94))).to.equal(2);
  });

  it('is capacity in the preflight check before a migration, too', () => {
    const model = cachingCluster(96, 94);
    const [migration] = makePlan(model, optimize()).migrations;
    if (!migration) throw new Error('there is something to migrate');

    expect(whyNoLongerPossible(migration, model, optimize())).to.equal(undefined);
    expect(whyNoLongerPossible(migration, cachingCluster(96, 0), optimize())).to.equal(
      'pve2 has no room for its memory',
    );
  });

  it('does not count as load', () => {
    const shares = (model: Cluster) =>
      makePlan(model, settings()).nodes.map(({ memoryUsedShare = 0 }) => Math.round(memoryUsedShare * 100));

    // ZFS keeps 3 of 100 GiB.
    expect(shares(cachingCluster(50, 40))).to.deep.equal([82, 13]);
  });

  it('is as large as the policy says if the node does not report', () => {
    expect(migrationsTo(cachingCluster(96, undefined))).to.equal(0);
    expect(migrationsTo(cachingCluster(96, undefined), { zfsCacheBytes: gib(94) })).to.equal(2);
    expect(migrationsTo(cachingCluster(96, 0), { zfsCacheBytes: gib(94) })).to.equal(0);
  });

  it('is never what guests use: its size may be old, or stated too large', () => {
    const model = cachingCluster(85, 85);
    const grown = { ...model, guests: [...model.guests, vm(201, 'pve2', 85)] };

    expect(migrationsTo(grown)).to.equal(0);
  });

  it('is no capacity if its size is only stated and the VMs may hold that memory instead', () => {
    const model = cachingCluster(90, undefined);
    const stated = { zfsCacheBytes: gib(80) };
    const beside = (mostGib: number) => {
      const estimated = { memoryHostBytes: gib(mostGib), memoryRetainedBytes: gib(mostGib - 10) };
      return { ...model, guests: [...model.guests, { ...vm(201, 'pve2', 10), ...estimated }] };
    };

    expect(migrationsTo(beside(10), stated)).to.be.above(0);
    expect(migrationsTo(beside(85), stated)).to.equal(0);
  });
});

describe('the preflight check of a migration to a node that has begun to swap', () => {
  it('counts the swapped memory as used, except under the strategy Cslb', () => {
    const model = cachingCluster(50, 0);
    const [migration] = makePlan(model, optimize()).migrations;
    if (!migration) throw new Error('there is something to migrate');
    const swapping = withStats(model, ({ name }) => (name === 'pve2' ? { swappedBytes: gib(40) } : {}));

    expect(whyNoLongerPossible(migration, swapping, optimize())).to.equal('pve2 has no room for its memory');
    expect(whyNoLongerPossible(migration, swapping, settings())).to.equal(undefined);
  });
});
