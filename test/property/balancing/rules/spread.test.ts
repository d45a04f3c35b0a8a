// @extended: It is slow.

import { expect } from 'chai';
import fc from 'fast-check';
import { createAdditiveCluster } from '../../../../bench/planner/oracle/additive-cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';
import { sampledRuns } from '../../../support/properties/searches.ts';

const anyCase = fc.record({
  /** Each node has a number of movable and of unmovable members of the rule. */
  nodes: fc.array(fc.tuple(fc.integer({ min: 0, max: 6 }), fc.integer({ min: 0, max: 1 })), {
    minLength: 2,
    maxLength: 6,
  }),
  maxSkew: fc.integer({ min: 1, max: 2 }),
  maxMigrations: fc.constantFrom(1, 2, 100),
});

describe('a Spread, wherever its guests are', () => {
  it('gets no less even by any migration, and even by the fewest @sampled', () => {
    fc.assert(
      fc.property(anyCase, ({ nodes, maxSkew, maxMigrations }) => {
        const names = nodes.map((_, at) => `pve${at + 1}`);
        const places = nodes.flatMap(([free, held], at) => [
          ...Array.from({ length: free }, () => ({ name: `pve${at + 1}`, traits: {} })),
          ...Array.from({ length: held }, () => ({ name: `pve${at + 1}`, traits: { lock: 'backup' } })),
        ]);
        const guests = places.map(({ name, traits }, at) => vm(101 + at, name, 0.1, 0, traits));
        const vmids = guests.map(({ vmid }) => vmid);
        const settings = optimize({
          tolerance: 1,
          maxMigrations,
          placement: { rules: [rule('Spread', vmids, { maxSkew })] },
        });
        const cluster = createAdditiveCluster(loaded(names, guests));
        const skew = () => {
          const counts = names.map((name) => vmids.filter((vmid) => cluster.nodeOf(vmid) === name).length);
          return Math.max(...counts) - Math.min(...counts);
        };
        let before = skew();
        while (before > maxSkew) {
          const { migrations, unmet } = makePlan(cluster.cluster(), settings);
          expect(migrations.length).to.equal(Math.min(unmet.before, maxMigrations));
          for (const { vmid, target } of migrations) {
            cluster.move(vmid, target);
            expect(skew()).to.be.at.most(before);
            before = skew();
          }
        }
        expect(makePlan(cluster.cluster(), settings).migrations).to.deep.equal([]);
      }),
      sampledRuns(10),
    );
  });
});
