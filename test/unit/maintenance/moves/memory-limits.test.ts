import { expect } from 'chai';
import { memoryLimits, presentExcess } from '../../../../src/maintenance/moves/memory-limits.ts';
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

describe('the excess of a drain that fills its target to 75%, with a threshold of 60%,', () => {
  for (const [situation, averageGib, stats, points] of [
    ["the host's own use is steady", 70, {}, 15],
    ["the host's own use has grown by 4 points, which may be a ZFS cache", 66, {}, 11],
    [
      "the host's own use has grown by 4 points, and it reports an empty ZFS cache",
      66,
      { zfsCacheBytes: 0 },
      15,
    ],
  ] as const) {
    it(`is ${points} points if ${situation}`, async () => {
      const average = { busyCpus: 0, memoryBytes: gib(averageGib) };
      const target = { ...node('pve2', { memoryUsedGib: 70, ...stats }), average };
      const { drain } = await decidedDrain(
        cluster({
          nodes: [node('pve1', { memoryUsedGib: 5 }), target],
          guests: [guest(100, 'pve1', { memoryBytes: gib(5), memoryMaxBytes: gib(5) })],
        }),
      );
      const lowered = { ...drain.settings, relieveAbove: { cpu: 1, memory: 0.6 } };

      expect(100 * presentExcess({ ...drain, settings: lowered })).to.be.closeTo(points, 0.5);
    });
  }
});
