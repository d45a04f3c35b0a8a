import { expect } from 'chai';
import type { Guest } from '../../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../../src/balancing/planner.ts';
import { loaded, vm } from '../../../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../../../support/balancing/placement-settings.ts';

/** Plans with the default tolerance. Nodes have 100 GiB and 32 CPUs, and the guests from 7 on cannot move. */
function plan(guests: readonly Guest[], traits: OptimizeTraits = {}) {
  const settings = optimize({
    tolerance: 0.2,
    targetSpread: 0.1,
    minimumGain: 0.01,
    exclusions: { vmids: [7, 8, 9] },
    ...traits,
  });
  return makePlan(loaded(['a', 'b', 'c'], guests), settings);
}

function moves(guests: readonly Guest[], traits: OptimizeTraits = {}): readonly string[] {
  return plan(guests, traits).migrations.map(({ vmid, target }) => `${vmid} ${target}`);
}

const fixed = (a: number, b: number, c: number) => [vm(7, 'a', a), vm(8, 'b', b), vm(9, 'c', c)];
/** These guests put the CPU of b 19 points above the other nodes. Moving either would lower that to 9. */
const BUSY = [vm(2, 'b', 1, 3), vm(3, 'b', 1, 3)];

describe('a resource whose spread is within the tolerance', () => {
  it('moves no guest while memory is evened out', () => {
    const made = plan([vm(1, 'a', 20), ...BUSY, ...fixed(40, 38, 20)]);

    expect(made.migrations.map(({ vmid }) => vmid)).to.deep.equal([1]);
    expect(made.evenedResources).to.deep.equal(['memory']);
  });

  it('moves no guest while CPU is evened out', () => {
    const guests = [
      vm(1, 'a', 1, 4),
      vm(4, 'a', 1, 4),
      vm(2, 'b', 9),
      vm(5, 'b', 1, 4),
      ...fixed(30, 39, 31),
    ];
    expect(moves(guests))
      .to.have.lengthOf(1)
      .and.to.match(/^[14] c$/);
  });

  it('does not hide the gain in the other resource from minimumGain', () => {
    const guests = [vm(1, 'a', 11), ...BUSY, ...fixed(40, 38, 29)];
    expect(moves(guests, { minimumGain: 0.05 })).to.deep.equal(['1 c']);
  });

  it('is not pushed above the tolerance for the sake of the other resource', () => {
    const guests = [vm(1, 'a', 20, 4), vm(2, 'a', 21), vm(3, 'c', 1, 4), ...fixed(19, 40, 19)];
    expect(moves(guests, { exclusions: { vmids: [3, 7, 8, 9] } })).to.deep.equal(['2 c']);
  });

  it('moves no guest to undo how a rule widens it', () => {
    const placement = { rules: [rule('Pin', [1], { nodes: ['b'] })] };
    expect(moves([vm(1, 'a', 8), vm(2, 'b', 8), ...fixed(32, 32, 40)], { placement })).to.deep.equal(['1 b']);
  });

  it('still sends a guest that has to move to the emptiest node', () => {
    const placement = { rules: [rule('Pin', [1], { nodes: ['b', 'c'] })] };
    expect(moves([vm(1, 'a', 4), ...fixed(40, 44, 36)], { placement })).to.deep.equal(['1 c']);
  });
});

describe('a plan that continues to even out the load below the tolerance', () => {
  const guests = [vm(1, 'a', 8), ...BUSY, ...fixed(40, 38, 32)];
  const movedFor = (traits: OptimizeTraits) =>
    plan(guests, { continues: true, ...traits }).migrations.map(({ vmid }) =>
      vmid === 1 ? 'memory' : 'cpu',
    );

  for (const resource of ['memory', 'cpu'] as const) {
    it(`moves guests only for ${resource}, if only that had exceeded the tolerance`, () => {
      expect(movedFor({ continuedResources: [resource] })).to.deep.equal([resource]);
    });
  }

  it('moves guests for both resources if an earlier release has not recorded which', () => {
    expect(movedFor({})).to.have.members(['memory', 'cpu']);
  });
});
