import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { findImpasse } from '../../../../src/policy/impasse/find-impasse.ts';
import { examined, volume } from '../../../support/balancing/cluster-model.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const LOCAL = { examination: examined({ volumes: [volume({ storage: 'zfs' })] }) };
const GPU = { examination: examined({ devices: ['hostpci0'] }) };
const CONTAINER = { ...LOCAL, type: 'lxc' } as const;

/** Returns the cause and the remedy for a stuck cluster with these guests on pve1. Only pve3 has much room. */
async function adviceFor(guests: readonly Guest[], spec: object = {}): Promise<string> {
  const storages = [{ name: 'zfs', shared: false, nodes: ['pve1', 'pve2', 'pve3'] }];
  const stuck = planWith(steadyNodes([...guests, ballast(200, 70), ballast(300, 20)], { storages }), spec);
  expect(stuck.plan.result.kind).to.equal('Exhausted');
  const { cause, remedy } = await findImpasse(stuck, undefined, {
    clock: createVirtualClock(0),
    compute: async (cluster, settings) => makePlan(cluster, settings),
  });
  return `${cause} ${remedy}`;
}

describe('the number of guests that cannot leave a node', () => {
  const twoVms = [vm(100, 25, 0, LOCAL), vm(101, 25, 0, LOCAL)];
  const gpuVms = [vm(100, 25, 0, GPU), vm(101, 25, 0, GPU)];

  it('is left out beside the number of guests that a setting frees', async () => {
    const advice = await adviceFor([...twoVms, vm(102, 10, 0, CONTAINER), vm(103, 10, 0, CONTAINER)]);
    expect(advice).to.match(
      /^Several guests cannot leave pve1.* To let 2 guests move, set `migration.localDisks: true`/,
    );
  });

  it('includes an excluded and a locked guest', async () => {
    const advice = await adviceFor([...gpuVms, ballast(102, 20), vm(103, 0.01, 0, { lock: 'backup' })]);
    expect(advice).to.match(/^4 guests cannot leave pve1/);
  });

  it('leaves out a stopped guest, a template, and a guest that is only too small to help', async () => {
    const stopped = { ...LOCAL, status: 'stopped' } as const;
    const others = [vm(102, 1, 0, stopped), vm(103, 1, 0, { ...stopped, template: true }), vm(104, 0.01)];
    expect(await adviceFor([...gpuVms, vm(105, 20, 0, GPU), ...others])).to.match(
      /^3 guests cannot leave pve1/,
    );
  });
});

describe('the remedy for a node with guests that wait', () => {
  const spec = { migration: { replicatedDisks: true } };
  const containers = [vm(110, 22, 0, CONTAINER), vm(111, 22, 0, CONTAINER)];
  const cooling = (vmid: number, gib: number, replica: string) =>
    vm(vmid, gib, 0, { ...LOCAL, cooldownUntil: '2026-01-05T12:00:00Z', replicationTargets: [replica] });

  it("is the containers' settings if the VM in cooldown has no replica on the node with room", async () => {
    expect(await adviceFor([cooling(100, 26, 'pve2'), ...containers], spec)).to.include(
      '`migration.containers: Restart`',
    );
  });

  it('is to wait for the VM that has a replica there, although more VMs in cooldown have none', async () => {
    const vms = [cooling(100, 1, 'pve2'), cooling(101, 1, 'pve2'), cooling(102, 26, 'pve3')];
    expect(await adviceFor([...vms, ...containers], spec)).to.match(/^vm-102 .*in cooldown until .* Wait/);
  });

  it('is the setting for local disks if paused VMs would still need it once resumed', async () => {
    const paused = [100, 101].map((vmid) => vm(vmid, 20, 0, { ...LOCAL, status: 'paused' }));
    expect(await adviceFor([...paused, ballast(102, 70)])).to.include('Set `migration.localDisks: true`');
  });
});
