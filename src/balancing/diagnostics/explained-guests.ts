import { formatBytes } from '../../lib/bytes.ts';
import { getOrCreate, indexBy, unique } from '../../lib/collections.ts';
import { companionsOf, examinationBlock, lackingPermissions } from '../constraints/guest-block.ts';
import { tieBlockEverywhere, toolTiesOf } from '../constraints/node-ties.ts';
import { persistentTargetBlock, whyNotATarget } from '../constraints/target-block.ts';
import { targetProfile } from '../constraints/target-profile.ts';
import { unsizedObstacles } from '../constraints/volumes.ts';
import {
  describeGuestBlock,
  describeTargetBlock,
  type GuestBlock,
  isAboutPermission,
  isAboutTarget,
} from '../model/block.ts';
import {
  type Cluster,
  examined,
  type Guest,
  type GuestType,
  onlineNodes,
  type UnavailableNode,
} from '../model/cluster.ts';
import { describeUnsizedDisks } from '../model/leftover-disks.ts';
import { byName, byVmid, groupPairs } from '../model/order.ts';
import { PERMISSIONS } from '../model/permissions.ts';
import { type BalanceSettings, type Plan, type SkippedGuest, targetsOf } from '../model/plan.ts';
import { adviseOnTools } from '../model/tool-ties.ts';
import { type ClusterIndex, indexCluster } from '../rules/cluster-index.ts';
import { dependsOnOtherGuests } from '../rules/rule-types.ts';

/** Why each guest of a cluster stays, and where it could go. */
export interface ExplainedGuests {
  /** The nodes, sorted by name. */
  readonly nodes: readonly ExplainedNode[];
  /** The guests, sorted by VMID. */
  readonly guests: readonly ExplainedGuest[];
}

/** The parts of a plan that say what happens to each guest. */
export type GuestDecisions = Pick<Plan, 'migrations' | 'skipped' | 'postponed'>;

export interface ExplainedNode {
  readonly name: string;
  /** Why the node accepts no guests, as a phrase that follows its name. */
  readonly closed?: string;
  readonly offline?: boolean;
}

export interface ExplainedGuest {
  readonly vmid: number;
  /** The type and the name are absent for an unreadable guest. */
  readonly type?: GuestType;
  readonly name?: string;
  readonly node: string;
  /** The configured memory, such as `8Gi`. Usage is not reported, because it changes at every evaluation. */
  readonly memory?: string;
  readonly tags: readonly string[];
  /** The name of the Kubernetes node that runs in the guest. */
  readonly kubernetesNode?: string;
  /**
   * The reason code for what happens to the guest. It is a `BlockKind` (possibly from a newer operator
   * version), or one of these:
   *
   * - `NotNeeded`: the guest can migrate, but that is unnecessary or would not improve the balance;
   * - `DailyLimitReached`: the guest would migrate if `maxMigrationsPerDay` allowed it;
   * - `Stopped`: the guest is stopped, so only a drain would migrate it;
   * - `Planned`: the plan migrates the guest;
   * - `Expired`: a view has found that the reported reason has ended. No report has this code.
   */
  readonly reason: string;
  /** A phrase with the details of the reason. */
  readonly detail?: string;
  /** When the reason expires, as an RFC 3339 time. */
  readonly until?: string;
  /** If another tool manages the guest, what a migration risks and how to allow it, in sentences. */
  readonly advice?: string;
  /** Set if the guest's configuration has not been read, so that `obstacles` may be incomplete. */
  readonly unexamined?: boolean;
  /** The node to which the plan migrates the guest. */
  readonly target?: string;
  /** The names of the required placement rules that apply to the guest. */
  readonly rules: readonly string[];
  /** The names of the HA rules that apply to the guest. */
  readonly haRules: readonly string[];
  /** Why the guest may not go to certain nodes. Guests in the same situation share one array. */
  readonly obstacles: readonly Obstacle[];
}

/** A reason why a guest may not go to certain nodes. */
export interface Obstacle {
  /** The reason as a phrase. It says "this node" instead of a node name, so that it fits all of `nodes`. */
  readonly detail: string;
  readonly nodes: readonly string[];
}

/**
 * Explains what the plan does with each guest, and why. The result should not change with every load
 * fluctuation, so a lack of free memory is not listed as an obstacle.
 */
export function explainGuests(
  cluster: Cluster,
  plan: GuestDecisions,
  settings: BalanceSettings,
): ExplainedGuests {
  return { nodes: explainNodes(cluster, settings), guests: [...explainOneByOne(cluster, plan, settings)] };
}

/** Explains which nodes accept no guests. A node's message changes only when its state does. */
export function explainNodes({ nodes }: Cluster, settings: BalanceSettings): readonly ExplainedNode[] {
  return nodes
    .map((node) => {
      const closed =
        node.availability === 'Online'
          ? whyNotATarget(node, settings)
          : UNAVAILABLE_REASONS[node.availability];
      return {
        name: node.name,
        ...(node.availability === 'Offline' && { offline: true }),
        ...(closed !== undefined && { closed }),
      };
    })
    .sort(byName);
}

export const UNAVAILABLE_REASONS: Readonly<Record<UnavailableNode['availability'], string>> = {
  Offline: 'is offline',
  Maintenance: 'is in maintenance',
  Unknown: 'cannot be read, so its load is unknown',
};

/** Yields the guests of `explainGuests` one at a time, so that the caller can do other work in between. */
export function* explainOneByOne(
  cluster: Cluster,
  plan: GuestDecisions,
  settings: BalanceSettings,
): Generator<ExplainedGuest, void, void> {
  const index = indexCluster(cluster, settings);
  const obstaclesOf = obstacleFinder(index);
  const targets = targetsOf(plan.migrations);
  const postponed = new Set(plan.postponed);
  // `NoGain` counts as not skipped, because the set of these guests changes with every load fluctuation.
  const blocked = plan.skipped.filter(({ block }) => block !== 'NoGain');
  const skips = indexBy(blocked, ({ vmid }) => vmid);
  const all = [...cluster.guests, ...cluster.unreadable].sort(byVmid);
  for (const guest of all) {
    if (!('type' in guest)) {
      const { vmid, node, detail } = guest;
      yield {
        vmid,
        node,
        reason: 'NotExamined',
        detail,
        unexamined: true,
        tags: [],
        rules: index.requiredRulesOf(vmid).map((rule) => rule.name),
        haRules: [],
        obstacles: NONE,
      };
      continue;
    }
    const { vmid, type, name, node, tags, ha, template, kubernetesNode } = guest;
    const skip = skips.get(vmid);
    const block = skip ? completeSkip(skip, guest, index) : skipFromExamination(guest, index);
    const advice = block && adviceFor(block.block, guest, index);
    yield {
      vmid,
      type,
      name,
      node,
      tags,
      ...(guest.memoryMaxBytes > 0 && { memory: formatBytes(guest.memoryMaxBytes) }),
      ...(kubernetesNode && { kubernetesNode: kubernetesNode.name }),
      ...reasonOf(guest, targets.get(vmid), block, postponed.has(vmid)),
      ...(advice && !targets.has(vmid) && { advice }),
      ...(!template && examined(guest) === undefined && { unexamined: true }),
      rules: index.requiredRulesOf(vmid).map((rule) => rule.name),
      haRules: ha ? [...new Set(index.rulesOf(vmid).map((rule) => rule.name))] : [],
      obstacles: template ? NONE : obstaclesOf(guest),
    };
  }
}

/** Returns the remedy for a block whose general meaning does not name it. */
function adviceFor(block: Skip['block'], guest: Guest, index: ClusterIndex): string | undefined {
  if (block === 'TiedToNode')
    return adviseOnTools([guest], toolTiesOf([guest], index.settings), index.settings);
  if (block !== 'StorageFull') return undefined;
  const targets = onlineNodes(index).filter(({ name }) => name !== guest.node);
  const keys = unique(targets.flatMap(({ name }) => unsizedObstacles([guest], name, index)));
  return keys.length > 0 ? `${describeUnsizedDisks(keys, "the target's storage")}.` : undefined;
}

type Skip = Pick<SkippedGuest, 'block' | 'reason' | 'until'>;

/**
 * Adds what a guest's configuration says to the plan's reason, which ends at a cooldown or a forbidden restart. Neither
 * is mentioned if the guest would stay anyway, for example because of a bind mount.
 */
function completeSkip(skip: Skip, guest: Guest, index: ClusterIndex): Skip {
  const examination = examined(guest);
  if (skip.block === 'CoolingDown') return skipFromExamination(guest, index) ?? skip;
  if (skip.block !== 'ContainerNeedsRestart' || examination === undefined) return skip;
  const block = examinationBlock(examination, guest, index);
  if (block === undefined) return skip;
  const further = describeGuestBlock(block);
  return { ...skip, reason: isAboutPermission(block.kind) ? `${skip.reason}; ${further}` : further };
}

/** Returns why a running guest cannot migrate, in case its configuration was read only after planning. */
function skipFromExamination(guest: Guest, index: ClusterIndex) {
  const examination = examined(guest);
  if (examination === undefined || guest.status === 'stopped') return undefined;
  const block = examinationBlock(examination, guest, index) ?? tieBlockEverywhere(guest, index);
  return block && { block: block.kind, reason: describeGuestBlock(block) };
}

function reasonOf(
  { status }: Guest,
  target: string | undefined,
  skip: Skip | undefined,
  isPostponed: boolean,
): Pick<ExplainedGuest, 'reason' | 'detail' | 'until' | 'target'> {
  if (target !== undefined) return { reason: 'Planned', target };
  if (skip === undefined) {
    if (isPostponed)
      return {
        reason: 'DailyLimitReached',
        detail: 'its migration has to wait for the daily limit (maxMigrationsPerDay)',
      };
    return { reason: status === 'stopped' ? 'Stopped' : 'NotNeeded' };
  }
  // Omit the detail if it is about one target, because the best target changes often. `obstacles` covers all
  // targets and is more stable.
  const { block, reason, until } = skip;
  return { reason: block, ...(!isAboutTarget(block) && { detail: reason }), ...(until && { until }) };
}

const NONE: readonly Obstacle[] = [];

/**
 * Describes why no setting lets a guest migrate to any node. The text names no volume, so that several guests
 * can share one `Obstacle`.
 */
function describeGlobalBlock({ kind }: GuestBlock): string {
  if (kind === 'StorageDisabled') return 'a storage of its disks is disabled or deleted';
  return kind === 'Passthrough'
    ? 'it uses devices of its own node'
    : 'it has volumes that only its own node has';
}

/** Names all the settings that a guest lacks, for a node that would otherwise take it. */
function describeLackingPermissions(guest: Guest, index: ClusterIndex): string {
  const fields = lackingPermissions(guest, index).map((each) => PERMISSIONS[each].field);
  return `it needs ${fields.join(' and ')}`;
}

/**
 * Returns a function that finds a guest's obstacles. It caches the result for guests in the same situation,
 * because a large cluster has a million guest-node pairs.
 */
function obstacleFinder(index: ClusterIndex): (guest: Guest) => readonly Obstacle[] {
  const known = new Map<string, readonly Obstacle[]>();
  const online = onlineNodes(index).toSorted(byName);
  const cpus = Math.min(...online.map(({ stats }) => stats.cpuThreads));
  const memoryBytes = Math.min(...online.map(({ stats }) => stats.memoryTotalBytes));

  function find(guest: Guest): readonly Obstacle[] {
    const examination = examined(guest);
    const globalBlock = examination && examinationBlock(examination, guest, index);
    const others = online.map(({ name }) => name).filter((name) => name !== guest.node);
    if (globalBlock && !isAboutPermission(globalBlock.kind))
      return others.length === 0 ? NONE : [{ detail: describeGlobalBlock(globalBlock), nodes: others }];
    const lacking = globalBlock && describeLackingPermissions(guest, index);
    const companions = companionsOf(guest, index);
    const blocked = online.flatMap((node) => {
      if (node.name === guest.node) return [];
      const block = persistentTargetBlock(guest, node, index, companions);
      const detail = block ? describeTargetBlock(block, 'that node') : lacking;
      return detail === undefined ? [] : [[detail, node.name] as const];
    });
    return blocked.length === 0
      ? NONE
      : [...groupPairs(blocked)].map(([detail, nodes]) => ({ detail, nodes }));
  }

  /** Returns the guest's cache key, or undefined if its targets depend on where other guests are. */
  function cacheKeyOf(guest: Guest): string | undefined {
    const { vmid, type, node, ha, cpuCount, memoryMaxBytes, replicationTargets } = guest;
    const rules = index.requiredRulesOf(vmid);
    const haRules = ha === undefined ? [] : index.rulesOf(vmid);
    const isBound = rules.some(dependsOnOtherGuests) || haRules.some((rule) => rule.kind !== 'NodeAffinity');
    if (isBound) return undefined;
    const size = cpuCount <= cpus && memoryMaxBytes <= memoryBytes ? '' : [type, cpuCount, memoryMaxBytes];
    const moves = haRules.length === 0 ? '' : [ha?.state, ha?.failback];
    const names = [rules, haRules].map((each) => each.map(({ name }) => name));
    return JSON.stringify([node, size, replicationTargets, moves, names]) + targetProfile(guest);
  }

  return (guest) => {
    const key = cacheKeyOf(guest);
    return key === undefined ? find(guest) : getOrCreate(known, key, () => find(guest));
  };
}
