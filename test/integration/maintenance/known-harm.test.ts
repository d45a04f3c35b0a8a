// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { HA } from '../../support/maintenance/ordinary-clusters.ts';
import { NEW_KERNEL, rebootCluster } from '../../support/maintenance/reboot-cluster.ts';
import { openRebootWorld, type RebootWorld } from '../../support/maintenance/reboot-world.ts';
import { appliedPolicy } from '../../support/policies/applied-policy.ts';
import { searchUnless } from '../../support/properties/searches.ts';

type NodeTraits = Partial<ScenarioDocument['nodes'][number]>;

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const REBOOT = { nodes: ['pve1'] };
const DRAIN = { ...REBOOT, action: 'Drain' };
const AMD = { cpuFlags: 'fpu aes svm' };
const V8 = { version: '8.4' } as const;
const OLD_MACHINE = { config: { machine: 'pc-i440fx-9.0' } };

function vm(vmid: number, traits: Partial<GuestDocument> = {}): GuestDocument {
  return { vmid, type: 'qemu', node: 'pve1', cpus: 1, memory: '4Gi', demand: { memory: '3Gi' }, ...traits };
}

function threeNodes(guests: readonly GuestDocument[], traits: readonly NodeTraits[] = [], changes = {}) {
  const node = { cpus: 8, memory: '32Gi', newKernel: NEW_KERNEL };
  const nodes = ['pve1', 'pve2', 'pve3'].map((name, at) => ({ name, ...node, ...traits[at] }));
  return rebootCluster({ nodes, guests, ...changes }, ['Pool.Allocate', 'VM.PowerMgmt']);
}

describe('a maintenance', () => {
  let world: RebootWorld;

  afterEach(async () => {
    const faults = [...world.simulator.cluster.violations(), ...world.operators.faults()];
    await world.close();
    expect(faults).to.deep.equal([]);
  });

  const guestsOn = (name: string) =>
    world.simulator.cluster.guests().flatMap(({ vmid, node }) => (node === name ? vmid : []));
  const condition = (type: 'GuestsDisplaced' | 'Stalled') =>
    findCondition(world.maintenance().status?.conditions, type);
  const entry = () => world.maintenance().status?.nodes?.[0];
  const posts = (end: string) =>
    world.simulator.requests().filter(({ method, path }) => method === 'POST' && path.endsWith(end));

  async function complete(): Promise<void> {
    const isComplete = await world.pass(3 * HOUR_MS, world.isComplete);
    expect(isComplete, JSON.stringify(world.maintenance().status?.conditions)).to.equal(true);
  }

  it('pauses its drain during a backup job, even beyond timeouts.drain, so that the job saves every guest', async () => {
    const spec = { ...DRAIN, timeouts: { drain: '15m' } };
    world = await openRebootWorld(threeNodes([vm(100), vm(101), vm(102)]), { spec });
    await world.pass(HOUR_MS, () => posts('/migrate').length === 1);
    const vmids = [100, 101, 102].filter((vmid) => !posts(`/${vmid}/migrate`).length);
    const upid = world.simulator.control.backupJob('pve1', { vmids, durationMs: 10 * MINUTE_MS });
    await world.pass(19 * MINUTE_MS);
    expect(guestsOn('pve1')).to.deep.equal(vmids);
    expect(JSON.stringify(entry())).to.include('a backup job is running on its node');
    await complete();
    expect(world.simulator.cluster.tasks().find((task) => task.upid === upid)?.exitStatus).to.equal('OK');
  });

  it("reads the node's own tasks before each migration, and so waits for a backup job that the cluster does not list yet", async () => {
    world = await openRebootWorld(threeNodes([vm(100), vm(101), vm(102)]), { spec: DRAIN });
    await world.pass(HOUR_MS, () => posts('/migrate').length === 1);
    const { control } = world.simulator;
    const effect = { kind: 'answer', status: 200, reason: 'OK', body: '{"data":[]}' } as const;
    control.addFault({ matches: { path: /^\/cluster\/tasks$/ }, times: Infinity, effect });
    control.runTask({ node: 'pve1', type: 'vzdump', id: '', user: 'root@pam', durationMs: HOUR_MS });
    await world.pass(5 * MINUTE_MS);
    expect(posts('/migrate')).to.have.length(1);
  });

  it('does not reboot a node while a stopped guest has a left-over lock, and names the command that unlocks the guest', async () => {
    const guests = [
      vm(100, { status: 'stopped', lock: 'backup' }),
      vm(101, { status: 'stopped', lock: 'suspended' }),
    ];
    world = await openRebootWorld(threeNodes(guests), { spec: REBOOT });
    await world.pass(5 * MINUTE_MS);
    expect(condition('Stalled')?.message).to.include('qm unlock 100').and.not.include('101');
    expect(posts('/pve1/status')).to.have.length(0);
    world.simulator.control.unlockGuest(100);
    await complete();
    expect(guestsOn('pve1')).to.deep.equal([100, 101]);
  });

  for (const path of ['/network/vmbr0', '/network']) {
    it(`neither moves nor shuts down a guest while reads of ${path} fail on the targets, and moves the guest afterwards`, async () => {
      world = await openRebootWorld(threeNodes([vm(100)]), {
        spec: { ...REBOOT, guestsThatCannotMove: 'Shutdown' },
      });
      const { control } = world.simulator;
      const effect = { kind: 'answer', status: 500, reason: 'got timeout', body: undefined } as const;
      const matches = { path: new RegExp(`^/nodes/pve[23]${path}$`) };
      control.addFault({ matches, times: Infinity, effect });
      await world.pass(10 * MINUTE_MS);
      expect([...posts('/migrate'), ...posts('/pve1/status')]).to.deep.equal([]);
      expect(JSON.stringify(entry())).to.include('its network vmbr0 could not be read');
      expect(condition('Stalled')?.status, condition('Stalled')?.message).not.to.equal('True');
      control.clearFaults();
      await complete();
      expect(posts('/pve1/qemu/100/migrate')).to.have.lengthOf(1);
    });
  }

  it("drains all guests to one target if the other target's network cannot be read", async () => {
    world = await openRebootWorld(threeNodes([vm(100), vm(101)]), { spec: DRAIN });
    const effect = { kind: 'answer', status: 500, reason: 'got timeout', body: undefined } as const;
    world.simulator.control.addFault({
      matches: { path: /^\/nodes\/pve2\/network/ },
      times: Infinity,
      effect,
    });
    await complete();
    expect(guestsOn('pve3')).to.deep.equal([100, 101]);
  });

  it("drains to the fuller node if the emptier node has the guest's VLAN only in an unapplied network change", async () => {
    const tagged = { config: { net0: 'virtio=BC:24:11:00:00:01,bridge=vmbr0,tag=30' } };
    const networks = [
      { name: 'vmbr0', vlans: '30', nodes: ['pve1', 'pve3'] },
      { name: 'vmbr0', vlans: '10', edited: { vlans: '10 30' }, nodes: ['pve2'] },
    ];
    const guests = [vm(100, tagged), vm(300, { node: 'pve3' }), vm(301, { node: 'pve3' })];
    world = await openRebootWorld(threeNodes(guests, [], { networks }), { spec: DRAIN });
    await complete();
    expect(guestsOn('pve3')).to.include(100);
  });

  for (const [kind, other] of [
    ['CpuVendor', AMD],
    ['OlderRelease', V8],
  ] as const) {
    it(`stalls a reboot instead of breaking a VM's tie (${kind}), and goes on with ignoreTies${searchUnless(kind === 'CpuVendor')}`, async () => {
      world = await openRebootWorld(threeNodes([vm(100, OLD_MACHINE)], [{}, other, other]), { spec: REBOOT });
      await world.pass(20 * MINUTE_MS);
      expect(condition('Stalled')?.message)
        .to.include('Set `guestsThatCannotMove: Shutdown`')
        .and.include(`set \`migration.ignoreTies: [${kind}]\``);
      expect(posts('/migrate')).to.deep.equal([]);
      world.maintain({ clusterRef: { name: 'soak' }, ...REBOOT, migration: { ignoreTies: [kind] } });
      await complete();
      expect(posts('/pve1/qemu/100/migrate')).to.have.lengthOf(1);
    });
  }

  it('moves all VMs back, with or without HA, when it reboots a cluster with two CPU vendors', async () => {
    const guests = [vm(100), vm(101, HA), vm(200, { node: 'pve2', ...HA }), vm(300, { node: 'pve3' })];
    const spec = { afterwards: 'Return', migration: { ignoreTies: ['CpuVendor'] } };
    world = await openRebootWorld(threeNodes(guests, [{}, AMD, AMD]), { spec });
    await complete();
    expect(guestsOn('pve1')).to.deep.equal([100, 101]);
  });

  /** Has VM 100 on pve2, and a policy whose stored status says that a drain has displaced the VM from pve1. */
  async function openWithDisplacedVm(kind: 'CpuVendor' | 'OlderRelease', other: NodeTraits, mode: string) {
    const guests = [vm(100, { ...OLD_MACHINE, node: 'pve2' })];
    const scenario = threeNodes(guests, [{}, other, other], { judge: { mayStop: [100] } });
    world = await openRebootWorld(scenario, { spec: { ...DRAIN, suspend: true } });
    world.removeMaintenance();
    const spec = { clusterRef: { name: 'soak' }, strategy: 'Optimize', mode };
    const displaced = [{ vmid: 100, home: 'pve1', ties: [kind], maintenanceUid: 'deleted' }];
    const policy = { ...appliedPolicy('lab', undefined, { spec }, world.clock.now()), status: { displaced } };
    world.api.put(policy);
  }

  for (const [kind, other] of [
    ['CpuVendor', AMD],
    ['OlderRelease', V8],
  ] as const) {
    it(`lets a policy move a displaced VM back to the node that it is tied to (${kind})`, async () => {
      await openWithDisplacedVm(kind, other, 'Automatic');
      expect(await world.pass(2 * HOUR_MS, () => guestsOn('pve1').includes(100))).to.equal(true);
    });
  }

  it("lets a policy's condition GuestsDisplaced list a VM on another CPU vendor, until the VM is shut down", async () => {
    await openWithDisplacedVm('CpuVendor', AMD, 'DryRun');
    const displaced = () =>
      findCondition(
        world.api.read<StoredPolicy>('BalancePolicy', 'lab/lab')?.status?.conditions,
        'GuestsDisplaced',
      );
    await world.pass(10 * MINUTE_MS);
    expect(displaced()?.message).to.include('may crash on another CPU vendor');
    world.simulator.control.actAsUser(100, 'shutdown');
    expect(await world.pass(HOUR_MS, () => displaced() === undefined)).to.equal(true);
  });

  it('does not return a guest to a node that still runs the older release after its reboot, and says why', async () => {
    const spec = { ...REBOOT, afterwards: 'Return' };
    world = await openRebootWorld(threeNodes([vm(100, OLD_MACHINE)], [V8]), { spec });
    await complete();
    expect(guestsOn('pve1')).to.deep.equal([]);
    expect(entry()?.message).to.include('from version 9 to 8');
  });
});
