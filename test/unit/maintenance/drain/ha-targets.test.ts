import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { targetsOf } from '../../../../src/balancing/model/plan.ts';
import { gib, type NodeTraits, node } from '../../../support/balancing/cluster-model.ts';
import { decide, haVm, home, type Lab, MIGRATE } from '../../../support/maintenance/home-decisions.ts';
import { container, liveVm, MOVES } from '../../../support/maintenance/tight-cluster.ts';

describe('planGuests if HA chooses other targets for its two guests after each plan', () => {
  it('finds room with the third forecast', async () => {
    const guests = [
      ...[haVm(100, 10), haVm(101, 4)],
      ...[liveVm(110, 2), liveVm(111, 3), liveVm(112, 10)],
      ...[liveVm(200, 7, { node: 'pve3' }), liveVm(201, 2, { node: 'pve2' })],
    ];
    const lab = { room: [21, 16], guests, rules: [home([100, 101], ['pve1'])], spec: MOVES };
    const decision = await decide({ ...lab, ...MIGRATE });
    expect(decision.guests.filter(({ why }) => why)).to.deep.equal([]);
  });
});

describe("planGuests if HA's busy guest would use all CPUs of pve2 together with that node's guest", () => {
  const BUSY = { cpuCount: 16, cpuUsedShare: 1 };
  const ON_PVE2 = { ...BUSY, node: 'pve2' };

  /** VM 101 would take the memory that HA's guest needs on pve2. */
  async function targetsBeside(resident: Guest, lab: Lab = {}) {
    const guests = [haVm(100, 10, BUSY), liveVm(101, 4), resident];
    const decision = await decide({ ...MIGRATE, room: [12, 10], guests, spec: MOVES, ...lab });
    expect(decision.guests.filter(({ why }) => why)).to.deep.equal([]);
    return Object.fromEntries(targetsOf(decision.drain.plan.migrations));
  }

  it('restarts no container of pve2', async () =>
    expect(await targetsBeside(container(201, 2, ON_PVE2))).to.deep.equal({ 101: 'pve3' }));

  it('restarts no container of pve2 without the default limit on configured memory either', async () => {
    const placement = { overcommit: { memory: '300%' } };
    expect(await targetsBeside(container(201, 2, ON_PVE2), { placement })).to.deep.equal({ 101: 'pve3' });
  });

  it('moves a VM of pve2 that needs no copy', async () =>
    expect(await targetsBeside(liveVm(201, 2, ON_PVE2))).to.deep.equal({ 101: 'pve3', 201: 'pve3' }));
});

describe("planGuests in a begun turn, if the host of HA's target has grown by 5 GiB and taken the room", () => {
  async function stuckWith(stats: NodeTraits) {
    const pve2 = node('pve2', { memoryUsedBytes: gib(85), ...stats });
    const average = { busyCpus: 0, memoryBytes: gib(80) };
    const { guests } = await decide({
      ...MIGRATE,
      hasTurnBegun: true,
      room: [10, 30],
      nodes: { pve2: { ...pve2, average } },
    });
    return guests.flatMap(({ vmid, why }) => (why ? vmid : []));
  }

  it('goes on if that growth may be a ZFS cache that the node does not report', async () =>
    expect(await stuckWith({})).to.deep.equal([]));

  it('waits for room if the node reports its cache', async () =>
    expect(await stuckWith({ zfsCacheBytes: 0 })).to.deep.equal([100]));
});
