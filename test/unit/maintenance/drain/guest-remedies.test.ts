import { expect } from 'chai';
import type { BlockKind } from '../../../../src/balancing/model/block.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { fateOf } from '../../../../src/maintenance/drain/guest-fate.ts';
import { haService, NO_HA, node, volume } from '../../../support/balancing/cluster-model.ts';
import { type DrainTraits, drainQuestion } from '../../../support/maintenance/decided-drain.ts';
import {
  container,
  liveVm,
  localVm,
  MOVES,
  SHUTDOWN,
  withRoom,
} from '../../../support/maintenance/tight-cluster.ts';

interface Situation extends DrainTraits {
  /** Why the plan does not move the guest. */
  readonly block?: BlockKind;
  readonly cluster?: Partial<Cluster>;
}

function fateIn(guest: Guest, { block = 'NoGain', cluster: changes, ...traits }: Situation) {
  const cluster = withRoom([9, 9], [guest], changes);
  const {
    spec,
    settings,
    survey: { impact, degradedNodes },
  } = drainQuestion(cluster, traits);
  const scope = {
    spec,
    haOnReboot: impact.haOnReboot,
    degradedNodes,
    drainCommand: 'drain',
    index: indexCluster(cluster, settings),
  };
  const fate = fateOf(guest, { block, reason: 'as planned' }, scope);
  return { kind: fate.kind, ...(fate.kind !== 'LeftToHa' && fate.stay) };
}

const ha = haService();
const withDevice = (traits: Partial<Guest> = {}) => liveVm(101, 1, traits, { devices: ['hostpci0'] });
const DRAIN: Situation = { spec: { action: 'Drain' } };
const FAILOVER: Situation = { haOnReboot: 'Failover' };

describe('fateOf keeps a guest on its node, and advises', () => {
  const UNREAD_TIE = {
    ties: [{ kind: 'LocalNetwork', harm: 'Unread', detail: '', nodes: ['pve2', 'pve3'] }],
  } as const;
  const CASES: readonly (readonly [string, Guest, Situation, readonly string[]])[] = [
    ['a VM with a device', withDevice(), {}, ['ShutDownGuests']],
    ['a VM with a device in a Drain', withDevice(), DRAIN, ['ActOnGuests']],
    [
      'a stopped VM with a device',
      withDevice({ status: 'stopped' }),
      { spec: { ...SHUTDOWN, action: 'Drain' } },
      ['ActOnGuests'],
    ],
    ['a VM whose ties could not be read', liveVm(101, 1, {}, UNREAD_TIE), { spec: SHUTDOWN }, ['Wait']],
    [
      'a VM with unread ties that may only return home',
      liveVm(101, 1, { homeNode: 'pve9', onlyTargets: [] }, UNREAD_TIE),
      DRAIN,
      ['ActOnGuests'],
    ],
    ['an HA VM with a device', withDevice({ ha }), {}, ['ShutDownHaGuests']],
    ['an HA VM that would fail over', withDevice({ ha }), FAILOVER, ['LetHaFreeze', 'ShutDownHaGuests']],
    [
      'an HA VM that may go down, but would fail over',
      withDevice({ ha }),
      { ...FAILOVER, spec: { haGuestsThatCannotMove: 'Shutdown' } },
      ['LetHaFreeze'],
    ],
    ['a container', container(101, 1), {}, ['RestartContainers']],
    ['a local disk', localVm(101, 1), {}, ['ShutDownGuests']],
    ['a local disk in a Drain', localVm(101, 1), DRAIN, ['CopyLocalDisks']],
    ['the local disk of a VM that would fail over', localVm(101, 1, 1, { ha }), FAILOVER, ['CopyLocalDisks']],
    ['a container that is too large', container(101, 30), { spec: MOVES }, ['ShutDownGuests']],
    ['a VM that is too large', liveVm(101, 30), {}, ['FreeCapacity']],
    ['a container that is free to move', container(101, 1), { spec: SHUTDOWN }, ['Wait']],
    [
      'a VM that HA balances, in a Drain',
      liveVm(101, 1, { ha }),
      { ...DRAIN, cluster: { ha: { ...NO_HA, nativeRebalancing: true } } },
      ['UseHaMaintenance'],
    ],
  ];
  for (const [title, guest, situation, remedies] of CASES)
    it(`${remedies.join(' and ')} for ${title}`, () =>
      expect(fateIn(guest, situation)).to.deep.include({ kind: 'Stays', remedies }));
});

describe('a VM with a local disk and no permission to copy it', () => {
  it('is offered that permission beside a shutdown in a reboot if the disk fits on another node', () => {
    expect(fateIn(localVm(101, 1), {})).to.deep.include({ permissions: ['CopyLocalDisks'] });
  });

  it('is offered only a shutdown in a reboot if the disk fits on no other node', () => {
    const fate = fateIn(localVm(101, 1, 90), {});
    expect(fate)
      .to.deep.include({ remedies: ['ShutDownGuests'] })
      .and.not.have.property('permissions');
  });

  it('is offered no shutdown in a Drain, even if the disk fits on no other node', () => {
    expect(fateIn(localVm(101, 1, 90), DRAIN)).to.deep.include({ remedies: ['CopyLocalDisks'] });
  });
});

describe('a guest that no permission frees in a Drain', () => {
  it('is told every change that it needs, each with its remedy', () => {
    const disk = volume({ key: 'ide2', kind: 'Image', storage: 'local', local: true });
    const { phrase } = fateIn(liveVm(101, 1, {}, { devices: ['hostpci0'], volumes: [disk] }), DRAIN);
    expect(phrase).to.include('hostpci0').and.include('ide2');
    expect(phrase).to.match(/\. [Rr]emove the device .+ Remove that volume .+ shared storage$/);
  });

  it('is told its reason although it has not been examined', () => {
    const guests = { vmids: [101], tags: [], pools: [] };
    const pin = { name: 'on-pve1', type: 'Pin', guests, nodes: ['pve1'], enforcement: 'Required' } as const;
    const { phrase } = fateIn(liveVm(101, 1, { examination: undefined }), {
      ...DRAIN,
      placement: { rules: [pin] },
    });
    expect(phrase).to.include('Add nodes to the rule');
  });
});

describe('a guest whose backup job ties it to its node in a Drain', () => {
  const ties = [
    { kind: 'BackupJob', harm: 'Later', detail: 'it would miss its backups', nodes: ['pve2', 'pve3'] },
  ] as const;

  it('needs only the consent to that kind of tie if it is a VM', () => {
    const fate = fateIn(liveVm(101, 1, {}, { ties }), DRAIN);
    expect(fate).to.deep.include({ kind: 'Stays', remedies: ['IgnoreTies'], ignoreTies: ['BackupJob'] });
    expect(fate.phrase).to.match(/^it would miss its backups \(.*BackupJob.* would allow the move\)$/);
  });

  it('is told at once that it needs a restart too if it is a container', () => {
    const fate = fateIn(liveVm(101, 1, { type: 'lxc' }, { ties }), DRAIN);
    expect(fate.remedies).to.deep.equal(['IgnoreTies', 'RestartContainers']);
    expect(fate.phrase).to.match(/would allow the move\), and .*restart/);
  });
});

describe('fateOf after a reboot has cost pve2 a bridge', () => {
  const needingBridge = (size: number) =>
    liveVm(101, size, {}, { lacks: [{ kind: 'Network', node: 'pve2', network: 'vmbr1' }] });
  const CASES: readonly (readonly [string, Guest, Situation, string])[] = [
    [
      'has no other target',
      needingBridge(1),
      { cluster: { nodes: [node('pve1'), node('pve2')] } },
      'NodeDegraded',
    ],
    ['is too large for pve3', needingBridge(30), {}, 'NodeDegraded'],
    ['does not fit beside the others', needingBridge(1), { block: 'NoRoom' }, 'NodeDegraded'],
    ['can move to pve3', needingBridge(1), {}, 'GuestsLeft'],
  ];
  for (const [title, guest, situation, reason] of CASES)
    it(`keeps a guest that ${title} running, with the reason ${reason}`, () => {
      const traits = { spec: { guestsThatMayShutDown: [101] }, survey: { degradedNodes: ['pve2'] } };
      expect(fateIn(guest, { ...traits, ...situation })).to.include({ kind: 'Stays', reason });
    });
});

describe('the phrase of fateOf', () => {
  for (const [title, guest, situation, phrase] of [
    ['names the memory that a guest needs', liveVm(101, 30), {}, / of 30Gi$/],
    [
      'names no memory for a disk that is too large',
      localVm(101, 3, 90),
      { spec: MOVES },
      /^(?!.* of 3Gi).*local/,
    ],
    [
      'names both obstacles of a container with a local disk',
      localVm(101, 1, 1, { type: 'lxc' }),
      DRAIN,
      /restart.*, and .*local/,
    ],
    ['names a single obstacle once', localVm(101, 1), DRAIN, /^(?!(.*), and \1$).*local/],
  ] as const)
    it(title, () => expect(fateIn(guest, situation).phrase).to.match(phrase));
});

describe('the reason of a guest that an exclusion keeps on its node', () => {
  it('names the tag pve-cslb-stay if the guest is excluded', () => {
    expect(fateIn(liveVm(101, 1, { tags: ['pve-cslb-ignore'] }), {}).phrase).to.equal(
      'excluded by its tag pve-cslb-ignore; with the tag pve-cslb-stay instead, only a maintenance may move it or shut it down',
    );
  });

  it('also names duringMaintenance if only the list of a policy excludes the guest', () => {
    const guest = liveVm(101, 1);
    const cluster = withRoom([9, 9], [guest]);
    const { spec, settings } = drainQuestion(cluster, {});
    const index = indexCluster(cluster, {
      ...settings,
      exclusions: { ...settings.exclusions, vmids: [101] },
    });
    const scope = { spec, index, haOnReboot: 'Freeze', degradedNodes: [], drainCommand: 'drain' } as const;
    expect(fateOf(guest, { block: 'Excluded', reason: '' }, scope))
      .to.have.nested.property('stay.phrase')
      .that.includes(
        'with exclusions.duringMaintenance: Migrate in each policy that excludes it, or with the tag',
      );
  });

  for (const [subject, nodes, phrase] of [
    ['its node is', ['pve1'], 'its node is excluded by the policy'],
    ['only its targets are', ['pve2', 'pve3'], 'no other node may take it'],
  ] as const) {
    it(`names no tag if ${subject} excluded`, () => {
      const guest = liveVm(101, 1);
      const cluster = withRoom([9, 9], [guest]);
      const { spec, settings } = drainQuestion(cluster, {});
      const index = indexCluster(cluster, { ...settings, exclusions: { ...settings.exclusions, nodes } });
      const scope = { spec, index, haOnReboot: 'Freeze', degradedNodes: [], drainCommand: 'drain' } as const;
      expect(fateOf(guest, { block: 'NodeExcluded', reason: '' }, scope)).to.nested.include({
        'stay.phrase': phrase,
      });
    });
  }
});
