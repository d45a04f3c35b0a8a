import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import { findCapacityForGuest } from '../../../../src/balancing/new-guest/capacity-for-guest.ts';
import { modelNewGuest } from '../../../../src/balancing/new-guest/new-guest.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { type OptimizeTraits, optimize, rule } from '../../../support/balancing/placement-settings.ts';

const THREE = ['pve1', 'pve2', 'pve3'];

/** Returns the node for a guest of this size, and the migrations that free capacity there. */
function roomFor(memoryGib: number, cluster: Cluster, traits: OptimizeTraits = {}) {
  const settings = optimize({ relieveAbove: { cpu: 1, memory: 0.92 }, ...traits });
  const request = {
    ...{ memoryBytes: gib(memoryGib), cpuCount: 4, tags: ['new'] },
    ...{ disk: undefined, pool: undefined, like: undefined },
  };
  const room = findCapacityForGuest(modelNewGuest(cluster, request, settings), settings);
  return room && [...room.migrations.map(({ guest, target }) => `${guest.vmid} to ${target}`), room.node];
}

describe('capacity for a new guest that fits nowhere', () => {
  // 60 GiB of each node are in use, in guests of 30.
  const full = loaded(
    THREE,
    THREE.flatMap((name, node) => [1, 2].map((guest) => vm(100 * (node + 1) + guest, name, 30))),
  );

  it('comes from the migrations that are necessary, and no others', () => {
    expect(roomFor(50, full)).to.deep.equal(['101 to pve2', 'pve1']);
    expect(roomFor(70, full)).to.deep.equal(['101 to pve2', '102 to pve3', 'pve1']);
    expect(roomFor(30, full)).to.deep.equal(['pve1']);
  });

  it('does not exist if other nodes would become too full', () => {
    expect(roomFor(95, full)).to.equal(undefined);
    expect(roomFor(101, full)).to.equal(undefined);
  });

  it('leaves rules alone that are broken, and drained nodes', () => {
    const rules = [rule('AntiAffinity', [301, 302]), rule('Affinity', [201, 302], { name: 'together' })];
    const placement = { rules, drainNodes: ['pve3'] };

    expect(roomFor(50, full, { placement })).to.deep.equal(['101 to pve2', 'pve1']);
  });

  it('is where the rules allow the guest', () => {
    const pin = rule('Pin', [], { tags: ['new'], nodes: ['pve3'] });

    expect(roomFor(50, full, { placement: { rules: [pin] } })?.at(-1)).to.equal('pve3');
    const apart = THREE.map((name, node) =>
      rule('AntiAffinity', [100 * (node + 1) + 1], { name, tags: ['new'] }),
    );
    expect(roomFor(50, full, { placement: { rules: apart } })).to.deep.equal(['101 to pve2', 'pve1']);
  });

  it('is beside the guests that it has to be with', () => {
    const together = rule('Affinity', [202], { tags: ['new'] });

    expect(roomFor(50, full, { placement: { rules: [together] } })).to.deep.equal(['201 to pve1', 'pve2']);
  });

  it('exceeds the limit for configured memory only if it must', () => {
    const guests = full.guests.map((guest) => ({ ...guest, memoryMaxBytes: gib(50), uptimeSeconds: 10 }));
    const placement = { memoryOvercommitRatio: 1 };

    expect(roomFor(50, { ...full, guests }, { placement })).to.deep.equal(['101 to pve2', 'pve1']);
  });
});
