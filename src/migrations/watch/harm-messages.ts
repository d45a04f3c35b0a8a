import { annotateCommand } from '../../api/annotate-command.ts';
import type { HarmedGuest, WatchedGuest } from '../../api/generated/pve-cluster.ts';
import { ACCEPT_HARM } from '../../api/resource.ts';
import { describeWait, type Wait } from '../../api/wait.ts';
import { abbreviateList, MAX_LISTED_ITEMS, present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { causeOf, harmStateOf, hasFailedToStart } from './watch-state.ts';

/** Describes harmed guests, and the commands that help them. Conditions, Events and views share these texts. */

/** What is wrong with a guest. */
export interface GuestHarm {
  readonly state: HarmedGuest['state'];
  readonly locked?: boolean | undefined;
  readonly detail?: string | undefined;
}

/**
 * The state of an entry with `lostTarget` whose guest needs no repair. Every released CRD accepts it, and every released
 * operator keeps it listed while the guest runs.
 */
export const ONLY_TARGET_HARMED: GuestHarm = { state: 'Restarted' };

type HarmOnNode = GuestHarm & Pick<HarmedGuest, 'vmid' | 'type' | 'node'>;

interface HarmKind {
  /** The state, as a phrase that follows the guest's name. */
  readonly phrase: string;
  readonly pastPhrase: string;
  /** What brings the guest up. Most are subcommands of `qm` or `pct`. `start` works only if no process is left. */
  readonly repair?: 'start' | 'resume' | 'reset' | 'StopAndStart' | 'ClearHaError';
  /** What looks the same, although it is no harm. */
  readonly doubt?: string;
}

const POWER_OFF_DOUBT = 'A guest that powers itself off looks the same.';

const HARM_KINDS: Readonly<Record<HarmedGuest['state'], HarmKind>> = {
  Stopped: {
    phrase: 'is stopped',
    pastPhrase: 'was found stopped',
    repair: 'start',
    doubt: POWER_OFF_DOUBT,
  },
  Paused: { phrase: 'is paused', pastPhrase: 'was found paused', repair: 'resume' },
  IoError: {
    phrase: 'is paused by an I/O error',
    pastPhrase: 'was paused by an I/O error',
    repair: 'resume',
  },
  Halted: {
    phrase: 'is halted by an error in QEMU',
    pastPhrase: 'was halted by an error in QEMU',
    repair: 'StopAndStart',
  },
  Frozen: {
    phrase: 'is frozen',
    pastPhrase: 'was found frozen',
    repair: 'reset',
    doubt: 'Its balloon driver has stopped reporting, so look at its console first.',
  },
  Locked: { phrase: 'runs, but is left locked', pastPhrase: 'ran, but was left locked' },
  Restarted: {
    phrase: 'has crashed and was started again',
    pastPhrase: 'crashed and was started again',
    doubt: POWER_OFF_DOUBT,
  },
  HaError: {
    phrase: "is in HA's error state",
    pastPhrase: "was in HA's error state",
    repair: 'ClearHaError',
  },
};

/** Returns the state as a phrase that follows the guest's name, such as "is stopped and locked on pve2". */
function describeHarmState(
  { state, locked, node }: HarmOnNode,
  tense: 'phrase' | 'pastPhrase' = 'phrase',
): string {
  const lock = locked && state !== 'Locked' ? ' and locked' : '';
  return `${HARM_KINDS[state][tense]}${lock} on ${node}`;
}

/**
 * HA's manager reads requests every ten seconds. Until it has read the first of two, it undoes or refuses the second.
 * An entry does not show whether HA manages its guest, so every stop is followed by this pause.
 */
const AWAIT_HA = 'sleep 20';

/** Returns the command line that brings the guest up on its node. Undefined if the guest needs none. */
function repairCommand(guest: HarmOnNode): string | undefined {
  const { vmid, type, state, locked } = guest;
  const { repair } = HARM_KINDS[state];
  const command = (subcommand: string) => `${type === 'qemu' ? 'qm' : 'pct'} ${subcommand} ${vmid}`;
  const commands = locked ? [command('unlock')] : [];
  if (repair === 'ClearHaError') commands.push(haResetCommand(guest));
  else if (repair === 'StopAndStart') commands.push(command('stop'), AWAIT_HA, command('start'));
  else if (repair) commands.push(command(repair));
  return commands.length === 0 ? undefined : commands.join(' && ');
}

/** Returns the command line that clears HA's `error` state, which requires disabling the service first. */
export function haResetCommand({ type, vmid }: Pick<HarmedGuest, 'type' | 'vmid'>): string {
  const command = `ha-manager set ${type === 'qemu' ? 'vm' : 'ct'}:${vmid} --state`;
  return `${command} disabled && ${AWAIT_HA} && ${command} started`;
}

/** Says what to do if a frozen VM's reset fails, as it does if its QEMU process hangs. Undefined for any other guest. */
function hangAdvice({ vmid, state, node }: HarmOnNode): string | undefined {
  if (state !== 'Frozen') return undefined;
  return `If the reset fails, run \`qm stop ${vmid} && ${AWAIT_HA} && qm start ${vmid}\` on ${node}.`;
}

/** Returns the message of a history entry whose guest was harmed. It has no command, because it outlives the harm. */
export function describeOutcome(guest: HarmOnNode): string {
  const cause = hasFailedToStart(guest) ? ` It did not start (${guest.detail}).` : '';
  return `The guest ${describeHarmState(guest, 'pastPhrase')}.${cause} Check in Proxmox that it runs normally again.`;
}

/** Says what has happened to a guest. An entry does not show whether a guest that has started elsewhere still runs. */
function describeFate(guest: HarmedGuest): string {
  const { vmid, name, source, target } = guest;
  const from = source === undefined ? '' : ` from ${source}`;
  const cause = causeOf(guest) === 'Reboot' ? `the reboot of ${target}` : `its migration${from} to ${target}`;
  return harmStateOf(guest) === 'RunsElsewhere'
    ? `Guest ${vmid} (${name}) failed to start on ${target} (${guest.detail}) after ${cause}, but started on another node. It is now on ${guest.node}.`
    : `Guest ${vmid} (${name}) ${describeHarmState(guest)} after ${cause}.`;
}

/** A guest cannot lock itself, so a lock rules out that it has powered itself off. */
function doubtOf(state: HarmedGuest['state'], isLocked: boolean | undefined): string | undefined {
  const { doubt } = HARM_KINDS[state];
  return isLocked && state !== 'Frozen' ? undefined : doubt;
}

/** Returns a phrase that says why work has stopped. */
export function summarizeHarm(guest: HarmedGuest): string {
  return guest.lostTarget
    ? `${guest.target} went down during a migration`
    : `guest ${guest.vmid} ${describeHarmState(guest, 'pastPhrase')}`;
}

function describeLostTarget(guest: HarmedGuest): string {
  const { vmid, name, node, source, target } = guest;
  const command = repairCommand(guest);
  const state = guest.state === ONLY_TARGET_HARMED.state ? `is locked on ${node}` : describeHarmState(guest);
  return present([
    `${target} went down during the migration of guest ${vmid} (${name}) from ${source}.`,
    `\`journalctl -b -1 -e\` on ${target} may show why.`,
    "If migrations share a link with Corosync, give them their own network, or set the datacenter's `bwlimit`.",
    command && `The guest ${state}: run \`${command}\` there.`,
  ]).join(' ');
}

/** Says what has happened to a guest, and what to do about it. */
function describeHarmedGuest(guest: HarmedGuest): string {
  if (guest.lostTarget) return describeLostTarget(guest);
  const { target, state, locked, detail, nodeWentDown, follows } = guest;
  if (harmStateOf(guest) === 'RunsElsewhere')
    return `${describeFate(guest)} Look for the cause on ${target}.`;
  const command = repairCommand(guest);
  const doubt = nodeWentDown
    ? `${target} went down with it: \`journalctl -b -1 -e\` there may show why.`
    : doubtOf(state, locked);
  return present([
    describeFate(guest),
    hasFailedToStart(guest) && `It did not start (${detail}).`,
    (!hasFailedToStart(guest) || nodeWentDown) && doubt,
    follows !== undefined && `Guest ${follows} came to harm before it, which points to a common cause.`,
    describeRetreat(guest) ?? (command ? repairAdvice(guest, command) : `Look for the cause on ${target}.`),
    hangAdvice(guest),
    describeStranding(guest),
  ]).join(' ');
}

/** Says how long the target of a container that we may not move back stays closed. Undefined for any other guest. */
function describeStranding({ retreat, node, target }: HarmedGuest): string | undefined {
  if (retreat !== 'Forbidden') return undefined;
  const closure = `${target} receives no guests until you reboot it, retry it or accept the harm, so repair it first.`;
  return node === target
    ? `${closure} If you accept the harm now, the node stays closed for up to a day.`
    : closure;
}

/** Announces a guest that has just been listed. A wait may last longer than its target is closed, and so leaves that out. */
export function describeNewlyHarmed(guest: HarmedGuest): string {
  const closure = describeStranding(guest) ?? 'That node receives no guests for up to a day.';
  return present([describeHarmedGuest(guest), harmStateOf(guest) === 'RunsElsewhere' && closure]).join(' ');
}

/** Says how a container that is stopped on its target gets back to its source. Undefined if it has no such way. */
function describeRetreat(guest: HarmedGuest): string | undefined {
  const { vmid, node, source, target, state, locked, retreat, refusal } = guest;
  if (retreat === 'Arrived' || retreat === 'Starting')
    return `It is back on ${source}, and is being started.`;
  if (retreat === undefined || node !== target || state !== 'Stopped' || locked) return undefined;
  const commands = `run \`pct migrate ${vmid} ${source}\` on ${target}, and then \`pct start ${vmid}\` on ${source}`;
  const repair = `Or repair what kept it from starting, then run \`pct start ${vmid}\` on ${target}.`;
  if (refusal !== undefined) {
    const cause = asSentence(`Proxmox does not let it go back to ${source}: ${refusal}`);
    return retreat === 'Blocked'
      ? `${cause} It is migrated back if Proxmox allows that within three hours of its arrival. ${repair}`
      : `${cause} ${repairAdvice(guest, `pct start ${vmid}`)}`;
  }
  switch (retreat) {
    case 'Due':
      return `It is migrated back to ${source} and started there, unless its policy or maintenance is stopped or deleted. In that case, ${commands}.`;
    case 'Blocked':
      return `It is migrated back if, within three hours of its arrival, ${source} is online and has room for its disks and its memory, and Proxmox reports its configuration. ${repair}`;
    case 'Forbidden':
      return `The balancer cannot move it back, because the credentials lack VM.PowerMgmt. To do that by hand, ${commands}. ${repair}`;
    case 'Ended':
      return `If ${source} has room for its disks, ${commands}. ${repair}`;
  }
}

/**
 * Says how to bring a guest up. A VM that is paused on its source has failed at the handover, which leaves a second
 * QEMU process on the target. No list shows it, and after a later migration it would pass for the VM.
 */
function repairAdvice(guest: HarmedGuest, command: string): string {
  const { vmid, type, state, locked, node, source, target } = guest;
  const repair = `\`${command}\` on ${node}`;
  if (state === 'Locked') return `Check the log of its last task, then run ${repair}.`;
  if (type === 'qemu' && state === 'Paused' && node === source) {
    const stop = `\`qm stop ${vmid} --skiplock --migratedfrom ${source}\` on ${target}`;
    return `Find and fix the cause, end the VM's leftover process with ${stop}, and then run ${repair}. Any disks that were copied remain on ${target}.`;
  }
  // A `remote-migrate` can fail after its handover. Only the lock then keeps the original from running beside its copy.
  if (locked && (state === 'Stopped' || state === 'Paused'))
    return `If you have migrated it to another cluster, look there first: beside a running copy, it must stay off. Otherwise, find and fix the cause, then run ${repair}.`;
  return `Find and fix the cause, then run ${repair}.`;
}

/** What balancing does after a possible harm. `Omitted` is for a message whose context says that already. */
type HarmOutlook = 'GoesOn' | 'Pauses' | 'Omitted';

const OUTLOOKS: Readonly<Record<HarmOutlook, string>> = {
  GoesOn: 'The migration may not be the cause, so balancing goes on, beginning with a single migration.',
  Pauses: 'The migration may not be the cause. Balancing pauses while the other migrated guests are checked.',
  Omitted: 'The migration may not be the cause.',
};

/** Says what has happened to a guest that may have done it itself. */
export function describePossibleHarm(guest: HarmedGuest, outlook: HarmOutlook = 'GoesOn'): string {
  const command = repairCommand(guest);
  const check = guest.state === 'Frozen' ? 'hangs at its console' : 'should be running';
  return present([
    describeFate(guest),
    OUTLOOKS[outlook],
    command && `If guest ${guest.vmid} ${check}, run \`${command}\` on ${guest.node}.`,
    hangAdvice(guest),
  ]).join(' ');
}

/** Describes the newest of the possibly harmed guests, and names the others. Undefined if there is none. */
export function describePossiblyHarmed(
  guests: readonly HarmedGuest[],
  outlook?: HarmOutlook,
): string | undefined {
  const newestGuest = guests.at(-1);
  const otherVmids = guests.slice(0, -1).map(({ vmid }) => vmid);
  const othersNote = otherVmids.length > 0 && `Also possibly harmed: ${abbreviateList(otherVmids)}.`;
  return newestGuest && present([describePossibleHarm(newestGuest, outlook), othersNote]).join(' ');
}

/** Says that a container has been started again after its migration had shut it down. */
export function describeRestart({ vmid, name, node, target }: WatchedGuest): string {
  return `Container ${vmid} (${name}) was shut down for its migration to ${target}, which failed, and is started again on ${node}.`;
}

export function describeRecovery({ vmid, name }: HarmedGuest): string {
  return `Guest ${vmid} (${name}) is no longer listed as harmed: it runs, a user has stopped or deleted it, or its entry has expired.`;
}

/** How many characters describe guests in full. With more, the last command would not fit into a condition. */
const MAX_DESCRIBED_LENGTH = 560;

/** Describes as many of the guests as fit, and at least the first. */
function describeEach(guests: readonly HarmedGuest[]): string {
  const texts = guests.map(describeHarmedGuest);
  return texts
    .filter((_, at) => at === 0 || texts.slice(0, at + 1).join(' ').length <= MAX_DESCRIBED_LENGTH)
    .join(' ');
}

/** Describes the guests together if all have merely gone down on one node after their migrations. Undefined otherwise. */
function describeAlike(guests: readonly HarmedGuest[]): string | undefined {
  const node = guests[0]?.node;
  const isAlike = (guest: HarmedGuest) =>
    guest.state === 'Stopped' &&
    guest.node === node &&
    causeOf(guest) !== 'Reboot' &&
    !(guest.locked || guest.lostTarget || guest.nodeWentDown || guest.retreat || hasFailedToStart(guest));
  if (!guests.every(isAlike)) return undefined;
  const repairs = guests.slice(0, MAX_LISTED_ITEMS).map((guest) => `\`${repairCommand(guest)}\` on ${node}`);
  return `They went down on ${node} after their migrations. ${POWER_OFF_DOUBT} Find and fix the cause, then run ${repairs.join(', and ')}.`;
}

/**
 * Says why nothing starts, for harmed guests that are not accepted.
 *
 * @param acceptCommand The command that accepts them.
 */
export function harmWait(guests: readonly HarmedGuest[], acceptCommand: string): Wait {
  const isOwnWait = guests.every((guest) => harmStateOf(guest) === 'RunsElsewhere');
  const vmids = abbreviateList(guests.map(({ vmid }) => vmid));
  const cause =
    guests.length > 1
      ? `${isOwnWait ? 'This maintenance waits' : 'All work has stopped'}, because guests ${vmids} were harmed. ${describeAlike(guests) ?? describeEach(guests)}`
      : `${describeEach(guests)} Until this is resolved, ${isOwnWait ? 'this maintenance waits' : 'the balancer starts no migration or node reboot'}.`;
  const advice = `To go on anyway: \`${acceptCommand}\`.`;
  return { reason: 'GuestHarmed', cause, advice, stalled: true };
}

/** Returns the message of `harmWait`. */
export function describeHarm(guests: readonly HarmedGuest[], acceptCommand: string): string {
  return describeWait(harmWait(guests, acceptCommand));
}

/** Returns the command that accepts a PveCluster's harmed guests. */
export function acceptHarmCommand(
  { namespace, name }: { readonly namespace: string; readonly name: string },
  guests: readonly HarmedGuest[],
): string {
  return annotateCommand(
    { resource: 'pve', namespace, names: [name] },
    { set: ACCEPT_HARM, value: newestHarmTime(guests) },
  );
}

/** Returns the time that accepts all of these guests. */
export function newestHarmTime(guests: readonly HarmedGuest[]): string {
  return (
    guests
      .map(({ harmTime }) => harmTime)
      .toSorted()
      .at(-1) ?? ''
  );
}
