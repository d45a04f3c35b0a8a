import { expect } from 'chai';
import { withAverageLoads } from '../../../../src/balancing/load/average-load.ts';
import { onlineNodes, withStats } from '../../../../src/balancing/model/cluster.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { minutesOf, NOW } from '../../../support/balancing/load-samples.ts';
import { steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

/** Returns nodes that each use 20 GiB for a guest, 2 for the host, and so many for a ZFS cache that they report. */
const withCache = (cacheGib: number) =>
  withStats(steadyNodes([vm(100, 20, 1), vm(200, 20, 1), vm(300, 20, 1)]), () => ({
    memoryUsedBytes: gib(22 + cacheGib),
    zfsCacheBytes: gib(cacheGib),
  }));

describe("a node's memory averages after its reported ZFS cache has grown from 4 to 16 GiB", () => {
  function averagedNode() {
    const samples = minutesOf(...Array.from({ length: 30 }, () => withCache(4)));
    return onlineNodes(withAverageLoads(withCache(16), samples, { now: NOW, milliseconds: 900_000 }))[0];
  }

  it('include the present size of the cache once, and no past size', () =>
    expect(averagedNode()?.average?.memoryBytes).to.equal(gib(38)));

  it('include that size in the earlier average too, because it is subtracted from both', () =>
    expect(averagedNode()?.earlier?.memoryBytes).to.equal(gib(38)));
});
