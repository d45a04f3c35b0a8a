import { expect } from 'chai';
import { copiedBytes } from '../../../../src/balancing/constraints/volumes.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import {
  cluster,
  examined,
  gib,
  guest,
  node,
  settings,
  volume,
} from '../../../support/balancing/cluster-model.ts';

describe('the guess for an unused disk beside a sized disk on the same storage', () => {
  it("is all of the storage's usage that the sized disk does not explain", () => {
    const sized = volume({ storage: 'zfs', local: true, bytes: gib(100) });
    const volumes = [sized, { ...sized, key: 'unused0', bytes: 'Unknown' } as const];
    const vm = guest(100, 'pve1', { examination: examined({ volumes }) });
    const fills = [{ node: 'pve1', totalBytes: gib(1_000), usedBytes: gib(160) }];
    const storages = [{ name: 'zfs', shared: false, nodes: ['pve1'], fills }];
    const index = indexCluster(cluster({ nodes: [node('pve1')], guests: [vm], storages }), settings());

    expect(copiedBytes([vm], index).get('zfs')).to.equal(gib(160));
  });
});
