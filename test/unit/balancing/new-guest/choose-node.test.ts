import { expect } from 'chai';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings } from '../../../../src/balancing/model/plan.ts';
import { chooseNode, chooseNodes, type NodeChoice } from '../../../../src/balancing/new-guest/choose-node.ts';
import { type GuestRequest, modelNewGuest } from '../../../../src/balancing/new-guest/new-guest.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import {
  absentNode,
  examined,
  gib,
  haService,
  NO_HARDWARE_NEEDS,
  node,
  volume,
} from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

const DEFAULTS = balanceSettings(policySpec({}));
const THREE = ['pve1', 'pve2', 'pve3'];
const NOTHING: GuestRequest = {
  memoryBytes: undefined,
  cpuCount: undefined,
  disk: undefined,
  tags: undefined,
  pool: undefined,
  like: undefined,
};

function choose(
  cluster: Cluster,
  request: Partial<GuestRequest>,
  settings: BalanceSettings = optimize(),
): NodeChoice {
  const guest = { ...NOTHING, memoryBytes: gib(8), cpuCount: 4, ...request };
  return chooseNode(modelNewGuest(cluster, guest, settings), settings);
}

/** Returns why each other node was not chosen. */
function reasons({ others }: NodeChoice): Record<string, string> {
  return Object.fromEntries(others.map(({ name, whyNot }) => [name, whyNot]));
}

describe('the node for a new guest', () => {
  // 40, 20 and 24 % of memory, and every guest has one of its four CPUs busy.
  const uneven = loaded(THREE, [vm(101, 'pve1', 40, 1), vm(102, 'pve2', 20, 1), vm(103, 'pve3', 24, 1)]);

  it('is not the emptiest node if that would exceed a budget, and the reason names the setting', () => {
    const cluster = loaded(
      ['pve1', 'pve2'],
      [vm(101, 'pve1', 40, 1), { ...vm(102, 'pve2', 20, 1), memoryMaxBytes: gib(95) }],
    );
    const settings = optimize();
    const placement = { ...settings.placement, memoryOvercommitRatio: 1 };
    expect(reasons(choose(cluster, {}, { ...settings, placement }))).to.deep.equal({
      pve2: 'possible, but its guests would be configured with more than placement.overcommit allows',
    });
  });

  it('is the emptiest afterwards, with the memory that the guest is configured with', () => {
    const { best, stays, others } = choose(uneven, {}, optimize({ tolerance: 0.3 }));

    expect(best).to.deep.equal({ name: 'pve2', cpuUsedShare: 2 / 32, memoryUsedShare: 0.28 });
    expect(stays).to.equal(true);
    expect(others).to.deep.equal([
      { name: 'pve3', cpuUsedShare: 2 / 32, memoryUsedShare: 0.32, whyNot: 'possible, but fuller' },
      { name: 'pve1', cpuUsedShare: 2 / 32, memoryUsedShare: 0.48, whyNot: 'possible, but fuller' },
    ]);
  });

  it('is an idle node rather than one without free CPUs, if the memory of both would be too full', () => {
    const busy = { ...vm(101, 'pve1', 85), cpuCount: 32, cpuUsedShare: 1 };
    expect(choose(loaded(['pve1', 'pve2'], [busy, vm(201, 'pve2', 86)]), {}, DEFAULTS).best?.name).to.equal(
      'pve2',
    );
  });

  it('is the emptiest node of an uneven cluster, although Optimize would move the guest away from it', () => {
    const sizes = { pve1: [40, 36], pve2: [16, 8], pve3: [17, 34, 10] };
    const guests = Object.entries(sizes).flatMap(([name, own], at) =>
      own.map((size, position) => vm(100 * (at + 1) + position, name, size)),
    );
    const choice = choose(loaded(THREE, guests), { memoryBytes: gib(12) }, DEFAULTS);

    expect(choice.best?.name).to.equal('pve2');
    expect(choice).to.deep.include({ stays: false, overfilled: [] });
  });

  const stopped = vm(202, 'pve2', 0, 0, { status: 'stopped', memoryMaxBytes: gib(50) });
  const withStoppedVm = (pve1Gib: number) =>
    loaded(['pve1', 'pve2'], [vm(101, 'pve1', pve1Gib), vm(201, 'pve2', 50), stopped]);

  it('is the only node with room, with a warning that its stopped VM would no longer fit', () => {
    const { best, overfilled, crowded } = choose(withStoppedVm(87), { tags: ['pve-cslb-stay'] }, DEFAULTS);

    expect(best?.name).to.equal('pve2');
    expect(overfilled).to.deep.equal([]);
    expect(crowded).to.include({ name: 'pve2', memoryUsedShare: 1.08 });
  });

  it('is a fuller node with room if the emptier node needs its room for a stopped VM', () => {
    expect(reasons(choose(withStoppedVm(70), {}, DEFAULTS))).to.deep.equal({
      pve2: 'possible, but a node would be too full once its stopped guests run (see relieveAbove)',
    });
  });

  it('keeps loads even, whatever strategy the policy has', () => {
    const choice = choose(uneven, {}, { ...optimize({ tolerance: 0.1 }), strategy: 'Cslb' });

    expect(choice.best?.name).to.equal('pve2');
    expect(reasons(choice).pve1).to.equal('possible, but the nodes would be less evenly loaded');
  });

  it('keeps guests with the same tag apart, and others together', () => {
    const databases = loaded(THREE, [
      vm(101, 'pve1', 40),
      vm(102, 'pve2', 20, 0, { tags: ['db'] }),
      vm(103, 'pve3', 24, 0, { tags: ['db'] }),
    ]);
    const apart = optimize({
      placement: { rules: [rule('AntiAffinity', [], { name: 'db', tags: ['db'] })] },
    });
    const together = optimize({
      placement: { rules: [rule('Affinity', [101], { name: 'app', tags: ['app'] })] },
    });

    const database = choose(databases, { tags: ['db'] }, apart);
    expect(database.best?.name).to.equal('pve1');
    expect(reasons(database)).to.deep.equal({
      pve2: "rule 'db' of the policy keeps it apart from guest 102 on pve2",
      pve3: "rule 'db' of the policy keeps it apart from guest 103 on pve3",
    });
    const app = choose(databases, { tags: ['app'] }, together);
    expect(app.best?.name).to.equal('pve1');
    expect(reasons(app).pve2).to.equal(
      "possible, but moving it to pve2 would separate it from guests of the Affinity rule 'app'",
    );
    expect(choose(databases, {}, apart).best?.name).to.equal('pve2');
  });

  it('is never unavailable, excluded, drained or too full', () => {
    const cluster = loaded(['pve1', 'pve2', 'pve3', 'pve4'], [vm(101, 'pve4', 95)]);
    const settings = optimize({ exclusions: { nodes: ['pve1'] }, placement: { drainNodes: ['pve2'] } });
    const choice = choose(
      { ...cluster, nodes: [...cluster.nodes, absentNode('pve5', 'Offline')] },
      {},
      settings,
    );

    expect(choice.best?.name).to.equal('pve3');
    expect(reasons(choice)).to.deep.equal({
      pve1: 'pve1 is excluded',
      pve2: 'pve2 is being drained',
      pve4: 'pve4 has no room for its memory',
      pve5: 'pve5 is not available: the node is Offline',
    });
    expect(choose(cluster, { memoryBytes: gib(101) }).best).to.equal(undefined);
  });

  it('has the architecture of the guest it is to be like, or of most guests', () => {
    const arm = node('arm', { architecture: 'aarch64', cpuFlags: [] });
    const cluster = {
      ...uneven,
      nodes: [...uneven.nodes, arm],
      guests: [...uneven.guests, vm(104, 'arm', 1)],
    };
    const reason = 'its architecture is aarch64, and the guest needs x86_64';

    expect(reasons(choose(cluster, {})).arm).to.equal(`it might not run on the CPU of arm (${reason})`);
    expect(choose(cluster, { like: vm(104, 'arm', 1) }).best?.name).to.equal('arm');
  });

  it('offers the features of its CPU type', () => {
    const old = node('old', { cpuFlags: ['aes'] });
    const cluster = { ...uneven, nodes: [...uneven.nodes, old] };
    const like = vm(101, 'pve1', 1, 1, {
      examination: examined({ cpu: { kind: 'Named', type: 'x86-64-v3' } }),
    });

    expect(choose(cluster, { like }).best?.name).to.equal('pve2');
    expect(choose(cluster, {}).best?.name).to.equal('old');
  });

  it('has the storage, and room on it if the storage belongs to each node alone', () => {
    const storages = [
      { name: 'ceph', shared: true, nodes: ['pve2', 'pve3'] },
      {
        name: 'local-lvm',
        shared: false,
        nodes: THREE,
        fills: THREE.map((node) => ({
          node,
          totalBytes: gib(500),
          usedBytes: node === 'pve2' ? gib(400) : gib(100),
        })),
      },
    ];
    const cluster = { ...uneven, storages };

    const shared = choose(cluster, { disk: { storage: 'ceph', bytes: gib(100) } });
    expect(shared.best?.name).to.equal('pve2');
    expect(reasons(shared).pve1).to.equal("storage 'ceph', which holds its disk, is not available on pve1");
    const local = choose(cluster, { disk: { storage: 'local-lvm', bytes: gib(100) } });
    expect(local.best?.name).to.equal('pve3');
    expect(reasons(local).pve2).to.equal('storage local-lvm of pve2 has no space for its disks');
  });

  it('leaves room for the disks and respects the rules of those chosen before', () => {
    const like = vm(101, 'pve1', 1, 0, { ha: haService() });
    const apart = {
      hold: undefined,
      nativeRebalancing: false,
      rules: [{ kind: 'ResourceAffinity', name: 'apart', vmids: [101, 104], affinity: 'Negative' } as const],
      services: [],
    };
    const local = {
      name: 'local-lvm',
      shared: false,
      nodes: THREE,
      fills: THREE.map((node) => ({
        node,
        totalBytes: gib(500),
        usedBytes: node === 'pve3' ? gib(0) : gib(300),
      })),
    };
    const cluster = loaded(THREE, [vm(102, 'pve3', 30), like], { storages: [local] });
    const nodesFor = (given: Cluster, request: Partial<GuestRequest>) => {
      const wanted = { ...NOTHING, memoryBytes: gib(8), cpuCount: 4, ...request };
      const choices = chooseNodes(modelNewGuest(given, wanted, optimize()), 5, optimize());
      return choices.map(({ best }) => best?.name);
    };

    const disk = { storage: 'local-lvm', bytes: gib(100) };
    expect(nodesFor(cluster, { disk })).to.have.members(['pve1', 'pve2', 'pve3', 'pve3', 'pve3']);
    expect(nodesFor({ ...cluster, ha: apart }, { like })).to.deep.equal(['pve2', 'pve3', undefined]);
  });

  it('is where Proxmox HA keeps the guest together with others', () => {
    const like = vm(101, 'pve1', 40, 1, { ha: haService() });
    const cluster = loaded(THREE, [like, vm(102, 'pve2', 20, 1)], {
      ha: {
        hold: undefined,
        nativeRebalancing: false,
        rules: [{ kind: 'ResourceAffinity', name: 'together', vmids: [101, 103], affinity: 'Positive' }],
        services: [],
      },
    });
    const choice = choose(cluster, { like });

    expect(choice.best?.name).to.equal('pve1');
    expect(reasons(choice).pve3).to.equal('Proxmox HA would bring guest 101 to pve3 as well');
  });

  it('suits a guest like another: its size, tags, storages, hardware, machine and HA rules', () => {
    const like = vm(104, 'pve1', 2, 2, {
      tags: ['db'],
      memoryMaxBytes: gib(16),
      ha: haService(),
      examination: examined({
        allowedNodes: ['pve1'],
        volumes: [volume({ storage: 'ceph', inSnapshot: true })],
        needs: { ...NO_HARDWARE_NEEDS, vcpus: 4 },
        lacks: [{ node: 'pve3', kind: 'Machine', machine: '10.1', newest: '9.2' }],
      }),
    });
    const names = [...THREE, 'pve4', 'pve5'];
    const cluster = loaded(names, [like, vm(105, 'pve5', 1, 0, { tags: ['db'] })], {
      storages: [{ name: 'ceph', shared: true, nodes: ['pve1', 'pve2', 'pve3', 'pve5'] }],
      ha: {
        hold: undefined,
        nativeRebalancing: false,
        rules: [{ kind: 'ResourceAffinity', name: 'apart', vmids: [104, 106], affinity: 'Negative' }],
        services: [],
      },
    });
    const settings = optimize({
      placement: { rules: [rule('AntiAffinity', [], { name: 'db', tags: ['db'] })] },
    });
    const choice = choose(cluster, { memoryBytes: undefined, cpuCount: undefined, like }, settings);

    expect(choice.best).to.deep.equal({ name: 'pve2', cpuUsedShare: 2 / 32, memoryUsedShare: 0.16 });
    expect(reasons(choice)).to.deep.equal({
      pve1: "its HA rule 'apart' keeps it apart from guest 104 on pve1",
      pve3: 'its machine version 10.1 is newer than the QEMU of pve3 (9.2)',
      pve4: "storage 'ceph', which holds its scsi0, is not available on pve4",
      pve5: "rule 'db' of the policy keeps it apart from guest 105 on pve5",
    });
  });
});
