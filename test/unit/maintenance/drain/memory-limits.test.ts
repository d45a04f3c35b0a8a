import { expect } from 'chai';
import { memoryLimits } from '../../../../src/maintenance/drain/memory-limits.ts';
import { cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';
import { decidedDrain } from '../../../support/maintenance/decided-drain.ts';

describe("the memory limits of a drain's migrations", () => {
  it('rise with each arrival on a target that is above the threshold', async () => {
    const size = { memoryBytes: gib(5), memoryMaxBytes: gib(5) };
    const { drain } = await decidedDrain(
      cluster({
        nodes: [node('pve1', { memoryUsedGib: 10 }), node('pve2', { memoryUsedGib: 70 })],
        guests: [guest(100, 'pve1', size), guest(101, 'pve1', size)],
      }),
    );
    const lowered = { ...drain.settings, relieveAbove: { cpu: 1, memory: 0.6 } };
    const limits = memoryLimits({ ...drain, settings: lowered });

    // Each limit is the target's use after that arrival, plus 2% of its 100 GiB.
    const gibibytes = drain.plan.migrations.map((each) =>
      Math.round((limits.get(each)?.bytes ?? 0) / gib(1)),
    );
    expect(gibibytes).to.deep.equal([77, 82]);
  });
});
