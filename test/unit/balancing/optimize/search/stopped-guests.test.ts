import { expect } from 'chai';
import type { Guest } from '../../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../../src/balancing/planner.ts';
import { gib } from '../../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../../../support/balancing/placement-settings.ts';

const NODES = ['pve1', 'pve2', 'pve3', 'pve4'];

function stopped(vmid: number, on: string, memoryGib: number, traits: Partial<Guest> = {}): Guest {
  return vm(vmid, on, 0, 0, { status: 'stopped', memoryMaxBytes: gib(memoryGib), ...traits });
}

/** By VMID: where the guests of pve1 go. */
function targets(
  guests: readonly Guest[],
  placement: OptimizeTraits['placement'] = {},
): Record<number, string> {
  const settings = optimize({ tolerance: 1, placement: { drainNodes: ['pve1'], ...placement } });
  const { migrations } = makePlan(loaded(NODES, guests), settings);
  return Object.fromEntries(migrations.map(({ vmid, target }) => [vmid, target]));
}

describe('stopped guests of a drained node', () => {
  const busy = [vm(200, 'pve2', 80, 31), vm(300, 'pve3', 20, 3), vm(400, 'pve4', 40, 3)];

  it('go to where they will have capacity once they run', () => {
    expect(targets([stopped(101, 'pve1', 8), ...busy])).to.deep.equal({ 101: 'pve3' });
  });

  it('count for each other, and so do those that are elsewhere already', () => {
    const leaving = [stopped(101, 'pve1', 30), stopped(102, 'pve1', 30)];
    expect(targets([...leaving, ...busy])).to.deep.equal({ 101: 'pve3', 102: 'pve4' });
    expect(targets([stopped(101, 'pve1', 30), stopped(301, 'pve3', 60), ...busy])).to.deep.equal({
      101: 'pve4',
    });
  });

  it('still keep to rules, and leave even if no node has room for them', () => {
    const rules = [rule('AntiAffinity', [101, 300])];
    expect(targets([stopped(101, 'pve1', 8), ...busy], { rules })).to.deep.equal({ 101: 'pve4' });
    const full = NODES.slice(1).map((name, index) => vm(200 + index, name, 99));
    expect(Object.keys(targets([stopped(101, 'pve1', 90), ...full]))).to.deep.equal(['101']);
  });
});
