import { isComplete, isStalledByHarm } from '../api/condition-updates.ts';
import type { HistoryEntry } from '../api/generated/balance-policy.ts';
import type { MaintainedNode, NodeMaintenanceStatus } from '../api/generated/node-maintenance.ts';
import { endsDrain, rebootsNodes } from '../api/maintenance-actions.ts';
import { isInMaintenance, traitsOfState } from '../api/node-states.ts';
import { vmidAndName } from '../balancing/model/guest-name.ts';
import { maxBy, unique } from '../lib/collections.ts';
import { formatDuration, parseDuration } from '../lib/duration.ts';
import { abbreviateList, present } from '../lib/text/listing.ts';
import { movedGuests } from '../migrations/record/companions.ts';
import { wasRunning } from '../migrations/record/migration-record.ts';
import type { StoredMaintenance } from '../resources/kinds.ts';
import { describePlaces } from './guest-places.ts';

/** Says how far a maintenance has come, and what it has done. The commands and the web UI share these texts. */

type Maintenance = Pick<StoredMaintenance, 'spec' | 'status'>;

/** Returns a text such as "node 2 of 3" while a node has its turn. Nodes that needed no reboot do not count. */
export function describePosition({ spec, status = {} }: Maintenance): string | undefined {
  const nodes = (status.nodes ?? []).filter(
    ({ state, doneTime }) => state !== 'Done' || doneTime !== undefined,
  );
  const hasTurn = status.node !== undefined || nodes.some(isInMaintenance);
  if (!rebootsNodes(spec.action) || !hasTurn) return undefined;
  const done = nodes.filter(({ state, name }) => state === 'Done' && name !== status.node).length;
  return `node ${Math.min(done + 1, nodes.length)} of ${nodes.length}`;
}

/** Returns the guests that a reboot has shut down and that do not run yet. They count from its request on. */
export function shutDownVmids({ status = {} }: Maintenance): readonly number[] {
  const { reboot, nodes = [] } = status;
  const node = nodes.find(({ name }) => name === reboot?.node);
  // A request that never arrived has left its record, but has shut nothing down.
  if (!reboot || !node || !isInMaintenance(node) || traitsOfState(node).phase === 'BeforeReboot') return [];
  return (reboot.guests ?? []).filter((vmid) => !reboot.running?.includes(vmid));
}

/** Names the guests of `shutDownVmids`. */
export function shutDownGuests(maintenance: Maintenance): readonly string[] {
  return shutDownVmids(maintenance).map((vmid) => nameGuest(vmid, maintenance.status?.preview));
}

function nameGuest(vmid: number, preview: NodeMaintenanceStatus['preview']): string {
  return vmidAndName(preview?.guests.find((guest) => guest.vmid === vmid) ?? { vmid });
}

/** Names every guest that the maintenance has down now. A container is down for its whole migration. */
export function downGuests(maintenance: Maintenance): readonly string[] {
  const restarting = (maintenance.status?.migrations ?? [])
    .filter(wasRunning)
    .flatMap(movedGuests)
    .filter(({ type }) => type === 'lxc');
  return [...shutDownGuests(maintenance), ...restarting.map(vmidAndName)];
}

/** Returns a rebooted node's kernels, such as "6.8.12-4-pve → 6.14.8-2-pve". Undefined before its boot. */
export function describeKernelChange({ kernelBefore, kernelAfter }: MaintainedNode): string | undefined {
  if (kernelAfter === undefined) return undefined;
  return kernelBefore === kernelAfter
    ? `${kernelAfter}, as before`
    : `${kernelBefore ?? 'unknown'} → ${kernelAfter}`;
}

const MAX_NAMED_GUESTS = 12;

/**
 * Sums up a maintenance in sentences: each node's kernels, the longest downtime, and where guests now are.
 *
 * @param history Its migrations, oldest first. The status keeps only the newest, so a command that follows it may know more.
 */
export function summarizeMaintenance(
  { spec, status = {} }: Maintenance,
  history: readonly HistoryEntry[],
): readonly string[] {
  const rebooted = (status.nodes ?? []).filter(({ doneTime }) => doneTime !== undefined);
  // While a guest is down, no downtime is known to be the longest.
  const mayBeDown = isStalledByHarm(status) || shutDownVmids({ spec, status }).length > 0;
  return present([
    ...rebooted.map((node) => `Kernel of ${node.name}: ${describeKernelChange(node) ?? 'unknown'}.`),
    spec.gates !== undefined && describeMissingSteps(status),
    rebootsNodes(spec.action) && describeGuestsAtStake(status),
    ...(mayBeDown ? [] : describeDowntime(rebooted, history, status.haRestartTime)),
    // The condition `Complete` of a drain's return says where its guests are.
    ...(endsDrain(spec.action) && isComplete(status) ? [] : describePlaces(status, history)),
  ]);
}

/** Returns the nodes that needed no reboot when their turn came, or that booted in it before their first gate. */
export function nodesWithoutSteps({ nodes = [] }: NodeMaintenanceStatus): readonly string[] {
  return nodes
    .filter(({ state, doneTime, missedGate }) => missedGate || (state === 'Done' && doneTime === undefined))
    .map(({ name }) => name);
}

export function describeMissingSteps(status: NodeMaintenanceStatus): string | undefined {
  const nodes = nodesWithoutSteps(status);
  if (nodes.length === 0) return undefined;
  return `This maintenance has not rebooted ${abbreviateList(nodes)}, so your steps may be missing there.`;
}

/**
 * Returns the guests that run on the node whose turn it is. Undefined if a migration may have changed that, because
 * `status.turn` is brought up to date only between plans, together with `status.places`.
 */
function guestsInTurn({ turn, places, history = [], migrations = [] }: NodeMaintenanceStatus) {
  if (migrations.length > 0 || history[0]?.id !== places?.afterMigration) return undefined;
  const hasLeft = (vmid: number) =>
    places?.guests.some((guest) => guest.vmid === vmid && guest.node !== turn?.node);
  return (turn?.guests ?? []).filter((vmid) => !hasLeft(vmid));
}

/** Names the guests that a paused maintenance may have to start. It claims nothing about their present state. */
export function describeGuestsToStart({ status = {} }: Pick<Maintenance, 'status'>): string | undefined {
  const { node } = status.turn ?? status.reboot ?? {};
  const guests = (status.turn ? guestsInTurn(status) : status.reboot?.guests) ?? [];
  if (guests.length === 0) return undefined;
  const named = guests.map((vmid) => nameGuest(vmid, status.preview));
  return `If these guests have gone down with ${node}, they are started once it is back: ${abbreviateList(named, MAX_NAMED_GUESTS)}.`;
}

/** Names the guests of a node that is left in its turn, because its user may reboot it by hand next. */
function describeGuestsAtStake(status: NodeMaintenanceStatus): string | undefined {
  const { turn, nodes = [], preview } = status;
  const node = nodes.find(({ name }) => name === turn?.node);
  const guests = guestsInTurn(status);
  if (!node || !isInMaintenance(node) || guests?.length === 0) return undefined;
  const restart = 'They are started again when the maintenance continues.';
  if (!guests) return `Guests that run on ${node.name} go down if it reboots now. ${restart}`;
  const named = guests.map((vmid) => nameGuest(vmid, preview));
  const lead =
    node.reason === 'NodeUnavailable'
      ? `These guests may be down with ${node.name}, or go down if it reboots`
      : `If ${node.name} reboots now, these guests go down with it`;
  return `${lead}: ${abbreviateList(named, MAX_NAMED_GUESTS)}. ${restart}`;
}

/** The downtime of a container is unknown if its migration has failed, or was HA's own, which is in no history. */
function describeDowntime(
  rebooted: readonly MaintainedNode[],
  history: readonly HistoryEntry[],
  haRestartTime: string | undefined,
): readonly string[] {
  const failedEntries = history.filter(
    (entry) => entry.type === 'lxc' && entry.outcome === 'Failed' && wasRunning(entry),
  );
  const failedGuests = unique(failedEntries.map(vmidAndName));
  const otherEntries = history.filter((entry) => !failedGuests.includes(vmidAndName(entry)));
  const longest = describeLongestDowntime(rebooted, otherEntries);
  const gaps = present([
    haRestartTime !== undefined &&
      rebooted.some(({ rebootTime }) => rebootTime === haRestartTime) &&
      'HA has restarted containers to move them, and their downtime was not measured.',
    failedGuests.length > 0 &&
      `The downtime of ${abbreviateList(failedGuests)} in a failed migration was not measured.`,
  ]);
  const lead = gaps.length === 0 ? 'Longest downtime:' : 'Of the other guests, the longest was';
  return present([...gaps, longest && `${lead} ${longest}.`]);
}

function describeLongestDowntime(nodes: readonly MaintainedNode[], history: readonly HistoryEntry[]) {
  const downtimes = [
    ...nodes.map(({ name, downtime }) => ({
      downtime,
      cause: `guests that the reboot of ${name} shut down`,
    })),
    ...history.map(({ vmid, name, downtime }) => ({
      downtime,
      cause: `the migration of ${vmidAndName({ vmid, name })}`,
    })),
  ].flatMap(({ downtime, cause }) => {
    const milliseconds = parseDuration(downtime ?? '');
    return milliseconds === undefined ? [] : [{ downtime, cause, milliseconds }];
  });
  const longest = maxBy(downtimes, ({ milliseconds }) => milliseconds);
  if (!longest) return undefined;
  const { downtime, cause, milliseconds } = longest;
  return `${milliseconds < 60_000 ? downtime : formatDuration(milliseconds)}, for ${cause}`;
}
