import { expect } from 'chai';
import { whyNoLongerPossible } from '../../../../src/balancing/constraints/recheck.ts';
import {
  fitsAfterFreeing,
  measureRoom,
  pack,
  shortfallsOf,
} from '../../../../src/balancing/drain/drain-room.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { predictHaEvacuation } from '../../../../src/maintenance/drain/ha-evacuation.ts';
import { inflatedBalloon } from '../../../../src/proxmox/guests/balloon.ts';
import { cluster, examined, gib, node } from '../../../support/balancing/cluster-model.ts';
import { vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';

const drain = (memoryReserveFraction = 0) =>
  optimize({ containers: 'Restart', placement: { drainNodes: ['pve1'], memoryReserveFraction } });

/** Returns VMs of 16 GiB on pve1 that hold 4 GiB each. */
function vms(count: number, traits: Partial<Guest> = {}): readonly Guest[] {
  return Array.from({ length: count }, (_, position) =>
    vm(101 + position, 'pve1', 4, 0, { memoryMaxBytes: gib(16), ...traits }),
  );
}

const ballooned = (count: number, balloonGib: number) =>
  vms(count, { examination: examined({ balloonedBytes: gib(balloonGib) }) });

function twoNodes(guests: readonly Guest[], swapGib: number, freeGib: number): Cluster {
  const nodes = [
    node('pve1', { memoryUsedGib: 90, swapUsedBytes: gib(swapGib) }),
    node('pve2', { memoryUsedGib: 100 - freeGib }),
  ];
  return cluster({ nodes, guests });
}

describe('the room that a drain needs on its target', () => {
  const cases: readonly (readonly [string, readonly Guest[], swapGib: number, neededGib: number])[] = [
    ['a VM on a node with little swap', vms(1), 1, 4],
    ["a VM and its node's swap", vms(1), 6, 10],
    ['a VM that is smaller than the swap', vms(1), 30, 16],
    ['three VMs that share the swap', vms(3), 6, 18],
    ['a VM and its balloon', ballooned(1, 5), 0, 9],
    ['three VMs and their balloons', ballooned(3, 5), 0, 27],
    ['a VM with both swap and a balloon', ballooned(1, 5), 3, 12],
    ['a VM whose swap and balloon exceed its size', ballooned(1, 10), 6, 16],
    ['a container, which restarts', vms(1, { type: 'lxc' }), 6, 4],
    ['a VM that restarts after a failure', vms(1, { isRecovered: true }), 6, 4],
  ];
  for (const [subject, guests, swapGib, neededGib] of cases) {
    it(`is ${neededGib} GiB for ${subject}, in the plan, the packing and HA's evacuation`, () => {
      const verdicts = (freeGib: number) => {
        const model = twoNodes(guests, swapGib, freeGib);
        const room = measureRoom(model, drain(), guests);
        const index = indexCluster(model, drain());
        const { refusals } = predictHaEvacuation({ node: 'pve1', guests, index, memoryLimit: undefined });
        return [
          makePlan(model, drain()).migrations.length === guests.length,
          pack(room, room.units, { checks: 0 }) !== undefined,
          refusals.size === 0,
        ];
      };

      expect(verdicts(neededGib)).to.deep.equal([true, true, true]);
      expect(verdicts(neededGib - 0.5)).to.deep.equal([false, false, false]);
    });
  }
});

describe('the pages in swap and balloons', () => {
  it('may use the reserve, and are no part of the predicted load', () => {
    const [swapped, plain] = [6, 0].map((swapGib) => makePlan(twoNodes(vms(1), swapGib, 10), drain(0.05)));

    expect(swapped?.migrations).to.have.length(1);
    expect(swapped?.nodes).to.deep.equal(plain?.nodes);
  });

  it("are named as the reason why a VM does not fit beside the plan's other VMs", () => {
    const { migrations, skipped } = makePlan(twoNodes(ballooned(2, 5), 0, 17), drain());

    expect(migrations).to.have.length(1);
    expect(skipped[0]?.reason).to.include('pve2 has no room for the pages in the balloons of VMs');
  });

  it('keep only their own VM on a drained node if they fit nowhere', () => {
    const others = Array.from({ length: 12 }, (_, position) => vm(200 + position, 'pve1', 1));

    const { migrations } = makePlan(twoNodes([...ballooned(1, 12), ...others], 0, 13), drain());

    expect(migrations.map(({ vmid }) => vmid)).to.have.members(others.map(({ vmid }) => vmid));
  });

  it("get room in a drain from a target's own guests @extended", () => {
    const names = ['pve2', 'pve3', 'pve4'];
    const residents = names.flatMap((name, row) =>
      Array.from({ length: 15 }, (_, column) => vm(200 + 20 * row + column, name, 1)),
    );
    const nodes = ['pve1', ...names].map((name) => node(name, { memoryUsedGib: 91 }));

    const { unmet } = makePlan(cluster({ nodes, guests: [...ballooned(1, 12), ...residents] }), drain());

    expect(unmet).to.include({ before: 1, after: 0 });
  });

  it('are part of the amount that a drain asks to free', () => {
    const model = twoNodes(vms(3), 6, 15);

    const shortfalls = shortfallsOf(measureRoom(model, drain(), model.guests), new Map());

    expect(shortfalls.map(({ amounts }) => [...amounts])).to.deep.equal([[['pve2', gib(3)]]]);
    expect(fitsAfterFreeing(shortfalls, model, drain(), model.guests)).to.equal(true);
  });

  it('take room while their VM is under way', () => {
    const movedWith = (swapGib: number) => {
      const model = twoNodes([...vms(1, { lock: 'migrate' }), vm(200, 'pve1', 4)], swapGib, 10);
      return makePlan({ ...model, incoming: [{ node: 'pve2', vmid: 101, bytes: gib(4) }] }, drain())
        .migrations.length;
    };

    expect([2, 3].map(movedWith)).to.deep.equal([1, 0]);
  });

  it('prevent a planned migration if the swap has filled since the plan', () => {
    const { migrations } = makePlan(twoNodes(vms(1), 0, 8), drain());

    expect(
      migrations.map((each) => whyNoLongerPossible(each, twoNodes(vms(1), 6, 8), drain())),
    ).to.deep.equal(['pve2 has no room for the pages in the swap of pve1 on top of its memory']);
  });
});

describe('the balloon of a VM with 16 GiB and a minimum of 4', () => {
  for (const [situation, status, balloonGib] of [
    ['QEMU reports the full size', { balloon: gib(16) }, 0],
    ['QEMU reports 10 GiB', { balloon: gib(10) }, 6],
    ['QEMU does not respond', {}, 12],
    ['the VM is stopped', { status: 'stopped' }, 0],
  ] as const) {
    it(`counts with ${balloonGib} GiB if ${situation}`, () => {
      const { balloonedBytes = 0 } = inflatedBalloon({ maxmem: gib(16), balloon_min: gib(4), ...status });
      expect(balloonedBytes).to.equal(gib(balloonGib));
    });
  }
});
