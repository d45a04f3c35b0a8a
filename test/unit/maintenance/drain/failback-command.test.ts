import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { adviseAgainstShutdown } from '../../../../src/maintenance/state/ha-advice.ts';
import { haService } from '../../../support/balancing/cluster-model.ts';
import {
  adviceFor,
  DRAIN,
  decide,
  haVm,
  home,
  type Lab,
  MIGRATE,
  STOPPED,
  withDevice,
} from '../../../support/maintenance/home-decisions.ts';
import { container, liveVm, MOVES, SHUTDOWN } from '../../../support/maintenance/tight-cluster.ts';

describe('the command that turns failback off', () => {
  async function commandFor(guests: readonly Guest[], lab: Lab = {}) {
    const rules = [home(guests.filter(({ node }) => node === 'pve1').map(({ vmid }) => vmid))];
    const advice = await adviceFor({ guests, rules, ...lab });
    return /targets: (.*?)(?: After the maintenance| Once you)/.exec(advice?.message ?? '')?.[1];
  }
  const SET_100 = '`ha-manager set vm:100 --failback 0`.';
  const many = (count: number) => Array.from({ length: count }, (_, at) => haVm(100 + at, 0.1));

  it('names one guest without a loop', async () =>
    expect(await commandFor([haVm(100, 1)])).to.equal(SET_100));

  it("changes a guest's group instead, if it has one", async () =>
    expect(await commandFor([haVm(100, 1), haVm(101, 1, { ha: haService({ group: 'home' }) })])).to.equal(
      '`ha-manager set vm:100 --failback 0; ha-manager groupset home --nofailback 1`.',
    ));

  it('leaves out a guest that has no failback', async () => {
    const guests = [haVm(100, 1), haVm(101, 1, { ha: haService({ failback: false }) })];
    expect(await commandFor(guests, { rules: [home([100, 101], ['pve1', 'pve2'], true)] })).to.equal(SET_100);
  });

  it('leaves out a guest that has no rule', async () =>
    expect(await commandFor([haVm(100, 1), haVm(101, 1)], { rules: [home([100])] })).to.equal(SET_100));

  it('leaves out a guest that a strict rule keeps on its node, whatever other rules it has', async () => {
    const apart = {
      kind: 'ResourceAffinity',
      name: 'apart',
      vmids: [101, 999],
      affinity: 'Negative',
    } as const;
    const rules = [apart, home([100]), home([101], ['pve1'], true)];
    expect(await commandFor([haVm(100, 1), haVm(101, 1)], { rules })).to.equal(SET_100);
  });

  it('leaves out a guest whose rule prefers all other nodes', async () => {
    const others = {
      ...home([101]),
      name: 'others',
      nodes: ['pve2', 'pve3'].map((name) => ({ name, priority: 0 })),
    };
    expect(await commandFor([haVm(100, 1), haVm(101, 1)], { rules: [home([100]), others] })).to.equal(
      SET_100,
    );
  });

  it('includes a stopped guest only for a drain', async () => {
    const guests = [haVm(100, 1), haVm(101, 1, STOPPED)];
    const rules = [home([100, 101], ['pve1', 'pve2', 'pve3'])];
    expect(await commandFor(guests, { rules })).to.equal(SET_100);
    expect(await commandFor(guests, { rules, ...DRAIN })).to.include('for id in vm:100 vm:101;');
  });

  it('includes a stopped guest that HA would not move back, only if Proxmox refuses it for HA', async () => {
    const commandWith = (refusal: object, failback = true) => {
      const refusals = [{ node: 'pve2', reasons: ['as refused'], ...refusal }];
      const ha = haService({ state: 'stopped', failback });
      const stopped = liveVm(101, 1, { ...STOPPED, ha }, { refusals });
      const rules = [home([100]), home([101], ['pve1', 'pve2'], true)];
      return commandFor([haVm(100, 1), stopped], { ...DRAIN, rules });
    };
    expect(await commandWith({ isOnlyByHa: true })).to.include('vm:101');
    expect(await commandWith({})).to.equal(SET_100);
    expect(await commandWith({ isOnlyByHa: true }, false)).to.equal(SET_100);
    expect(await commandWith({ isOnlyByHa: true, node: 'pve3' })).to.equal(SET_100);
  });

  it('says that more guests remain only if it has more than 40', async () => {
    expect(await commandFor(many(40)))
      .to.include('vm:139;')
      .and.not.include('remaining guests');
    expect(await commandFor(many(41)))
      .to.include('vm:139;')
      .and.include('remaining guests');
  });
});

describe('the note about guests that go down because of failback', () => {
  const HA_SHUTDOWN = { haGuestsThatCannotMove: 'Shutdown' } as const;
  async function noteFor(lab: Lab) {
    const { waysAroundShutdown, shutDown } = await decide(lab);
    expect(shutDown, 'the guests that go down').not.to.deep.equal([]);
    return waysAroundShutdown && adviseAgainstShutdown(waysAroundShutdown);
  }

  it('has the command and its undo if HA would take a guest back', async () =>
    expect(await noteFor({ spec: HA_SHUTDOWN })).to.match(
      /`ha-manager set vm:100 --failback 0`.*--failback 1/,
    ));

  it('points to the guide if the command does not fit', async () => {
    const guests = Array.from({ length: 30 }, (_, at) => haVm(100 + at, 0.1));
    const rules = [home(guests.map(({ vmid }) => vmid))];
    expect(await noteFor({ guests, rules, spec: HA_SHUTDOWN }))
      .to.include('maintenance.md#')
      .and.not.include('`');
  });

  it("appears if HA's guest takes the only room of a container", async () => {
    const guests = [haVm(100, 10), container(101, 15)];
    const lab = { ...MIGRATE, room: [16, 11], guests, spec: { guestsThatCannotMove: 'Shutdown' } } as const;
    expect(await noteFor(lab)).to.include('vm:100');
  });

  it('appears for a guest that HA would take back, even if a container goes down anyway', async () => {
    const spec = { ...HA_SHUTDOWN, guestsThatCannotMove: 'Shutdown' } as const;
    expect(await noteFor({ guests: [haVm(100, 10), container(101, 50)], spec })).to.include('vm:100');
  });

  it("is absent if HA's guest takes a container's room, but no guest goes down", async () => {
    const lab = { ...MIGRATE, room: [16, 11], guests: [haVm(100, 10), container(101, 15)], spec: MOVES };
    expect(await decide(lab)).to.deep.include({ shutDown: [], waysAroundShutdown: undefined });
  });

  for (const [title, lab] of [
    [
      "a container lacks room without HA's guest too",
      { ...MIGRATE, guests: [haVm(100, 10), container(101, 50)], spec: { guestsThatCannotMove: 'Shutdown' } },
    ],
    ['the guest lacks room without failback too', { room: [5, 5], spec: HA_SHUTDOWN }],
    ['failback is no way out', { nativeRebalancing: true, spec: HA_SHUTDOWN }],
    [
      'only a device keeps the guest',
      { ...MIGRATE, guests: [haVm(100, 10), withDevice(101)], spec: { ...MOVES, ...SHUTDOWN } },
    ],
  ] as const)
    it(`is absent if ${title}`, async () => expect(await noteFor(lab)).to.equal(undefined));
});
