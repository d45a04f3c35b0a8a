import { describeLoss } from '../../balancing/capacity/failover-summary.ts';
import { evaluateNodeLoss, findLostCapacity } from '../../balancing/capacity/node-loss.ts';
import { isLocal, isVolumeUsed } from '../../balancing/constraints/volumes.ts';
import { doubtZfsCache } from '../../balancing/diagnostics/unstated-cache.ts';
import { RESOURCE_NAMES } from '../../balancing/load/load-messages.ts';
import { type Cluster, examined, type Guest } from '../../balancing/model/cluster.ts';
import type { BalanceSettings } from '../../balancing/model/plan.ts';
import { findCapacityForGuest } from '../../balancing/new-guest/capacity-for-guest.ts';
import type { NodeChoice } from '../../balancing/new-guest/choose-node.ts';
import { describeCloneSnapshot } from '../../balancing/new-guest/clone.ts';
import { type GuestRequest, modelNewGuest, withGuestsOn } from '../../balancing/new-guest/new-guest.ts';
import { placeMany } from '../../balancing/new-guest/place-many.ts';
import { type ClusterIndex, indexCluster } from '../../balancing/rules/cluster-index.ts';
import { indexBy, unique } from '../../lib/collections.ts';
import { invalidInput } from '../../lib/errors.ts';
import { formatPercent } from '../../lib/percent.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { cpuTimeLimit, PLANNING_CPU_MS } from '../../plan-worker/planning-time.ts';
import type { Inventory } from '../../proxmox/inventory/inventory.ts';
import { describeUnmatchedExclusions } from '../check/explained-check.ts';
import { examineRunning, type LoadedCluster, settingsOf } from '../connection/loaded-cluster.ts';
import { withCommands } from './capacity-migrations.ts';

/** A new guest as the user describes it. */
export interface PlaceRequest extends Omit<GuestRequest, 'like'> {
  /** The VMID of an existing guest to use as a model. */
  readonly like: number | undefined;
  /** The number of identical guests to place. */
  readonly count: number;
  /** Whether to search for migrations that free capacity if the guest does not fit. */
  readonly makeRoom: boolean;
}

/** Finds the best node for each new guest, with notes about everything that limits the choice. */
export async function explainChoice(cluster: LoadedCluster, wanted: PlaceRequest) {
  const settings = settingsOf(cluster);
  const { inventory } = cluster;
  const found = findModelGuest(inventory.cluster, wanted);
  const like =
    found && cluster.hasExamination(found) ? { ...found, examination: await cluster.examine(found) } : found;
  rejectUnknown(inventory, wanted);
  const request = { ...wanted, like };
  const expected = modelNewGuest(inventory.cluster, request, settings);
  const choices = placeMany(expected, wanted.count, settings, cpuTimeLimit(PLANNING_CPU_MS));
  const lacksCapacity = choices.some(({ best, overfilled }) => best === undefined || overfilled.length > 0);
  const room = wanted.makeRoom && lacksCapacity ? await makeRoom(cluster, request, settings) : undefined;
  const places = choices.flatMap(({ best }) => best?.name ?? []);
  const withNewGuests = (known: Cluster) => withGuestsOn(modelNewGuest(known, request, settings), places);
  const used = places.length === 0 ? undefined : await checkUsedCapacity(cluster, settings, withNewGuests);
  const cacheDoubt = lacksCapacity || used ? doubtZfsCache(inventory.cluster, settings) : undefined;
  const notes = present([
    used?.note,
    ...cluster.unseen(),
    cluster.assumed(),
    !inventory.quorate && 'The cluster has no quorum: no guest can be created now.',
    ...(like === undefined ? [] : modelGuestNotes(like, wanted, indexCluster(inventory.cluster, settings))),
    ...(like === undefined ? [] : unseenNetworkNotes(like, settings)),
    wanted.isClone && like && describeCloneSnapshot(like),
    overfilledNote(choices, settings),
    stoppedGuestsNote(choices),
    ...(cacheDoubt?.advice ?? []),
    lacksCapacity && room === undefined && adviceFor(wanted),
    ...describeUnmatchedExclusions(inventory.cluster, settings),
    choices.some(({ best, stays }) => best !== undefined && !stays) &&
      `Optimize may migrate ${wanted.count === 1 ? 'the guest' : 'some of the guests'} later, when it evens out the cluster.`,
  ]);
  return { choices, room, notes, breaksFailover: used?.breaksPolicy === true };
}

/** Finds migrations that free enough capacity for the guest. Undefined if there are none. */
async function makeRoom(loaded: LoadedCluster, request: GuestRequest, settings: BalanceSettings) {
  const cluster = await examineRunning(loaded);
  const expected = modelNewGuest(cluster, request, settings);
  const room = findCapacityForGuest(expected, settings, cpuTimeLimit(PLANNING_CPU_MS));
  return room && withCommands(room, indexCluster(cluster, settings));
}

/**
 * Returns a warning if new guests use up the cluster's failover capacity. `breaksPolicy` is true if the
 * cluster satisfies `placement.failures` now, but would not after the guests are added.
 *
 * @param withNewGuests Adds the new guests to a cluster.
 */
async function checkUsedCapacity(
  loaded: LoadedCluster,
  settings: BalanceSettings,
  withNewGuests: (cluster: Cluster) => Cluster,
): Promise<{ readonly note: string; readonly breaksPolicy: boolean } | undefined> {
  const { failures } = settings.placement;
  const compare = (cluster: Cluster) => {
    const { capacity } = evaluateNodeLoss(cluster, settings, cpuTimeLimit(PLANNING_CPU_MS / 5));
    const loss =
      capacity &&
      findLostCapacity(withNewGuests(cluster), settings, capacity, cpuTimeLimit(PLANNING_CPU_MS / 2));
    return { hadCapacity: capacity !== undefined, loss };
  };
  // Reading every guest's configuration is slow. Skip it if `placement.failures` is unset and a quick check
  // without the configurations finds no problem.
  if (failures === undefined && compare(loaded.inventory.cluster).loss === undefined) return undefined;
  const { hadCapacity, loss } = compare(await examineRunning(loaded));
  const setting = `placement.failures: ${failures}`;
  if (loss !== undefined) {
    const note = `This uses up the failover capacity${failures ? ` (${setting})` : ''}: if ${describeLoss(loss)} afterwards, no place is found for some guests.`;
    return { note, breaksPolicy: failures !== undefined };
  }
  if (hadCapacity || failures === undefined) return undefined;
  return {
    note: `Even without new guests, no capacity was found for ${setting}. \`cslb check\` says why.`,
    breaksPolicy: false,
  };
}

function adviceFor({ makeRoom, count }: PlaceRequest): string {
  const found = makeRoom ? 'No migrations were found that make enough room. ' : '';
  const other = makeRoom || count > 1 ? '' : ', or let --make-room look for migrations that make room';
  return `${found}Stop guests or add a node first${other}.`;
}

/**
 * Returns the guest that `--like` or `--clone` names.
 * @throws OperatorError `InvalidInput` if the cluster has no such guest
 */
function findModelGuest({ guests, unreadable }: Cluster, { like, isClone }: PlaceRequest): Guest | undefined {
  const option = isClone ? '--clone' : '--like';
  const found = guests.find(({ vmid }) => vmid === like);
  if (like === undefined || found !== undefined) return found;
  const why = unreadable.find(({ vmid }) => vmid === like)?.detail;
  throw invalidInput(
    why === undefined
      ? `${option} ${like}: the cluster has no such guest, or the user lacks VM.Audit on it.`
      : `${option} ${like}: the guest cannot be read: ${why}.`,
  );
}

/** Rejects an unknown storage or pool with an `InvalidInput` error. */
function rejectUnknown({ cluster, pools }: Inventory, { disk, pool }: PlaceRequest): void {
  if (disk !== undefined && cluster.storages.every(({ name }) => name !== disk.storage)) {
    throw invalidInput(
      `--storage ${disk.storage}: no node has such a storage, or the user lacks Datastore.Audit on it.`,
    );
  }
  if (pool !== undefined && !pools.includes(pool)) {
    throw invalidInput(`--pool ${pool}: the cluster has no such pool, or the user lacks Pool.Audit on it.`);
  }
}

function overfilledNote(choices: readonly NodeChoice[], { relieveAbove }: BalanceSettings) {
  const fittingCount = choices.findIndex(({ overfilled }) => overfilled.length > 0);
  const { best, overfilled = [] } = choices[fittingCount] ?? {};
  if (best === undefined) return undefined;
  const thresholds = overfilled.map(
    (name) => `${formatPercent(relieveAbove[name])} of its ${RESOURCE_NAMES[name]}`,
  );
  const [who, guest] =
    fittingCount === 0
      ? ['No node has enough capacity', 'the guest']
      : [`There is enough capacity for only ${fittingCount} of them`, 'one more'];
  return `${who}: with ${guest}, ${best.name} would use more than ${thresholds.join(' and ')} (relieveAbove).`;
}

/**
 * Warns about nodes that would be overloaded if their stopped guests were started. The loads that `cslb
 * place` prints exclude stopped guests, because many stopped guests never run again.
 */
function stoppedGuestsNote(choices: readonly NodeChoice[]): string | undefined {
  const loads = choices.flatMap(({ crowded }) => crowded ?? []);
  const crowded = [...indexBy(loads, ({ name }) => name).values()].map(
    ({ name, cpuUsedShare, memoryUsedShare }) =>
      `${name} ${formatPercent(memoryUsedShare)} of its memory and ${formatPercent(cpuUsedShare)} of its CPU`,
  );
  if (crowded.length === 0) return undefined;
  return `If all stopped guests run as well, nodes are too full: ${abbreviateList(crowded)}.`;
}

function modelGuestNotes(
  { vmid, node, template, examination, ha }: Guest,
  { isClone }: PlaceRequest,
  index: ClusterIndex,
): readonly (string | false)[] {
  const isExamined = examination?.kind === 'Examined';
  const { volumes, devices } = isExamined ? examination : { volumes: [], devices: [] };
  // Proxmox clones a template to another node only from shared storage.
  const isBound =
    template &&
    volumes.filter(isVolumeUsed).some((volume) => volume.kind === 'Disk' && isLocal(volume, index));
  return [
    isBound &&
      !isClone &&
      `The disks of template ${vmid} are local to ${node}. Proxmox VE clones it only there: see --clone ${vmid}.`,
    ha?.fault !== undefined && `Guest ${vmid} is managed by Proxmox HA, but ${ha.fault}.`,
    !isExamined && `The configuration of guest ${vmid} is not known: any node may lack what it needs.`,
    devices.length > 0 &&
      `Guest ${vmid} uses devices of its node, which others may lack: ${devices.join(', ')}.`,
  ];
}

function unseenNetworkNotes(like: Guest, { ignoredTies }: BalanceSettings): readonly string[] {
  const ties =
    examined(like)?.ties?.filter(({ kind, isUnseen }) => isUnseen && !ignoredTies?.includes(kind)) ?? [];
  return unique(ties.map(({ detail }) => `Check the node before you create the guest: ${detail}.`));
}
