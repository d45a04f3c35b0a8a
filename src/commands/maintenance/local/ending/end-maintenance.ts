import { isGateAhead } from '../../../../api/gates.ts';
import { rebootsNodes, returnsAllGuests } from '../../../../api/maintenance-actions.ts';
import { isInMaintenance } from '../../../../api/node-states.ts';
import { describeWait } from '../../../../api/wait.ts';
import { type Cluster, isInRequestedMaintenance } from '../../../../balancing/model/cluster.ts';
import { vmidAndName } from '../../../../balancing/model/guest-name.ts';
import { ascending, unique } from '../../../../lib/collections.ts';
import { usageError } from '../../../../lib/errors.ts';
import { ifNodeResponds } from '../../../../lib/local-error.ts';
import { matchesAnyGlob } from '../../../../lib/text/glob.ts';
import { abbreviateList, present } from '../../../../lib/text/listing.ts';
import { formatTime } from '../../../../lib/timestamp.ts';
import { describeAwayGuests, guestsAwayByHa } from '../../../../maintenance/homes/away-guests.ts';
import { forgetDeletedGuests } from '../../../../maintenance/homes/deleted-guests.ts';
import {
  absentGuests,
  guestsDueToReturn,
  homesOf,
  tiedGuests,
  updateHomes,
  withoutReturnedGuests,
} from '../../../../maintenance/homes/guest-homes.ts';
import { policySpecOf, tiesIgnoredForGood } from '../../../../maintenance/moves/maintenance-migrations.ts';
import { recordOutsideBoots } from '../../../../maintenance/reboot/early-boots.ts';
import { describeGuestsDown, describeGuestsDownByNode } from '../../../../maintenance/reboot/guests-down.ts';
import { readGuestsLeftDown } from '../../../../maintenance/reboot/interrupted-guests.ts';
import { explainLackOfRoom } from '../../../../maintenance/return/return-obstacle.ts';
import { returnSettings } from '../../../../maintenance/return/return-settings.ts';
import { describeMaintenanceMode } from '../../../../maintenance/state/maintenance-mode.ts';
import { inState } from '../../../../maintenance/state/node-entries.ts';
import { whyHarmed } from '../../../../maintenance/status/harm.ts';
import { describeBrokenTies, stillDisplaced } from '../../../../migrations/record/displaced.ts';
import { describeMissingSteps } from '../../../../presentation/maintenance-progress.ts';
import type { Inventory } from '../../../../proxmox/inventory/inventory.ts';
import { parseLock } from '../../../../proxmox/nodes/reboot-lock.ts';
import type { StoredMaintenance } from '../../../../resources/kinds.ts';
import type { CommandIo, ExitCode } from '../../../command.ts';
import { noteLines, paragraphs } from '../../../terminal/table.ts';
import { flagOf } from '../../gates/gate-options.ts';
import { windDown } from '../drive-maintenance.ts';
import { createFiledRecord, parseMaintenance, withoutStop } from '../filed-maintenance.ts';
import { createLocalEngine, type LocalEngine, type LocalRun, returnCommand } from '../local-engine.ts';
import { describeLeftovers, type Leftovers } from './leftovers.ts';
import { returnHome } from './return-home.ts';

export interface EndWish {
  /** The nodes that the command line names, if any. */
  readonly nodes: readonly string[];
  /** Whether the guests that are away move back to their nodes. */
  readonly returns: boolean;
}

type Say = (...sentences: readonly string[]) => void;

/**
 * Ends the state's maintenance and releases all that it holds. Then names all that is left in the cluster, whoever
 * has left it. The state keeps the ended maintenance while guests are away, so that they can still return.
 *
 * @throws OperatorError `Usage` if the maintenance is not for the named nodes
 */
export async function endLocally(run: LocalRun, wish: EndWish, io: CommandIo): Promise<ExitCode> {
  const { state, stateName, proxmox, signal } = run;
  const said = new Set<string>();
  const say: Say = (...sentences) => {
    const news = sentences.filter((sentence) => !said.has(sentence));
    for (const sentence of news) said.add(sentence);
    if (news.length > 0) io.stdout.write(paragraphs([noteLines(news)]));
  };
  const stored = parseMaintenance(state.maintenance, stateName);
  if (stored) requireNodes(stored, wish.nodes);
  else if (state.endedMaintenance === undefined) say(`There is no maintenance in ${stateName}.`);
  const ending = stored ? await release(run, stored, say) : 'Released';
  if (ending === 'StillHeld') return 1;

  const inventory = await proxmox.readInventory(signal);
  const { cluster } = inventory;
  const leftovers = describeLeftovers(await readLeftovers(run, cluster), cluster);
  say(...leftovers);
  if (wish.returns && leftovers.length > 0) say('No guest returns before that is cleaned up.');
  const needsCare = await settleGuests(
    run,
    { ...wish, returns: wish.returns && leftovers.length === 0 },
    inventory,
    say,
  );
  return ending === 'GuestsDown' || leftovers.length > 0 || needsCare ? 3 : 0;
}

/** Forgets a complete reboot. If guests that had to return are still away, it names them and keeps their homes. */
export async function closeCompleteReboot(
  run: LocalRun,
  complete: StoredMaintenance,
  io: CommandIo,
): Promise<void> {
  const { state, clock, proxmox, signal } = run;
  if (!returnsAllGuests(complete.spec) && guestsDueToReturn(complete).size === 0)
    return await state.storeMaintenance(undefined);
  const record = createFiledRecord(atRest(complete, clock.now()), state.storeEndedMaintenance, clock);
  const away = describeAway(
    run,
    createLocalEngine(run, record),
    (await proxmox.readInventory(signal)).cluster,
  );
  if (away.length === 0) return await state.storeMaintenance(undefined);
  io.stdout.write(`\n${paragraphs([noteLines(away)])}`);
  await state.storeEndedMaintenance(record.object);
}

/** Reads what other maintenances have left. Their lock names guests only for a reboot that they have requested. */
async function readLeftovers(run: LocalRun, cluster: Cluster): Promise<Leftovers> {
  const { holds, proxmox, signal } = run;
  const heldNodes = [...(await holds.read(signal)).keys()];
  const lock = await proxmox.readRebootLock(signal);
  const holder = parseLock(lock ?? '');
  const guests = new Map<string, readonly number[]>();
  for (const node of unique(present([holder?.node, ...heldNodes]))) {
    const there = cluster.guests.filter((guest) => guest.node === node && !guest.template);
    const down = there.length === 0 ? [] : await ifNodeResponds(readGuestsLeftDown(run, node, cluster));
    const recorded = holder?.node === node && !holder.isLease ? holder.guests : undefined;
    const unknown = there.filter(({ status }) => status === 'unknown').map(({ vmid }) => vmid);
    guests.set(node, unique([...(recorded ?? []), ...(down ?? recorded ?? unknown)]));
  }
  return { heldNodes, lock, guests };
}

function requireNodes(maintenance: StoredMaintenance, nodes: readonly string[]): void {
  const others = nodes.filter((node) => !matchesAnyGlob(maintenance.spec.nodes, node));
  if (others.length > 0)
    throw usageError(
      `nothing was ended, because the maintenance ${maintenance.metadata.name} is not for ${abbreviateList(others)}: to end it anyway, name no node.`,
    );
}

async function release(
  run: LocalRun,
  stored: StoredMaintenance,
  say: Say,
): Promise<'Released' | 'GuestsDown' | 'StillHeld'> {
  const { state, clock, proxmox, signal } = run;
  const metadata = { ...stored.metadata, deletionTimestamp: formatTime(clock.now()) };
  const record = createFiledRecord({ ...stored, metadata }, state.storeMaintenance, clock);
  const engine = createLocalEngine(run, record);
  const { failure, down } = await windDown(engine, say);
  const inventory = await proxmox.readInventory(signal);
  const { cluster } = inventory;
  await recordOutsideBoots(engine.context, inventory);
  const guestsDown = present([
    down && describeGuestsDown(down.node, down.guests ?? [], cluster),
    ...describeGuestsDownByNode(
      cluster.guests
        .filter(({ vmid }) => record.status.interrupted?.includes(vmid))
        .sort(ascending(({ vmid }) => vmid)),
      cluster,
    ),
  ]);
  if (failure !== undefined) {
    say(...guestsDown, failure, 'Then run this command again.');
    return 'StillHeld';
  }
  say(
    `Ended the maintenance ${metadata.name}. It holds nothing any more.`,
    ...describeUnfinished(stored, record.object),
    ...guestsDown,
  );
  await state.storeEndedMaintenance(atRest(record.object, clock.now()));
  return guestsDown.length > 0 ? 'GuestsDown' : 'Released';
}

/** Returns an ended maintenance in which no node has its turn. */
function atRest(maintenance: StoredMaintenance, now: number): StoredMaintenance {
  const { metadata: marked, status: stored = {}, ...rest } = withoutStop(maintenance);
  const { deletionTimestamp: _, ...metadata } = marked;
  const { reboot: __, gate: ___, turn: ____, nodes = [], ...status } = stored;
  return { ...rest, metadata, status: { ...status, nodes: nodes.map((node) => inState(node, 'Done', now)) } };
}

/** Returns the guests of the ended maintenance if the user wants that, and names the others. True if any needs care. */
async function settleGuests(
  run: LocalRun,
  { nodes, returns }: EndWish,
  before: Inventory,
  say: Say,
): Promise<boolean> {
  const { state, stateName, clock, proxmox, signal } = run;
  const ended = parseMaintenance(state.endedMaintenance, stateName);
  if (!ended || nodes.some((node) => !matchesAnyGlob(ended.spec.nodes, node))) {
    if (returns) say('It is not known of any guest that it is away from its node, so none returns.');
    return false;
  }
  const record = createFiledRecord(atRest(ended, clock.now()), state.storeEndedMaintenance, clock);
  const engine = createLocalEngine(run, record, 'Ended');
  await forgetDeletedGuests(engine.context, before);
  await (returns ? returnHome(engine, say) : engine.watchGuests());
  const { cluster } = await proxmox.readInventory(signal);
  const away = describeAway(run, engine, cluster);
  const harm = describeUnwell(engine, cluster);
  // The record does not know the guests that HA has moved for its maintenance mode.
  const ownNodes = cluster.nodes.filter(({ name }) => matchesAnyGlob(ended.spec.nodes, name));
  const haNotes = ownNodes.flatMap(
    (node) =>
      describeMaintenanceMode(node) ?? describeAwayGuests(guestsAwayByHa(node.name, cluster, record.status)),
  );
  say(...harm, ...haNotes);
  // The maintenance is also kept during that mode, so that the command can say afterwards whether HA's guests are back.
  if (away.length > 0 || ownNodes.some(isInRequestedMaintenance)) {
    // An overdue migration may yet move a guest that is at home.
    if (!record.status.migrations?.length)
      await record.store(updateHomes((homes) => withoutReturnedGuests(homes, cluster)));
    say(...away);
    return (returns && away.length > 0) || harm.length > 0;
  }
  if (returns && haNotes.length === 0) say('Every guest is back on its node.');
  if (!record.status.migrations?.length && harm.length === 0) await state.storeEndedMaintenance(undefined);
  return harm.length > 0;
}

/** Names the harmed guests, and the stopped guests that the watch has yet to judge. */
function describeUnwell({ context }: LocalEngine, cluster: Cluster): readonly string[] {
  const { watchedGuests = [] } = context.migrations.guestWatch.lists();
  const stopped = cluster.guests.filter(
    ({ vmid, status }) => status === 'stopped' && watchedGuests.some((each) => each.vmid === vmid),
  );
  const harm = whyHarmed(context);
  return present([harm && describeWait(harm), ...describeGuestsDownByNode(stopped, cluster)]);
}

/** Names the guests that are away from their node, with the ties that this breaks, and the way home. Empty if none is away. */
function describeAway(run: LocalRun, { record, context }: LocalEngine, cluster: Cluster): readonly string[] {
  const homes = homesOf(record.status);
  const displaced = stillDisplaced(tiedGuests(homes), cluster, tiesIgnoredForGood(context));
  const lackOfRoomFor = explainLackOfRoom(
    cluster,
    returnSettings(policySpecOf(context), homes, homes, cluster),
  );
  const away = absentGuests(homes, cluster).map((guest) => {
    const entry = displaced.find(({ vmid }) => vmid === guest.vmid);
    return { ...guest, risk: entry && describeBrokenTies(entry), reason: lackOfRoomFor(guest) };
  });
  if (away.length === 0) return [];
  const fitting = away.filter(({ reason }) => reason === undefined);
  const subject = fitting.length === away.length ? 'them' : abbreviateList(fitting.map(vmidAndName));
  const advice =
    fitting.length === 0
      ? 'Make room on their nodes, and then migrate them back.'
      : `To move ${subject} back: \`${returnCommand(run, record.object.spec)}\`.`;
  return ['These guests are away from their node:', ...describeAwayGuests(away), advice];
}

/**
 * Says what a reboot leaves undone.
 *
 * @param stored The maintenance before `--end` waited for its last reboot.
 */
function describeUnfinished(stored: StoredMaintenance, ended: StoredMaintenance): readonly string[] {
  const { spec, status: { nodes = [] } = {} } = ended;
  if (!rebootsNodes(spec.action)) return [];
  const waiting = nodes.filter(({ state, rebootTime }) => state !== 'Done' && rebootTime === undefined);
  const ungated = stored.status?.nodes?.find(
    (node) => isInMaintenance(node) && isGateAhead(stored, 'AfterReboot', node.name),
  );
  return present([
    waiting.length > 0 && `It has not rebooted ${abbreviateList(waiting.map(({ name }) => name))}.`,
    spec.gates !== undefined && describeMissingSteps(ended.status ?? {}),
    ungated &&
      `Your ${flagOf('AfterReboot')} command has not succeeded for ${ungated.name}: run it yourself if that node needs it, for example to unset noout.`,
  ]);
}
