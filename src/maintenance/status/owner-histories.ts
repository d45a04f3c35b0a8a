import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import type { NodeMaintenance } from '../../api/generated/node-maintenance.ts';
import type { ClusterHistoryEntry, PastReboot } from '../../api/generated/pve-cluster.ts';
import { CLUSTER_LIMITS } from '../../api/generated/status-limits.ts';
import { descending } from '../../lib/collections.ts';
import {
  type HistoryRecord,
  historyRecordOf,
  isInHistory,
  isInRun,
  mergeMigrations,
  type RunOwner,
  runOf,
  withEnded,
} from '../../migrations/record/cluster-history.ts';
import { keptReboots } from '../state/tried-kernels.ts';

/** Reads what policies and maintenances have done, in the form of a PveCluster's history. */

type Owner = (BalancePolicy | NodeMaintenance) & {
  readonly metadata: { readonly name: string; readonly uid: string };
};

export function runOwnerOf({ kind, metadata: { name, uid } }: Owner): RunOwner {
  return { owner: { kind, name }, ownerUid: uid };
}

/** Returns the entries of an object's own history, each with that owner. */
export function ownedMigrations(
  owner: ClusterHistoryEntry['owner'],
  { history = [] }: Pick<NonNullable<Owner['status']>, 'history'> = {},
): readonly ClusterHistoryEntry[] {
  return history.map((entry) => ({ ...entry, owner }));
}

/** Returns each node's latest reboot, if it has ended. */
export function rebootsOf(object: Owner): readonly PastReboot[] {
  if (object.kind !== 'NodeMaintenance') return [];
  const { nodes = [], reboot } = object.status ?? {};
  return nodes.flatMap(
    ({
      name: node,
      state,
      since,
      rebootTime,
      doneTime,
      kernelAfter,
      kernelInstalled,
    }): readonly PastReboot[] => {
      if (rebootTime === undefined) return [];
      const startEntry = { node, maintenance: object.metadata.name, startTime: rebootTime };
      if (reboot?.node === node)
        return state === 'Failed' ? [{ ...startEntry, outcome: 'Failed', endTime: since }] : [];
      if (doneTime === undefined || Date.parse(doneTime) < Date.parse(rebootTime)) return [];
      return [
        {
          ...startEntry,
          outcome: 'Succeeded',
          endTime: doneTime,
          ...(kernelAfter && { kernel: kernelAfter }),
          ...(kernelInstalled && { kernelInstalled }),
        },
      ];
    },
  );
}

/** Returns each reboot of the record and of the owners once, newest first. */
export function mergeReboots(
  { reboots = [] }: HistoryRecord,
  owners: readonly Owner[],
): readonly PastReboot[] {
  const allReboots = [...reboots, ...owners.flatMap(rebootsOf)];
  const unique = new Map(allReboots.map((each) => [`${each.node} ${each.startTime}`, each]));
  return [...unique.values()].sort(descending(({ endTime }) => Date.parse(endTime)));
}

/**
 * Adds what only the owners' statuses have: reboots, and the ended migrations of listed runs. A PveCluster without a
 * history, as after an upgrade, also gets all their earlier migrations.
 */
export function withOwners(record: HistoryRecord, owners: readonly Owner[]): HistoryRecord {
  const lists = record.history
    ? []
    : owners.map((each) => ownedMigrations(runOwnerOf(each).owner, each.status));
  const oldHistory = mergeMigrations(lists).slice(0, CLUSTER_LIMITS.history);
  const fullRecord = owners.reduce(withEndsOfRun, record);
  return {
    ...fullRecord,
    ...(oldHistory.length > 0 && { history: oldHistory }),
    reboots: keptReboots(mergeReboots(record, owners), CLUSTER_LIMITS.reboots),
  };
}

/** Adds all that a command's maintenance has done so far, because a state file forgets a maintenance at its end. */
export function withPastWork(record: HistoryRecord, object: Owner | undefined): HistoryRecord {
  if (!object) return record;
  const history = mergeMigrations([
    ownedMigrations(runOwnerOf(object).owner, object.status),
    record.history ?? [],
  ]);
  return historyRecordOf({
    ...(history.length > 0 && { history: history.slice(0, CLUSTER_LIMITS.history) }),
    reboots: keptReboots(mergeReboots(record, [object]), CLUSTER_LIMITS.reboots),
  });
}

function withEndsOfRun(record: HistoryRecord, object: Owner): HistoryRecord {
  const owner = runOwnerOf(object);
  const run = runOf(record, owner);
  if (!run) return record;
  return (object.status?.history ?? [])
    .filter(
      (entry) => isInRun(record, owner, entry) && Date.parse(entry.endTime) >= Date.parse(run.startTime),
    )
    .filter((entry) => !isInHistory(record, entry))
    .reduceRight((added, entry) => withEnded(added, owner, entry), record);
}
