import { companionsOf, lastingBlock } from '../constraints/guest-block.ts';
import { persistentTargetBlock } from '../constraints/target-block.ts';
import type { BlockKind } from '../model/block.ts';
import { type Cluster, examined, type Guest, type OnlineNode, onlineNodes } from '../model/cluster.ts';
import { isDrained, isExcludedNode } from '../model/exclusions.ts';
import type { BalanceSettings } from '../model/plan.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';

/** The settings that free a guest at a price, by the name under which a summary lists them. */
const ALLOWANCES = {
  Restart: { containers: 'Restart' },
  LocalDisks: { localDisks: true },
  Replicas: { replicatedDisks: true },
} as const satisfies Record<string, Partial<BalanceSettings>>;

export type Allowance = keyof typeof ALLOWANCES;

/** What keeps a guest on its node whatever is allowed. `Unexamined` means that this is unknown. */
export type Hold =
  | 'Unexamined'
  | 'Excluded'
  | 'Devices'
  | 'Volumes'
  | 'Backups'
  | 'Ties'
  | 'Rules'
  | 'NoTarget';

/** The kinds that are not listed here mean that no other node suits the guest. */
const HOLDS: Readonly<Partial<Record<BlockKind, Hold>>> = {
  NotExamined: 'Unexamined',
  RefusedByProxmox: 'Unexamined',
  HaUnclear: 'Unexamined',
  RuleUncertain: 'Unexamined',
  Excluded: 'Excluded',
  NodeExcluded: 'Excluded',
  Passthrough: 'Devices',
  LocalImage: 'Volumes',
  FixedDisk: 'Volumes',
  LocalSnapshot: 'Volumes',
  HaHeld: 'Rules',
  HaRebalancing: 'Rules',
  HaState: 'Rules',
  HaNodeAffinity: 'Rules',
  HaResourceAffinity: 'Rules',
  MovesWithOthers: 'Rules',
  OthersFollow: 'Rules',
  KeptTogether: 'Rules',
  KeptApart: 'Rules',
  PinnedElsewhere: 'Rules',
  LessEven: 'Rules',
  InNoDomain: 'Rules',
  FurtherApart: 'Rules',
};

/** How many running guests can move at all, whatever their load, their cooldowns and the free capacity. */
export interface Movability {
  readonly guests: number;
  /** The guests that were examined, and that some node could take. */
  readonly movable: number;
  /**
   * The other guests, the largest group first. `reasons` are the allowances that together would free a group, or one
   * hold. Allowances followed by `Unexamined` are needed, but may not be enough.
   */
  readonly others: readonly { readonly reasons: readonly string[]; readonly count: number }[];
}

/**
 * Counts the guests that can move, and finds out for the rest which settings would free them.
 * @param hasVmPreconditions Whether Proxmox reported where VMs may go. A configuration alone shows only what holds a VM.
 */
export function assessMovability(
  cluster: Cluster,
  settings: BalanceSettings,
  { hasVmPreconditions = true } = {},
): Movability {
  const isKnown = (guest: Guest) =>
    examined(guest) !== undefined && (hasVmPreconditions || guest.type === 'lxc');
  const index = indexCluster(cluster, settings);
  const targets = onlineNodes(cluster).filter(
    ({ name }) => !isExcludedNode(name, settings.exclusions) && !isDrained(name, settings.placement),
  );
  const all = [
    ...cluster.guests
      .filter(({ status, template }) => status === 'running' && !template)
      .map((guest) => reasonsOf(guest, index, { targets, isKnown })),
    ...cluster.unreadable.map(() => ['Unexamined']),
  ];
  const held = all.filter((reasons) => reasons.length > 0);
  return {
    guests: all.length,
    movable: all.length - held.length,
    others: [...Map.groupBy(held, String)]
      .sort(([left, some], [right, others]) => others.length - some.length || (left < right ? -1 : 1))
      .map(([, group]) => ({ reasons: group[0] ?? [], count: group.length })),
  };
}

interface Surroundings {
  readonly targets: readonly OnlineNode[];
  readonly isKnown: (guest: Guest) => boolean;
}

/** Grants one allowance after another, until the guest is free or something else holds it. */
function reasonsOf(
  guest: Guest,
  index: ClusterIndex,
  surroundings: Surroundings,
  granted: readonly Allowance[] = [],
): readonly (Allowance | Hold)[] {
  const block = lastingBlock(guest, index);
  const grant = (allowance: Allowance) => {
    const settings = { ...index.settings, ...ALLOWANCES[allowance] };
    return reasonsOf(guest, { ...index, settings }, surroundings, [...granted, allowance]);
  };
  if (block?.kind === 'ContainerNeedsRestart') return grant('Restart');
  if (block?.kind === 'LocalDisk') return grant(block.isReplicated ? 'Replicas' : 'LocalDisks');
  const hold =
    block === undefined ? targetHold(guest, index, surroundings) : holdOf(block.kind, guest, index);
  if (hold === undefined) return granted;
  return hold === 'Unexamined' ? [...granted, hold] : [hold];
}

function targetHold(guest: Guest, index: ClusterIndex, { targets, isKnown }: Surroundings): Hold | undefined {
  const companions = companionsOf(guest, index);
  let hold: Hold | undefined;
  for (const target of targets) {
    if (target.name === guest.node) continue;
    const block = persistentTargetBlock(guest, target, index, companions);
    if (block === undefined) return [guest, ...companions].every(isKnown) ? undefined : 'Unexamined';
    // One target that might take the guest is enough to leave the answer open.
    const here = holdOf(block.kind, guest, index);
    if (hold === undefined || here === 'Unexamined') hold = here;
  }
  return hold ?? 'NoTarget';
}

function holdOf(kind: BlockKind, guest: Guest, { settings }: ClusterIndex): Hold {
  if (kind !== 'TiedToNode') return HOLDS[kind] ?? 'NoTarget';
  const ties = (examined(guest)?.ties ?? []).filter(
    (tie) => tie.harm !== 'Unread' && !settings.ignoredTies?.includes(tie.kind),
  );
  if (ties.length === 0) return 'Unexamined';
  return ties.every((tie) => tie.kind === 'BackupJob') ? 'Backups' : 'Ties';
}
