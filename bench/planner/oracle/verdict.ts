import type { Cluster, Guest } from '../../../src/balancing/model/cluster.ts';
import type { BalanceSettings } from '../../../src/balancing/model/plan.ts';
import { matchesAnyGlob } from '../../../src/lib/text/glob.ts';
import {
  type AdditiveCluster,
  cpusOf,
  createAdditiveCluster,
  isOnline,
  memoryTaken,
} from './additive-cluster.ts';
import { whyItMustNotEnter } from './may-enter.ts';
import { localVolumes, whyItMustStay } from './may-leave.ts';
import { requiredRules, violationsOf } from './placement-rules.ts';

/** The fields of a planned migration that the oracle evaluates. */
export interface OracleMigration {
  readonly vmid: number;
  readonly source: string;
  readonly target: string;
  readonly companions?: readonly { readonly vmid: number }[];
}

/** A plan's cost, results and errors. */
export interface Verdict {
  readonly moves: number;
  readonly memoryBytes: number;
  readonly localBytes: number;
  /** Moves that restart a running container. */
  readonly restarts: number;
  /** The copied bytes, plus 4 GiB per move and 4 GiB per restart. */
  readonly costBytes: number;
  readonly spreads: { readonly before: Spreads; readonly after: Spreads };
  /** Violations of required policy rules and strict HA rules. */
  readonly violations: { readonly before: number; readonly after: number };
  /** Guests on nodes that are to be drained. */
  readonly undrained: { readonly before: number; readonly after: number };
  /** Migrations that increased a rule's violations. */
  readonly worsened: readonly PlanViolation[];
  /** Migrations whose target lacked capacity. */
  readonly overRoom: readonly PlanViolation[];
  /** Migrations of an unmovable guest, or to a forbidden target. */
  readonly forbidden: readonly PlanViolation[];
  /** Moves of guests that the plan has moved before. */
  readonly again: number;
}

/** The highest node utilization minus the lowest, from 0 to 1. */
export interface Spreads {
  readonly cpu: number;
  readonly memory: number;
}

export interface PlanViolation {
  /** The position of the migration, from 0. */
  readonly position: number;
  readonly vmid: number;
  readonly what: string;
}

const MOVE_COST_BYTES = 4 * 2 ** 30;
const RESTART_COST_BYTES = 4 * 2 ** 30;

/** What a guest's migration costs besides its memory and disks. */
export function fixedCostBytes(guest: Guest): number {
  return MOVE_COST_BYTES + (mustRestart(guest) ? RESTART_COST_BYTES : 0);
}

function mustRestart({ type, status }: Guest): boolean {
  return type === 'lxc' && status === 'running';
}

/** The tolerance for rounding errors when memory is summed in a different order. */
const ROUNDING_BYTES = 1;

export type LocalBytes = (guest: Guest) => number;

/**
 * Replays a plan's migrations in order and evaluates them.
 *
 * @param localBytes Returns the disk bytes that a guest's migration copies. The default uses the cluster
 *   model.
 */
export function evaluatePlan(
  cluster: Cluster,
  settings: BalanceSettings,
  migrations: readonly OracleMigration[],
  localBytes: LocalBytes = localBytesOf(cluster),
): Verdict {
  const state = createAdditiveCluster(cluster);
  const rules = requiredRules(cluster, settings);
  const places = placesIn(cluster, state);
  const moment = { cluster, settings, rules, places };
  const total = () => rules.reduce((sum, rule) => sum + violationsOf(rule, places), 0);
  const before = {
    spreads: spreadsOf(cluster, settings, state),
    violations: total(),
    undrained: countUndrained(cluster, settings, state),
  };
  const worsened: PlanViolation[] = [];
  const overRoom: PlanViolation[] = [];
  const forbidden: PlanViolation[] = [];
  const moved = new Set<number>();
  const sum = { moves: 0, memoryBytes: 0, localBytes: 0, restarts: 0, again: 0 };

  function judgeGuest(
    position: number,
    vmid: number,
    { source, target }: OracleMigration,
    moving: ReadonlySet<number>,
  ): void {
    const guest = state.guest(vmid);
    const node = state.nodeOf(vmid);
    if (guest === undefined || node === undefined) {
      forbidden.push({ position, vmid, what: 'there is no such guest' });
      return;
    }
    if (node !== source) forbidden.push({ position, vmid, what: `it is on ${node}, not on ${source}` });
    const why =
      whyItMustStay(guest, node, cluster, settings, moving) ?? whyItMustNotEnter(guest, node, target, moment);
    if (why !== undefined) forbidden.push({ position, vmid, what: why });
    const missing = missingRoom(guest, target);
    if (missing > ROUNDING_BYTES)
      overRoom.push({ position, vmid, what: `${missing} bytes too few on ${target}` });
    state.move(vmid, target);
    if (moved.has(vmid)) sum.again += 1;
    moved.add(vmid);
    sum.memoryBytes += memoryTaken(guest);
    sum.localBytes += localBytes(guest);
    if (mustRestart(guest)) sum.restarts += 1;
  }

  function missingRoom(guest: Guest, target: string): number {
    const node = cluster.nodes.find(({ name }) => name === target);
    if (guest.status === 'stopped' || node === undefined || !isOnline(node)) return 0;
    const incoming = cluster.incoming
      .filter((each) => each.node === target)
      .reduce((bytes, each) => bytes + each.bytes, 0);
    const reserve = node.stats.memoryTotalBytes * settings.placement.memoryReserveFraction;
    const room = node.stats.memoryTotalBytes - state.load(target).memoryBytes - reserve - incoming;
    return Math.max(guest.memoryBytes, memoryTaken(guest)) - room;
  }

  for (const [position, migration] of migrations.entries()) {
    sum.moves += 1;
    const moving = new Set([migration.vmid, ...(migration.companions ?? []).map(({ vmid }) => vmid)]);
    const own = rules
      .filter(({ vmids }) => vmids.some((vmid) => moving.has(vmid)))
      .map((rule) => [rule, violationsOf(rule, places)] as const);
    for (const vmid of moving) judgeGuest(position, vmid, migration, moving);
    for (const [rule, violations] of own) {
      if (violationsOf(rule, places) > violations)
        worsened.push({ position, vmid: migration.vmid, what: `rule ${rule.name}` });
    }
  }

  return {
    ...sum,
    costBytes:
      sum.memoryBytes + sum.localBytes + sum.moves * MOVE_COST_BYTES + sum.restarts * RESTART_COST_BYTES,
    spreads: { before: before.spreads, after: spreadsOf(cluster, settings, state) },
    violations: { before: before.violations, after: total() },
    undrained: { before: before.undrained, after: countUndrained(cluster, settings, state) },
    worsened,
    overRoom,
    forbidden,
  };
}

export function localBytesOf({ storages }: Cluster): LocalBytes {
  return ({ examination }) =>
    examination?.kind === 'Examined'
      ? localVolumes(examination, storages)
          .filter(({ kind }) => kind === 'Disk')
          .reduce((sum, { bytes }) => (bytes === 'Unknown' ? sum : sum + bytes), 0)
      : 0;
}

function placesIn(cluster: Cluster, state: AdditiveCluster): (vmid: number) => readonly string[] {
  const elsewhere = new Map<number, string[]>();
  const note = (vmid: number, node: string) => elsewhere.set(vmid, [...(elsewhere.get(vmid) ?? []), node]);
  for (const { vmid, node } of [...cluster.unreadable, ...cluster.incoming]) note(vmid, node);
  for (const { vmid, node } of cluster.ha.services) if (state.nodeOf(vmid) === undefined) note(vmid, node);
  return (vmid) => {
    const node = state.nodeOf(vmid);
    const others = elsewhere.get(vmid) ?? [];
    return node === undefined ? others : [node, ...others];
  };
}

/** Returns the spreads over the participating nodes, without those being drained. */
function spreadsOf(cluster: Cluster, settings: BalanceSettings, state: AdditiveCluster): Spreads {
  const nodes = cluster.nodes
    .filter(isOnline)
    .filter(({ name }) => !matchesAnyGlob(settings.exclusions.nodes, name))
    .filter(({ name }) => !matchesAnyGlob(settings.placement.drainNodes, name));
  const spread = (shares: readonly number[]) =>
    shares.length === 0 ? 0 : Math.max(...shares) - Math.min(...shares);
  return {
    cpu: spread(nodes.map((node) => state.load(node.name).busyCpus / cpusOf(node))),
    memory: spread(nodes.map((node) => state.load(node.name).memoryBytes / node.stats.memoryTotalBytes)),
  };
}

function countUndrained(cluster: Cluster, { placement }: BalanceSettings, state: AdditiveCluster): number {
  return cluster.guests.filter(
    ({ vmid, template }) => !template && matchesAnyGlob(placement.drainNodes, state.nodeOf(vmid) ?? ''),
  ).length;
}
