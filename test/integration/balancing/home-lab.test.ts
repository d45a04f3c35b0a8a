// @extended
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import {
  balancedClusters,
  CONTROL_PLANE_TAG,
  MINUTE_MS,
} from '../../support/closed-loop/balanced-cluster.ts';
import { moves } from '../../support/closed-loop/full-cluster.ts';
import {
  container,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';

const lab = (guests: readonly GuestDocument[]) => ordinaryCluster(guests, { nodes: nodes(3, 12, '32Gi') });
const using = (vmid: number, host: number, gib: number, more = {}) =>
  vm(vmid, `pve${host}`, gib + 1, { demand: { cpu: 0.2, memory: `${gib}Gi` }, ...more });
const controlPlane = (vmid: number, host: number, gib = 3, more = {}) =>
  using(vmid, host, gib, { tags: [CONTROL_PLANE_TAG], ...more });

describe('the whole operator in a home lab', () => {
  const start = balancedClusters();

  it('balances with another guest than the lightest, which is a control-plane VM', async () => {
    const guests = [1, 2, 3].map((host) => controlPlane(100 + host, host));
    const workers = [using(111, 1, 14), using(112, 2, 13), using(113, 3, 11)];
    const world = await start(lab([...guests, ...workers, using(120, 1, 5)]), { strategy: 'Cslb' });
    await world.pass(6 * MINUTE_MS);
    expect(moves(world)).to.deep.equal(['120 to pve3: OK']);
  });

  for (const strategy of ['Cslb', 'Optimize']) {
    it(`names the control plane if only that keeps ${strategy} from balancing`, async () => {
      const guests = [controlPlane(101, 1, 6), controlPlane(102, 2, 6), controlPlane(103, 3, 6)];
      const world = await start(lab([...guests, using(111, 1, 17)]), { strategy });
      await world.pass(6 * MINUTE_MS);
      expect(moves(world)).to.deep.equal([]);
      expect(world.condition('Ready')?.message).to.match(
        /cannot leave pve1: it would share pve\d with guest 10\d, another control-plane node/,
      );
    });
  }

  const together = (more = {}) =>
    lab([
      controlPlane(101, 1, 3, more),
      controlPlane(102, 1, 3, more),
      controlPlane(103, 2),
      using(111, 3, 3),
    ]);

  for (const placement of [{}, { kubernetesNodes: 'Apart' }]) {
    it(`warns about a shared host under Cslb until the advised migration is made, with the placement ${JSON.stringify(placement)}`, async () => {
      const world = await start(together(ON_ZFS), { strategy: 'Cslb', placement });
      await world.pass(6 * MINUTE_MS);
      expect(world.condition('Ready')?.message).to.include(
        'cp-101, cp-102 are both on pve1: to separate them, run `qm migrate 101 pve3 --online --with-local-disks` on pve1.',
      );

      Object.assign(world.proxmox.cluster.guests.get(101) ?? {}, { node: 'pve3' });
      await world.pass(11 * MINUTE_MS);

      expect(world.condition('Ready')?.message).not.to.include('control-plane');
      expect(moves(world)).to.deep.equal([]);
    });
  }

  it('advises Apart under Optimize only if the policy may move the VMs, and then separates them', async () => {
    const bound = await start(together(ON_ZFS));
    await bound.pass(MINUTE_MS);
    expect(bound.condition('Ready')?.message).to.include('qm migrate').and.not.include('Apart');
    const world = await start(together());
    await world.pass(MINUTE_MS);
    expect(world.condition('Ready')?.message).to.include('set placement.kubernetesNodes: Apart');

    world.edit({ spec: { placement: { kubernetesNodes: 'Apart' } } });
    await world.pass(6 * MINUTE_MS);

    expect(moves(world)).to.have.lengthOf(1);
    expect(world.condition('Ready')?.message).not.to.include('control-plane');
  });

  const SHARED_HOSTS = {
    'a move that overfills its target': [
      [controlPlane(101, 1), controlPlane(102, 1), controlPlane(103, 2), using(111, 3, 25)],
      'move cp-101 to pve3 once that is possible (it would take pve3 above 92.0% of its memory, the limit for a target)',
    ],
    'three of five members': [
      [1, 1, 1, 2, 3].map((host, at) => controlPlane(101 + at, host)),
      'qm migrate 101 pve2 --online',
    ],
    'two of five members': [
      [1, 1, 2, 2, 3].map((host, at) => controlPlane(101 + at, host)),
      'only a further host separates them',
    ],
    'VMs with devices': [
      [101, 102].map((vmid) => controlPlane(vmid, 1, 3, { config: { hostpci0: '0000:01:00' } })),
      'once that is possible (it uses devices of its node',
    ],
  } as const;
  for (const [situation, [guests, advice]] of Object.entries(SHARED_HOSTS)) {
    it(`adapts the advice on a shared host to ${situation}`, async () => {
      const world = await start(lab(guests), { strategy: 'Cslb', mode: 'DryRun' });
      await world.pass(MINUTE_MS);
      expect(world.condition('Ready')?.message).to.include(advice);
    });
  }

  const services = lab([
    ...[200, 201, 202, 203].map((vmid) => container(vmid, 'pve1', 1, ON_ZFS)),
    ...[1, 1, 1, 2, 2, 3].map((host, at) => using(101 + at, host, 7, ON_ZFS)),
  ]);

  it('advises only disk copies where those balance the cluster, and restarts no container even if it may', async () => {
    const world = await start(services, { strategy: 'Cslb' });
    await world.pass(MINUTE_MS);
    expect(world.condition('Ready')?.message).to.include('migration.localDisks').and.not.include('Restart');

    world.edit({ spec: { strategy: 'Cslb', migration: { localDisks: true, containers: 'Restart' } } });
    await world.pass(30 * MINUTE_MS);

    expect(moves(world)).to.deep.equal(['101 to pve3: OK']);
    expect(world.condition('Balanced')?.status).to.equal('True');
  });
});
