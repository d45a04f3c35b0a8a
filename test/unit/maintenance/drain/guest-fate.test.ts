import { expect } from 'chai';
import { BLOCK_REASONS } from '../../../../src/api/block-reasons.ts';
import type { NodeMaintenanceSpec } from '../../../../src/api/generated/node-maintenance.ts';
import { mobilityOf } from '../../../../src/balancing/constraints/mobility.ts';
import {
  type BlockKind,
  type GuestBlock,
  type TargetBlock,
  traitsOfGuestBlock,
  traitsOfTargetBlock,
} from '../../../../src/balancing/model/block.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { ExaminedGuest } from '../../../../src/balancing/model/guest-examination.ts';
import type { HaRule } from '../../../../src/balancing/model/high-availability.ts';
import type { PlacementRule } from '../../../../src/balancing/model/placement.ts';
import type { BlockNature } from '../../../../src/balancing/model/reason-row.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { type Fate, fateOf } from '../../../../src/maintenance/drain/guest-fate.ts';
import {
  absentNode,
  cluster,
  examined,
  gib,
  guest,
  haService,
  NO_HA,
  NO_HARDWARE_NEEDS,
  type NodeTraits,
  node,
  volume,
} from '../../../support/balancing/cluster-model.ts';
import { type OptimizeTraits, optimize, rule } from '../../../support/balancing/placement-settings.ts';

/** What differs from a cluster in which guest 101 is free to move from pve1 to pve2. */
interface Situation {
  readonly guest?: Partial<Guest>;
  readonly target?: NodeTraits;
  readonly others?: readonly Guest[];
  readonly cluster?: Partial<Cluster>;
  readonly settings?: OptimizeTraits;
}

/** A block that only the planner detects, because it concerns load, history or Kubernetes. */
type PlannerBlock = { readonly ofGuest: GuestBlock } | { readonly ofTarget: TargetBlock };

const SPEC = {
  action: 'Reboot',
  guestsThatCannotMove: 'Shutdown',
  haGuestsThatCannotMove: 'Shutdown',
} as NodeMaintenanceSpec;
const BOTH = ['pve1', 'pve2'];
const LOCAL = volume({ storage: 'local', local: true, replicated: false });
const ha = haService();

const found = (traits: Partial<ExaminedGuest>, settings: OptimizeTraits = {}): Situation => ({
  guest: { examination: examined(traits) },
  settings,
});
const ruled = (each: PlacementRule, ...others: readonly Guest[]): Situation => ({
  others,
  settings: { placement: { rules: [each] } },
});
const haRuled = (rules: readonly HaRule[], ...others: readonly Guest[]): Situation => ({
  guest: { ha },
  others,
  cluster: { ha: { ...NO_HA, rules } },
});
const prefersPve1 = (vmid: number, strict = false): HaRule => ({
  kind: 'NodeAffinity',
  name: 'home',
  vmids: [vmid],
  nodes: [{ name: 'pve1', priority: 1 }],
  strict,
  affinity: 'Positive',
});
const APART: HaRule = { kind: 'ResourceAffinity', name: 'apart', vmids: [101, 102], affinity: 'Negative' };

type Row = readonly [BlockNature, Situation | PlannerBlock];

const ROWS: Readonly<Record<BlockKind, Row>> = {
  Excluded: ['Excluded', { guest: { tags: ['pve-cslb-ignore'] } }],
  NodeExcluded: ['Excluded', { settings: { exclusions: { nodes: ['pve1'] } } }],

  Template: ['Passing', { guest: { template: true } }],
  NodeUnavailable: ['Passing', { cluster: { nodes: [absentNode('pve1', 'Unknown'), node('pve2')] } }],
  NotRunning: ['Passing', { guest: { status: 'paused' } }],
  Locked: ['Passing', { guest: { lock: 'backup' } }],
  BusyWithTask: ['Passing', { guest: { activeTask: 'vzdump' } }],
  CoolingDown: ['Passing', { guest: { cooldownUntil: '2026-01-01T00:00:00Z' } }],
  Settling: ['Passing', { guest: { settling: true } }],
  HaHeld: ['Passing', { guest: { ha }, cluster: { ha: { ...NO_HA, hold: 'it is disarmed' } } }],
  HaUnclear: ['Passing', { guest: { ha: haService({ fault: 'its rules are unknown' }) } }],
  HaState: ['Passing', { guest: { ha: haService({ state: 'migrate' }) } }],
  RefusedByProxmox: ['Passing', { guest: { examination: { kind: 'Refused', detail: 'no' } } }],
  NotExamined: ['Passing', { guest: { examination: { kind: 'Unread', detail: 'timeout' } } }],
  TargetUnavailable: ['Passing', { target: { uptimeSeconds: 10 } }],
  RuleUncertain: [
    'Passing',
    {
      ...ruled(rule('AntiAffinity', [101], { tags: ['db'] })),
      cluster: { unreadable: [{ vmid: 102, node: 'pve2', detail: 'timeout' }] },
    },
  ],
  HardToMigrate: ['Passing', { ofGuest: { kind: 'HardToMigrate', until: '' } }],
  KubernetesNode: ['Passing', { ofGuest: { kind: 'KubernetesNode', name: 'worker', why: 'is cordoned' } }],
  MovedBack: ['Passing', { ofGuest: { kind: 'MovedBack', user: 'terraform@pve', until: '' } }],
  BreaksPreferredRule: ['Lasting', { ofTarget: { kind: 'BreaksPreferredRule', rule: 'db' } }],
  JoinsControlPlane: ['Lasting', { ofTarget: { kind: 'JoinsControlPlane', partner: 102 } }],
  LeftLately: ['Passing', { ofTarget: { kind: 'LeftLately', until: '2026-01-06T12:00:00Z' } }],
  NoGain: ['Passing', { ofTarget: { kind: 'NoGain' } }],

  NoRoom: ['Capacity', { target: { memoryUsedGib: 100 } }],
  StorageFull: ['Capacity', found({ volumes: [{ ...LOCAL, bytes: gib(90) }] }, { localDisks: true })],
  Overcommitted: ['Capacity', { ofTarget: { kind: 'Overcommitted' } }],

  HaNodeAffinity: ['LeftToHa', haRuled([prefersPve1(101)])],
  HaRebalancing: ['LeftToHa', { guest: { ha }, cluster: { ha: { ...NO_HA, nativeRebalancing: true } } }],

  ContainerNeedsRestart: ['Lasting', { guest: { type: 'lxc' } }],
  LocalDisk: ['Lasting', found({ volumes: [LOCAL] })],
  Passthrough: ['Lasting', found({ devices: ['hostpci0'] })],
  TiedToNode: [
    'Lasting',
    found({ ties: [{ kind: 'LocalNetwork', harm: 'Outage', detail: 'vmbr1 has no uplink', nodes: BOTH }] }),
  ],
  LocalImage: ['Lasting', found({ volumes: [{ ...LOCAL, kind: 'Image' }] })],
  FixedDisk: ['Lasting', found({ volumes: [{ ...LOCAL, fixed: 'LinkedClone' }] })],
  StorageDisabled: [
    'Lasting',
    found({ storageFaults: [{ storage: 'old', state: 'Disabled', keys: ['unused0'] }] }),
  ],
  LocalSnapshot: ['Lasting', found({ volumes: [{ ...LOCAL, inSnapshot: true }] }, { localDisks: true })],
  StorageUnavailable: ['Lasting', found({ volumes: [volume({ storage: 'only1' })] })],
  NotReplicated: ['Lasting', { guest: { replicationTargets: ['pve9'] } }],
  TargetNotAllowed: ['Lasting', found({ allowedNodes: [] })],
  CpuIncompatible: [
    'Lasting',
    { target: { cpuFlags: ['sse2'] }, ...found({ cpu: { kind: 'Host', type: 'host' } }) },
  ],
  QemuTooOld: [
    'Lasting',
    found({ lacks: [{ kind: 'Machine', node: 'pve2', machine: '10.1', newest: '9.2' }] }),
  ],
  ReleaseTooOld: [
    'Lasting',
    { target: { pveVersion: '8.4.14' }, ...found({ neededRelease: { release: '9.1', option: 'env' } }) },
  ],
  TooFewCpus: ['Lasting', { target: { cpuThreads: 2 } }],
  TooLittleMemory: ['Lasting', { target: { memoryTotalBytes: gib(2) } }],
  HardwareMissing: ['Lasting', found({ needs: { ...NO_HARDWARE_NEEDS, cpus: 64 } })],
  NetworkMissing: ['Lasting', found({ lacks: [{ kind: 'Network', node: 'pve2', network: 'vmbr1' }] })],
  MovesWithOthers: [
    'Lasting',
    {
      ...haRuled([{ ...APART, affinity: 'Positive' }], guest(102, 'pve1', { ha, type: 'lxc' })),
      guest: { ha, examination: examined({ dependents: ['ct:102'] }) },
    },
  ],
  OthersFollow: ['Lasting', haRuled([APART, prefersPve1(102)], guest(102, 'pve2', { ha }))],
  HaResourceAffinity: ['Lasting', haRuled([APART], guest(102, 'pve2', { ha }))],
  PinnedElsewhere: ['Lasting', ruled(rule('Pin', [101], { nodes: ['pve1'] }))],
  KeptTogether: ['Lasting', ruled(rule('Affinity', [101, 102]), guest(102, 'pve1'))],
  KeptApart: ['Lasting', ruled(rule('AntiAffinity', [101, 102]), guest(102, 'pve2'))],
  LessEven: ['Lasting', ruled(rule('Spread', [101, 102]), guest(102, 'pve2'))],
  InNoDomain: [
    'Lasting',
    {
      others: [guest(102, 'pve1')],
      settings: {
        placement: {
          rules: [rule('AntiAffinity', [101, 102], { acrossDomains: true })],
          domains: [{ name: 'cellar', nodes: ['pve1'] }],
        },
      },
    },
  ],
  FurtherApart: ['Lasting', ruled(rule('Affinity', [101, 102, 103]), guest(102, 'pve1'), guest(103, 'pve9'))],
};

/** The situations in which a block's details give it another nature than its kind usually has. */
const EXCEPTIONS: readonly (readonly [string, BlockKind, BlockNature, Situation])[] = [
  [
    'it uses a storage that the token cannot see',
    'StorageUnavailable',
    'Passing',
    found({ volumes: [volume({ storage: 'hidden' })] }),
  ],
  [
    'it uses a storage that is inactive on the target',
    'StorageUnavailable',
    'Passing',
    found({ volumes: [volume({ storage: 'nas' })] }),
  ],
  [
    'a strict HA rule allows it on no other node',
    'HaNodeAffinity',
    'Lasting',
    haRuled([prefersPve1(101, true)]),
  ],
];

/** The fate of a guest in a reboot that may shut down every guest which cannot move, while HA freezes its guests. */
const FATES: Readonly<Record<BlockNature, Fate['kind']>> = {
  Passing: 'Stays',
  Capacity: 'Stays',
  Excluded: 'Stays',
  LeftToHa: 'ShutDown',
  Lasting: 'ShutDown',
};

const RESULTS: Readonly<Record<Fate['kind'], string>> = {
  Stays: 'is not marked for shutdown',
  ShutDown: 'is marked for shutdown',
  LeftToHa: 'is moved by HA',
};

/** Returns the first sentence of a block's description as a clause, followed by the block's name. */
function causeOf(kind: BlockKind): string {
  const sentence = BLOCK_REASONS[kind].replace(/\.( .*)?$/, '');
  return `${sentence.replace(/^(?!HA |Proxmox )./, (first) => first.toLowerCase())} (${kind})`;
}

function judge(kind: BlockKind, situation: Situation) {
  const subject = guest(101, 'pve1', { examination: examined(), ...situation.guest });
  const model = cluster({
    nodes: [node('pve1'), node('pve2', situation.target)],
    guests: [subject, ...(situation.others ?? [])],
    storages: [
      {
        name: 'local',
        shared: false,
        nodes: BOTH,
        fills: [{ node: 'pve2', totalBytes: gib(100), usedBytes: gib(20) }],
      },
      { name: 'only1', shared: true, nodes: ['pve1'] },
      { name: 'nas', shared: true, nodes: ['pve1'], inactiveNodes: ['pve2'] },
    ],
    ...situation.cluster,
  });
  const index = indexCluster(model, optimize(situation.settings));
  const { nature, block } = mobilityOf(subject, index, { kind: 'Now', nodesThatMayBeOff: [] });
  const fate = fateOf(
    subject,
    { block: kind, reason: '' },
    { spec: SPEC, haOnReboot: 'Freeze', index, degradedNodes: [], drainCommand: 'drain' },
  );
  return { block, nature, fate: fate.kind };
}

describe('in a reboot that may shut guests down, a guest', () => {
  for (const [kind, [nature, cause]] of Object.entries(ROWS) as [BlockKind, Row][]) {
    if ('ofGuest' in cause || 'ofTarget' in cause) {
      it(`${RESULTS.Stays} if the planner finds that ${causeOf(kind)}`, () => {
        const traits =
          'ofGuest' in cause ? traitsOfGuestBlock(cause.ofGuest) : traitsOfTargetBlock(cause.ofTarget);
        expect(traits.nature).to.equal(nature);
        expect(judge(kind, {})).to.include({ nature: 'Free', fate: 'Stays' });
      });
      continue;
    }
    // A shutdown is already the alternative to copying the guest's disks.
    const fate = kind === 'StorageFull' ? 'ShutDown' : FATES[nature];
    it(`${RESULTS[fate]} if ${causeOf(kind)}`, () => {
      expect(judge(kind, cause)).to.deep.equal({ block: kind, nature, fate });
    });
  }

  for (const [title, kind, nature, situation] of EXCEPTIONS) {
    it(`${RESULTS[FATES[nature]]} if ${title}`, () => {
      expect(judge(kind, situation)).to.deep.equal({ block: kind, nature, fate: FATES[nature] });
    });
  }
});
