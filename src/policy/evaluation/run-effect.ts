import type { BalancePolicyStatus, HistoryEntry } from '../../api/generated/balance-policy.ts';
import type { NodeRole, Plan } from '../../balancing/model/plan.ts';
import { formatPercent } from '../../lib/percent.ts';
import { movedGuests } from '../../migrations/record/companions.ts';
import { belongsToPlan } from '../../migrations/record/migration-record.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import type { ListedMigration } from '../../proxmox/inventory/listed-migrations.ts';
import type { Policy, PolicyUpdate } from '../policy.ts';
import { predatesSpec, statedDigest } from './approval.ts';

/** Records the imbalance before and after each run (docs/development/decisions/cluster-history.md#the-effect-of-a-run). */

/** A later figure would say more about the guests' load than about the run. */
const MAX_DELAY_MS = 3_600_000;

/** Whether the imbalance includes a node in this role. */
const IS_COMPARED: Readonly<Record<NodeRole, boolean>> = {
  Source: true,
  Target: true,
  Neutral: true,
  Overloaded: true,
  Excluded: false,
  Maintenance: false,
  Offline: false,
  Unknown: false,
};

type Loads = Pick<Plan, 'imbalance' | 'imbalanceByUse' | 'nodes'>;

/** What an evaluation or a refresh has read while no migration was in flight. */
export interface EffectReading {
  readonly plan: Loads;
  readonly inventory: Pick<Inventory, 'proxmoxTime' | 'listedMigrations'>;
  readonly isMaintaining: boolean;
}

/** Notes the imbalance with which the plan `id` starts, if one does. */
export function noteRunStart(policy: Policy, id: string | undefined, loads: Loads): PolicyUpdate {
  const value = comparableImbalance(loads);
  if (id === undefined || value === undefined) return (status) => status;
  const start = { imbalance: formatPercent(value), nodeCount: countComparedNodes(loads) };
  return (status) => ({ ...status, unmeasuredRun: { id, specDigest: statedDigest(policy), ...start } });
}

/** Gives the last run's successful migrations their `imbalance`, unless the two figures cannot be compared. */
export function withRunEffect(
  status: BalancePolicyStatus,
  policy: Policy,
  { plan, inventory, isMaintaining }: EffectReading,
): BalancePolicyStatus {
  const { unmeasuredRun: run, ...otherFields } = status;
  if (run === undefined) return status;
  const { history = [] } = status;
  const entries = history.filter((entry) => belongsToPlan(entry, run.id));
  const isRecent = entries.some((entry) => longestTimeSince(entry, inventory) <= MAX_DELAY_MS);
  const isDisturbed = isMaintaining || haveOthersMigrated(entries, history, inventory);
  if (!isRecent || predatesSpec(run, policy) || isDisturbed) return otherFields;
  const value = comparableImbalance(plan);
  // A node without statistics may have them at the next reading.
  if (value === undefined || countComparedNodes(plan) !== run.nodeCount)
    return plan.nodes.some(({ role }) => role === 'Unknown') ? status : otherFields;
  const imbalance = { before: run.imbalance, after: formatPercent(value) };
  const withEffect = (entry: HistoryEntry) =>
    entries.includes(entry) && entry.outcome === 'Succeeded' ? { ...entry, imbalance } : entry;
  return { ...otherFields, history: history.map(withEffect) };
}

/**
 * Whether somebody else has migrated a guest since the run started its last migration. Proxmox's task list tells,
 * because it also has the migrations of a maintenance that has ended or was deleted.
 */
function haveOthersMigrated(
  runEntries: readonly HistoryEntry[],
  history: readonly HistoryEntry[],
  { listedMigrations }: EffectReading['inventory'],
): boolean {
  const lastStart = Math.max(...runEntries.map(({ startTime = '' }) => Date.parse(startTime) || 0));
  const ownEntries = history.filter(({ endTime }) => Date.parse(endTime) >= lastStart);
  const isOwn = ({ vmid, source }: ListedMigration) =>
    ownEntries.some(
      (entry) => entry.source === source && movedGuests(entry).some((guest) => guest.vmid === vmid),
    );
  return listedMigrations.some(
    (task) => task.state === 'Succeeded' && task.startTime >= lastStart && !isOwn(task),
  );
}

/** Returns the imbalance by real use. Load averages lag, and a plan shows them only while no node is overloaded. */
function comparableImbalance({ imbalance, imbalanceByUse }: Loads): number | undefined {
  return imbalanceByUse ?? imbalance.value;
}

function countComparedNodes({ nodes }: Loads): number {
  return nodes.filter(({ role }) => IS_COMPARED[role]).length;
}

/**
 * Returns how many milliseconds ago a migration has ended at most. Its `endTime` says when that end was seen, which is
 * hours later after an outage or `cslb balance --no-wait`. By then, Proxmox may no longer list the task.
 */
function longestTimeSince({ vmid, startTime = '' }: HistoryEntry, inventory: EffectReading['inventory']) {
  const taskEnds = inventory.listedMigrations.flatMap((task) =>
    task.vmid === vmid && task.state === 'Succeeded' ? task.endTime : [],
  );
  return inventory.proxmoxTime - Math.max(Date.parse(startTime) || 0, ...taskEnds);
}
