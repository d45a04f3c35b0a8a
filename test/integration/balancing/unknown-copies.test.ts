// @extended: It runs the whole operator on the simulator.

import { expect } from 'chai';
import { sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const local = (size: string, more: object = {}) => ({ storage: 'zfs', size, ...more });
const container = (vmid: number, node: string, memory: string, more: object = {}) =>
  vm(vmid, `pve${node}`, 8, { type: 'lxc', demand: { cpu: 0.1, memory }, disks: [local('32Gi')], ...more });

/** The traits of container 100, and those of its cluster. */
const CASES: Readonly<Record<string, readonly [object, object?]>> = {
  'an unused disk': [{ disks: [{ storage: 'ceph', size: '200Gi' }, local('200Gi', { kind: 'unused' })] }],
  'a mount point without a limit': [
    { disks: [local('8Gi'), local('300Gi')], config: { mp0: 'zfs:subvol-100-disk-1,mp=/data,size=0T' } },
  ],
  'a failing replication': [
    {},
    { replication: [{ guest: 100, target: 'pve3', error: 'No common base snapshot' }] },
  ],
};

describe('the operator, among containers with local disks of 32 GiB,', function () {
  this.timeout(120_000);
  const openSite = sitesWithPast();

  for (const strategy of ['Cslb', 'Optimize']) {
    for (const [title, [own, cluster]] of Object.entries(CASES)) {
      it(`spares the container with ${title} under ${strategy}${searchUnless((strategy === 'Cslb') !== (title === 'an unused disk'))}`, async () => {
        const others = [...'111112222333'].map((node, at) => container(101 + at, node, '7900Mi'));
        const site = await openSite(
          ordinaryCluster([container(100, '1', '7800Mi', own), ...others], cluster),
        );
        site.operate({ strategy, migration: { containers: 'Restart', localDisks: true } });
        await site.pass(30);
        const moved = site.migrations.map(({ vmid }) => vmid);
        expect(moved).to.have.length(1);
        expect(moved).not.to.include(100);
      });
    }
  }
});
