// @extended

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { balancedClusters, MINUTE_MS } from '../../support/closed-loop/balanced-cluster.ts';
import { nodes, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const using = (cpu: number, gib: number) => ({ cpus: 4, demand: { cpu, memory: `${gib}Gi` } });
const CROWDED = [101, 102, 103].map((vmid) => vm(vmid, 'pve1', 8, using(0.2, 7.5)));
const BUSY = [
  ...[101, 102, 103].map((vmid) => vm(vmid, 'pve1', 4, using(1.35, 3))),
  vm(200, 'pve2', 8, using(0.2, 6)),
];
/** pve1 is out of CPU, and a guest has to leave pve2 before VM 101 fits there. */
const SWAPPABLE = [
  vm(100, 'pve1', 20.5, using(3, 20.5)),
  vm(101, 'pve1', 3.75, using(1.1, 3.75)),
  vm(200, 'pve2', 23, using(0.25, 21)),
  ...[201, 202].map((vmid) => vm(vmid, 'pve2', 1.75, using(0.1, 1.75))),
  vm(300, 'pve3', 29, using(0.4, 22.5)),
  vm(301, 'pve3', 2, using(0.1, 2)),
].map((guest) => ({ ...guest, uptime: '240h' }));

for (const strategy of ['Cslb', 'Optimize']) {
  describe(`a plan of ${strategy} that awaits approval while the cluster changes`, () => {
    const start = balancedClusters();

    async function waiting(guests: readonly GuestDocument[], nodeCount = 2, source = 'pve1', spec = {}) {
      const world = await start(ordinaryCluster(guests, { nodes: nodes(nodeCount, 4, '32Gi') }), {
        strategy,
        mode: 'Approve',
        ...spec,
      });
      await world.pass(MINUTE_MS);
      const { id = '', migrations = [] } = world.status().plan ?? {};
      expect(migrations[0]).to.include({ source });
      async function approve() {
        world.edit({ annotations: { 'pve-cslb.io/approve': id } });
        await world.pass(2 * MINUTE_MS);
      }
      const isOffered = () => world.status().plan?.id === id;
      const discarded = () =>
        world.api
          .all<StoredPolicy & { reason: string; note: string }>('Event')
          .filter(({ reason }) => reason === 'ApprovalDiscarded')
          .map(({ note }) => note);
      const first = migrations[0]?.vmid ?? 0;
      return { world, control: world.proxmox.control, id, first, approve, isOffered, discarded };
    }

    it('does not take the room of a VM that has run on its target meanwhile', async () => {
      const { world, control, approve } = await waiting([
        ...CROWDED,
        vm(200, 'pve2', 24, { status: 'stopped' }),
      ]);
      for (const status of ['running', 'stopped'] as const) {
        control.setGuestStatus(200, status);
        await world.pass(1.5 * MINUTE_MS);
      }
      await approve();
      expect(world.migrations()).to.deep.equal([]);
    });

    for (const [gib, overcommit] of [
      [17, {}],
      [15, { memory: '101%' }],
      [4, { cpu: '200%' }],
    ] as const) {
      it(`is withdrawn once two VMs of ${gib} GiB start on its target, with the overcommit ${JSON.stringify(overcommit)}`, async () => {
        const late = [200, 201].map((vmid) => vm(vmid, 'pve2', gib, { ...using(0.2, 1), status: 'stopped' }));
        const { world, control, approve } = await waiting([...CROWDED, ...late], 2, 'pve1', {
          placement: { overcommit },
        });
        for (const { vmid } of late) control.setGuestStatus(vmid, 'running');
        await world.pass(2 * MINUTE_MS);
        await approve();
        expect(world.migrations()).to.deep.equal([]);
      });
    }

    it('does not fill a target that has grown above the headroom', async () => {
      const guests = [...CROWDED, vm(200, 'pve2', 30, using(0.2, 1)), vm(300, 'pve3', 8, using(0.2, 7))];
      const { world, control, approve } = await waiting(guests, 3, 'pve1', {
        placement: { overcommit: { memory: 'Unlimited' } },
      });
      control.setDemand(200, { memory: 21.5 * 2 ** 30 });
      await world.pass(MINUTE_MS);
      await approve();
      expect(world.fullestMemory()).to.be.below(0.92);
    });

    it('does not overload a target that has been busy for seven minutes, and an Event names the approval', async () => {
      const { world, control, approve, id, discarded } = await waiting(BUSY);
      control.setDemand(200, { cpu: 3.2 });
      await world.pass(7 * MINUTE_MS);
      await approve();
      await world.pass(12 * MINUTE_MS);
      expect(world.migrations()).to.deep.equal([]);
      expect(discarded()).to.have.length(1);
      expect(discarded()[0]).to.include(id);
    });

    it(`stays approved during a burst that saturates its target, and runs afterwards${searchUnless(strategy === 'Cslb')}`, async () => {
      const { world, control, approve, first, discarded } = await waiting(BUSY);
      control.setDemand(200, { cpu: 4 });
      await world.pass(MINUTE_MS / 2);
      await approve();
      expect(world.migrations()).to.deep.equal([]);
      expect(world.condition('Ready')?.message).to.include(
        'the CPUs of pve2 are saturated. It stays approved',
      );
      control.setDemand(200, { cpu: 0.2 });
      await world.pass(2 * MINUTE_MS);
      expect(world.migrations()[0]).to.include({ vmid: first });
      expect(discarded()).to.deep.equal([]);
    });

    it(`stays approved during a backup of its guest, and runs afterwards${searchUnless(strategy === 'Cslb')}`, async () => {
      const { world, control, approve, first } = await waiting(CROWDED);
      control.backup(first, 10 * MINUTE_MS);
      await world.pass(6 * MINUTE_MS);
      await approve();
      expect(world.condition('Ready')?.message).to.include('locked (backup)').and.not.include('unlock');
      await world.pass(4 * MINUTE_MS);
      expect(world.migrations()[0]).to.include({ vmid: first });
    });

    it(`stays approved while the load is briefly even right after a long backup of its guest${searchUnless(strategy === 'Optimize')}`, async () => {
      const guests = [...CROWDED, vm(200, 'pve2', 20, using(0.2, 1))];
      const { world, control, approve, first, discarded } = await waiting(guests, 2, 'pve1', {
        tolerance: '40%',
      });
      control.backup(first, 10 * MINUTE_MS);
      await approve();
      for (const [gib, minutes] of [
        [1, 7],
        [17.5, 4],
        [1, 3],
      ] as const) {
        control.setDemand(200, { memory: gib * 2 ** 30 });
        await world.pass(minutes * MINUTE_MS);
      }
      expect(discarded()).to.deep.equal([]);
      expect(world.migrations()[0]).to.include({ vmid: first });
    });

    it(`names the command that removes a lock without a task, before and after the approval${searchUnless(strategy === 'Cslb')}`, async () => {
      const { world, control, approve, first } = await waiting(CROWDED);
      control.lockGuest(first, 'backup');
      await world.pass(6 * MINUTE_MS);
      expect(world.condition('Ready')?.message).to.include(`\`qm unlock ${first}\``);
      await approve();
      expect(world.condition('Ready')?.message).to.include(`\`qm unlock ${first}\``);
    });

    it(`stays approved while a third node of an overcommitted cluster cannot be read, and runs afterwards${searchUnless(strategy === 'Optimize')}`, async () => {
      const thin = [vm(200, 'pve2', 48, using(0.2, 1)), vm(300, 'pve3', 48, using(0.2, 13))];
      const guests = [...CROWDED, ...thin].map((guest) => ({ ...guest, uptime: '240h' }));
      const { world, control, approve, first, discarded } = await waiting(guests, 3);
      control.setSlow('pve3', 40_000);
      await approve();
      await world.pass(2 * MINUTE_MS);
      expect(world.condition('Ready')?.message).to.include('pve3 cannot be read');
      control.setSlow('pve3', 0);
      await world.pass(8 * MINUTE_MS);
      expect(discarded()).to.deep.equal([]);
      expect(world.migrations()[0]).to.include({ vmid: first, target: 'pve2' });
    });

    it("loses its approval once it would take a stopped guest's room, although a third node cannot be read", async () => {
      const stopped = vm(201, 'pve2', 12, { status: 'stopped', uptime: '1h' });
      const thin = [vm(200, 'pve2', 48, using(0.2, 1)), vm(300, 'pve3', 48, using(0.2, 13))];
      const guests = [...CROWDED, ...thin].map((guest) => ({ ...guest, uptime: '240h' }));
      const { world, control, approve, discarded } = await waiting([...guests, stopped], 3);
      control.setSlow('pve3', 40_000);
      await approve();
      control.setDemand(200, { memory: 13 * 2 ** 30 });
      await world.pass(12 * MINUTE_MS);
      expect(discarded().join()).to.include('pve2 has committed its free memory to').and.include('(201)');
      expect(world.migrations()).to.deep.equal([]);
    });

    it(`gives way to the move of another guest once its guest has been locked for an hour${searchUnless(strategy === 'Cslb')}`, async () => {
      const { world, control, first, isOffered } = await waiting(CROWDED);
      control.lockGuest(first, 'backup');
      await world.pass(55 * MINUTE_MS);
      expect(isOffered()).to.equal(true);
      await world.pass(20 * MINUTE_MS);
      expect(world.status().plan?.migrations.map(({ vmid }) => vmid))
        .to.have.length(1)
        .and.not.include(first);
    });

    it(`stays approved while its target cannot be read, and runs afterwards${searchUnless(strategy === 'Optimize')}`, async () => {
      const { world, control, approve, first } = await waiting(
        [...CROWDED, vm(300, 'pve3', 14, using(0.2, 13))],
        3,
      );
      control.setSlow('pve2', 40_000);
      await approve();
      control.setSlow('pve2', 0);
      await world.pass(8 * MINUTE_MS);
      expect(world.migrations()[0]).to.include({ vmid: first, target: 'pve2' });
    });

    it(`keeps its approval for the window although its target lacks memory for three minutes${searchUnless(strategy === 'Cslb')}`, async () => {
      const spec = {
        windows: [{ schedule: '20 0 * * *', duration: '1h' }],
        interval: '1m',
        placement: { overcommit: { memory: 'Unlimited' } },
      };
      const { world, control, approve, first } = await waiting(
        [...CROWDED, vm(200, 'pve2', 30, using(0.2, 1))],
        2,
        'pve1',
        spec,
      );
      await approve();
      for (const [gib, minutes] of [
        [25, 3],
        [1, 16],
      ] as const) {
        control.setDemand(200, { memory: gib * 2 ** 30 });
        await world.pass(minutes * MINUTE_MS);
      }
      expect(world.migrations()[0]).to.include({ vmid: first });
    });

    it('is replaced once the load has reversed', async () => {
      const growing = [200, 201, 202].map((vmid) => vm(vmid, 'pve2', 6, using(0.2, 0.5)));
      const { world, control, first } = await waiting([...CROWDED, ...growing], 2, 'pve1', {
        placement: { overcommit: { memory: 'Unlimited' } },
      });
      for (const { vmid } of growing) control.setDemand(vmid, { memory: 5.9 * 2 ** 30 });
      for (const { vmid } of CROWDED) if (vmid !== first) control.setGuestStatus(vmid, 'stopped');
      await world.pass(30 * MINUTE_MS);
      expect(world.status().plan?.migrations[0]).to.include({ source: 'pve2' });
    });

    it("takes no more of a stopped VM's room than the relief of a full node needs", async () => {
      const full = [101, 102, 103, 104, 105, 106, 107].map((vmid) => vm(vmid, 'pve1', 4, using(0.2, 3.95)));
      const { world, control, approve } = await waiting([
        ...full,
        vm(200, 'pve2', 23, { ...using(0.2, 22), status: 'stopped' }),
      ]);
      for (const status of ['running', 'stopped'] as const) {
        control.setGuestStatus(200, status);
        await world.pass(1.5 * MINUTE_MS);
      }
      await approve();
      await world.pass(5 * MINUTE_MS);
      control.setGuestStatus(200, 'running');
      await world.pass(10_000);
      expect(world.fullestMemory()).to.be.below(1);
    });

    it('is replaced once the first guest of its exchange has stopped', async () => {
      const { world, control, first, isOffered } = await waiting(SWAPPABLE, 3, 'pve2');
      control.setGuestStatus(first, 'stopped');
      await world.pass(6 * MINUTE_MS);
      expect(isOffered()).to.equal(false);
    });

    it('begins no exchange whose second step no longer fits its target', async () => {
      const { world, control, approve, isOffered, discarded } = await waiting(SWAPPABLE, 3, 'pve2');
      control.setDemand(200, { memory: 23 * 2 ** 30 });
      await world.pass(MINUTE_MS);
      await approve();
      expect(isOffered(), 'the plan waits for the obstacle').to.equal(true);
      await world.pass(5 * MINUTE_MS);
      expect(world.migrations()).to.deep.equal([]);
      expect(isOffered()).to.equal(false);
      expect(discarded()[0]).to.match(/qemu\/101.*pve2/);
    });

    it('gives way to the relief of another node that runs out of memory', async () => {
      const others = [vm(200, 'pve2', 24, using(0.2, 8)), vm(201, 'pve2', 5, using(0.2, 5))];
      const { world, control } = await waiting([...CROWDED, ...others, vm(300, 'pve3', 6, using(0.2, 5))], 3);
      control.setDemand(200, { memory: 23.5 * 2 ** 30 });
      await world.pass(6 * MINUTE_MS);
      expect(world.status().plan?.migrations.map(({ source }) => source)).to.include('pve2');
    });
  });
}
