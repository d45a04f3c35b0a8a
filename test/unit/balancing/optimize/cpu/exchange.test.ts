import { expect } from 'chai';
import { DAY_INTERVALS } from '../../../../../src/balancing/model/cpu-history.ts';
import { makePlan } from '../../../../../src/balancing/planner.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../../support/balancing/placement-settings.ts';

/**
 * Plans for two nodes of 32 CPUs. Node a has had 31 busy CPUs all day, and only 100, with 4 of them, may move.
 * Node b was idle all day until the last five minutes, so the day's contention alone favours that move.
 */
function movesWith(busyCpusOnB: number): readonly string[] {
  const resting = { cooldownUntil: 'later' };
  const cluster = loaded(
    ['a', 'b'],
    [vm(100, 'a', 2, 4), vm(101, 'a', 20, 27, resting), vm(200, 'b', 20, busyCpusOnB, resting)],
  );
  const allDay = (busyCpus: number) => new Float32Array(DAY_INTERVALS).fill(busyCpus);
  const series = new Map<number | string, Float32Array>([
    ['a', allDay(0)],
    ['b', allDay(0)],
    [100, allDay(4)],
    [101, allDay(27)],
    [200, allDay(0).with(0, busyCpusOnB)],
  ]);
  const settings = optimize({ tolerance: 1, contentionThreshold: 0.9 });
  const { migrations } = makePlan({ ...cluster, cpuHistory: { series, unread: new Set() } }, settings);
  return migrations.map(({ vmid, target }) => `${vmid} to ${target}`);
}

describe('the relief of a node with CPU contention', () => {
  it('moves a guest to a node that then is busy, but less so than the contended node was', () => {
    expect(movesWith(26)).to.deep.equal(['100 to b']);
  });

  it('moves no guest to a node that would then be busier than the contended node is', () => {
    expect(movesWith(28)).to.deep.equal([]);
  });
});
