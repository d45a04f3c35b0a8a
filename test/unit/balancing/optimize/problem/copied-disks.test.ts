import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../../src/balancing/model/cluster.ts';
import { planOptimize } from '../../../../../src/balancing/optimize/optimize.ts';
import { examined, gib, volume } from '../../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../../support/balancing/placement-settings.ts';

const FOUR = ['pve1', 'pve2', 'pve3', 'pve4'];

function withDisk(storageGib: number, traits: Partial<Guest> = {}): Partial<Guest> {
  const disk = volume({ storage: 'local', local: true, bytes: gib(storageGib) });
  return { examination: examined({ volumes: [disk] }), ...traits };
}

/** pve1 is being drained, and each other node has `freeGib` free on its local storage of 1000 GiB. */
function drained(guests: readonly Guest[], freeGib: readonly number[]) {
  const fills = FOUR.slice(1).map((node, at) => ({
    node,
    totalBytes: gib(1_000),
    usedBytes: gib(1_000 - (freeGib[at] ?? 0)),
  }));
  const storages: Cluster['storages'] = [{ name: 'local', shared: false, nodes: FOUR, fills }];
  const placement = { drainNodes: ['pve1'] };
  return planOptimize(
    loaded(FOUR, guests, { storages }),
    optimize({ placement, localDisks: true, maxMigrations: 50 }),
  );
}

/** GiB copied to each node. */
function copiedTo(plan: ReturnType<typeof drained>, sizeGib: number): readonly number[] {
  return FOUR.slice(1).map(
    (node) => sizeGib * plan.migrations.filter(({ target }) => target === node).length,
  );
}

describe('disks that Optimize has copied', () => {
  for (const count of [4, 12]) {
    it(`fit on their targets all together, and leave a tenth free: ${count} guests @extended`, () => {
      const guests = Array.from({ length: count }, (_, at) => vm(101 + at, 'pve1', 1, 0, withDisk(100)));
      const plan = drained(guests, [310, 299, 0]);

      expect(copiedTo(plan, 100)).to.deep.equal([200, 100, 0]);
      expect(plan.unmet).to.deep.equal({ before: count, after: count - 3 });
      const reasons = plan.skipped.map(({ block }) => block);
      expect(reasons).to.deep.equal(Array(count - 3).fill('StorageFull'));
    });
  }

  it('need no room if the guest is replicated', () => {
    const guest = vm(101, 'pve1', 1, 0, withDisk(500, { replicationTargets: ['pve4'] }));
    expect(drained([guest], [900, 900, 0]).migrations).to.have.lengthOf(1);
  });
});
