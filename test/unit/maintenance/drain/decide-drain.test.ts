import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { haService, NO_HA, volume } from '../../../support/balancing/cluster-model.ts';
import { decidedDrain } from '../../../support/maintenance/decided-drain.ts';
import {
  container,
  DRAIN,
  liveVm,
  outcomeOf,
  SHUTDOWN,
  withRoom,
} from '../../../support/maintenance/tight-cluster.ts';

const withDevice = (vmid: number, traits: object = {}) => liveVm(vmid, 1, traits, { devices: ['hostpci0'] });

describe('decideDrain with Kubernetes', () => {
  it('does not migrate a drained Kubernetes node that goes down', async () =>
    expect(
      await outcomeOf(withRoom([9], [liveVm(101, 1), liveVm(102, 1)]), { drained: [101] }),
    ).to.deep.equal({ down: [101], moved: [102], stuck: [] }));

  const LIMITED = { ...SHUTDOWN, maxContainerCopyTime: '3m' };
  for (const [title, type, spec, plans] of [
    ['plans once for a bound container', 'lxc', SHUTDOWN, 1],
    ['plans once with maxContainerCopyTime for a bound VM', 'qemu', LIMITED, 1],
    ['plans twice with maxContainerCopyTime for a bound container', 'lxc', LIMITED, 2],
  ] as const)
    it(`${title} that may not go down`, async () =>
      expect(
        await decidedDrain(withRoom([9], [withDevice(101, { type })]), { spec, kept: [101] }),
      ).to.deep.include({ shutDown: [], plans }));

  it('gives up after three choices that Kubernetes refuses', async () => {
    const guests = [201, 202, 203, 204].map((vmid) => container(vmid, 2));
    const downWith = async (kept: readonly number[]) =>
      (await decidedDrain(withRoom([7], guests), { spec: SHUTDOWN, kept })).shutDown;
    expect(await downWith([201, 202])).to.deep.equal([203]);
    expect(await downWith([201, 202, 203])).to.deep.equal([]);
  });
});

describe('decideDrain for Kubernetes nodes with local disks', () => {
  const spec = { guestsThatCannotMove: 'Shutdown', migration: { localDisks: false } } as const;
  const isNode = { kubernetesNode: { name: 'cp1', cluster: '', isControlPlane: true, groups: [] } };
  const withDisk = (vmid: number, traits: object = {}) =>
    liveVm(vmid, 1, traits, { volumes: [volume({ local: true })] });
  const onlyMember = [{ name: 'cp1', shutsDownWith: 'pve1', unavailable: undefined }];
  const kubernetes = [{ name: '', etcdMembers: onlyMember, apiServers: [], operator: undefined }];

  async function adviceFor(guests: readonly Guest[], kept: readonly number[] = []) {
    const { obstacles } = await decidedDrain(withRoom([9], guests), { spec, kubernetes, kept });
    return obstacles.map(({ advice }) => advice).join(' ');
  }

  it('asks for a copy if the shutdown is refused, unless a device binds the VM', async () => {
    const { guests } = await decidedDrain(withRoom([9], [withDisk(101), withDevice(102)]), {
      spec,
      kept: [101, 102],
    });
    expect(guests.map(({ why }) => why?.remedies)).to.deep.equal([['CopyLocalDisks'], ['ActOnGuests']]);
  });

  it('offers a copy of only the movable nodes that would go down, if etcd would lose its majority', async () => {
    const guests = [withDisk(101, isNode), withDisk(102), withDevice(103, isNode), withDisk(104, isNode)];
    expect(await adviceFor(guests, [104])).to.include(
      'Or let 101 vm-101 migrate: Set `migration.localDisks: true`',
    );
    expect(await adviceFor([withDevice(101, isNode)]))
      .to.include('etcd members')
      .and.not.include('Or let');
  });
});

describe('decideDrain for a guest with a disk on a disabled storage', () => {
  const decide = (key: string, traits: object = {}) => {
    const storageFaults = [{ storage: 'old', state: 'Disabled', keys: [key] }] as const;
    return outcomeOf(withRoom([9], [liveVm(101, 1, traits, { storageFaults })]), { spec: SHUTDOWN });
  };

  it('shuts the guest down only if that disk is unused', async () => {
    expect(await decide('unused0')).to.deep.include({ down: [101], stuck: [] });
    expect((await decide('scsi1')).stuck.join()).to.match(/^101 ActOnGuests: it can neither move nor start/);
  });

  it('first waits for a task of the guest', async () =>
    expect((await decide('scsi1', { activeTask: 'vzdump' })).stuck.join()).to.match(/^101 Wait/));
});

describe('decideDrain for a command that runs in guest 101', () => {
  for (const [title, own, moved, isStuck] of [
    ['migrates that VM live', liveVm(101, 1), [101, 103], false],
    ['does not shut that VM down', withDevice(101), [103], true],
    ['does not migrate that container', container(101, 1), [103], true],
    ['ignores that guest on another node', container(101, 1, { node: 'pve2' }), [103], false],
  ] as const)
    it(title, async () => {
      const cluster = withRoom([9], [own, withDevice(102), container(103, 1)]);
      const traits = { spec: SHUTDOWN, survey: { ownGuests: [own] } };
      const { stuck, ...outcome } = await outcomeOf(cluster, traits);
      expect(outcome).to.deep.equal({ down: [102], moved });
      expect(stuck.map((each) => each.split(',')[0])).to.deep.equal(
        isStuck ? ['101 ActOnGuests: this command runs in it'] : [],
      );
      const { notes } = await decidedDrain(cluster, traits);
      expect(notes.join().match(/(?<=This command runs in )\d+/g) ?? []).to.deep.equal(
        own.node === 'pve1' ? ['101'] : [],
      );
    });
});

describe('the guests that decideDrain waits for, beside VM 100,', () => {
  const STOPPED = liveVm(101, 1, { status: 'stopped' });
  const unreadableOn = (node: string) => ({ unreadable: [{ vmid: 101, node, detail: 'timeout' }] });
  const arrivingOn = (node: string) => ({ incoming: [{ vmid: 101, node, bytes: 1 }] });
  const ELSEWHERE = liveVm(101, 1, { node: 'pve3' });
  const CASES: readonly (readonly [
    string,
    readonly Guest[],
    Partial<Cluster>,
    readonly string[],
    object?,
  ])[] = [
    ['omit a template', [liveVm(101, 1, { template: true })], {}, []],
    ['omit a stopped guest in a Reboot', [STOPPED], {}, []],
    ['include a stopped guest in a Drain', [STOPPED], {}, ['vm-101'], DRAIN],
    ['include an unreadable guest of the node', [], unreadableOn('pve1'), ['']],
    ['include an unreadable guest whose node is unknown', [], unreadableOn(''), ['']],
    ["omit another node's unreadable guest", [], unreadableOn('pve2'), []],
    ['include a guest on its way to the node', [ELSEWHERE], arrivingOn('pve1'), ['vm-101']],
    ['include a guest that has just arrived once', [liveVm(101, 1)], arrivingOn('pve1'), ['vm-101']],
    ['omit a guest on its way to another node', [ELSEWHERE], arrivingOn('pve2'), []],
  ];
  for (const [title, others, traits, names, spec = {}] of CASES)
    it(title, async () => {
      const { guests } = await decidedDrain(withRoom([9, 9], [liveVm(100, 1), ...others], traits), { spec });
      expect(guests.map(({ name }) => name)).to.deep.equal(['vm-100', ...names]);
    });
});

describe('decideDrain for a guest that the plan neither moves nor explains', () => {
  for (const [title, result, message] of [
    ["gives the plan's reason", { reason: 'too few nodes' }, 'too few nodes'],
    ['says that it has no target if the plan has no reason', {}, 'no other node may take it'],
  ] as const)
    it(title, async () => {
      const planner: typeof makePlan = (...inputs) => {
        const plan = makePlan(...inputs);
        return { ...plan, migrations: [], result: { ...plan.result, ...result } };
      };
      const { stuck } = await outcomeOf(withRoom([9], [container(101, 1)]), { spec: SHUTDOWN, planner });
      expect(stuck).to.deep.equal([`101 Wait: ${message}`]);
    });
});

describe('decideDrain for a reboot of tied guests', () => {
  it('shuts down the guest that a rule keeps from returning, and migrates the other', async () => {
    const ties = [{ kind: 'OtherTool', harm: 'Later', detail: '', nodes: ['pve2'] }] as const;
    const guests = [101, 102].map((vmid) => liveVm(vmid, 1, {}, { ties }));
    const members = { vmids: [101], tags: [], pools: [] };
    const pin = {
      name: 'on-pve2',
      type: 'Pin',
      guests: members,
      nodes: ['pve2'],
      enforcement: 'Required',
    } as const;
    expect(
      await outcomeOf(withRoom([9], guests), { spec: SHUTDOWN, placement: { rules: [pin] } }),
    ).to.deep.equal({ down: [101], moved: [102], stuck: [] });
  });
});

describe('decideDrain with shutdown_policy=migrate', () => {
  it('leaves a guest that HA balances to HA, and does not wait for the guest', async () => {
    const guest = liveVm(101, 1, { ha: haService() });
    const cluster = withRoom([9], [guest], { ha: { ...NO_HA, nativeRebalancing: true } });
    expect(await decidedDrain(cluster, { haOnReboot: 'Migrate' })).to.deep.include({
      leftToHa: [guest],
      guests: [],
      shutDown: [],
    });
  });
});
