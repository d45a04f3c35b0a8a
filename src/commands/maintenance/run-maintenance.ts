import { stringify } from 'yaml';
import { isComplete } from '../../api/condition-updates.ts';
import type { PreviewStatus } from '../../api/generated/node-maintenance.ts';
import { rebootsNodes } from '../../api/maintenance-actions.ts';
import { isWhollyRead, needsPerson } from '../../api/remedies.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { guestsDueToReturn } from '../../maintenance/homes/guest-homes.ts';
import { describePlaces } from '../../presentation/guest-places.ts';
import { viewPreview } from '../../presentation/view-preview.ts';
import { MAX_NODE_CLOCK_SKEW_MS } from '../../proxmox/responses/clock-skew.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import type { ExitCode, TextSink } from '../command.ts';
import { previewLines } from '../terminal/preview-lines.ts';
import { type Style, styleFor } from '../terminal/style.ts';
import { noteLines, paragraphs, wrapText } from '../terminal/table.ts';
import { type GivenConsent, missingFlagsFor, obtainConsent } from './consent.ts';
import { describePause, describeRound, findLongPause, type LongPause } from './earlier-work/long-pause.ts';
import { previewContinuation } from './earlier-work/preview-continuation.ts';
import { settleMaintenance } from './earlier-work/settle-maintenance.ts';
import { type FollowEnd, followMaintenance } from './follow-maintenance.ts';
import type { GateHooks } from './gates/gate-options.ts';
import { describeHooks, matchGates } from './gates/hook-runner.ts';
import {
  drainName,
  type MaintenanceSession,
  type NewSpec,
  type ProposalPreviews,
  rebootName,
} from './maintenance-backend.ts';
import {
  describeShorterWay,
  describeUnusedFlags,
  hasBlockedGuests,
  type MaintenanceProposal,
} from './proposal.ts';
import { proposedSettings } from './proposed-settings.ts';
import { describeOptionalTies, type ProposalWithTies, proposeWithTies } from './tie-proposal.ts';

export interface MaintenanceOrder extends GivenConsent {
  /** `Start` and `Follow` create the maintenance, and `Follow` stays until its end. */
  readonly goal: 'Preview' | 'Export' | 'Start' | 'Follow';
  /** The user's hooks, one for each of `spec.gates`. */
  readonly hooks: GateHooks;
}

const BLOCKED =
  'It cannot finish yet, so nothing was started. Remove what blocks it, and run this command again.';
const UNREAD = 'The preview is incomplete, so nothing was started. See why above, and try again.';
const UNCONFIRMED =
  'The operator has not confirmed the status, which may be outdated: check the operator with `kubectl cslb status`.';
const STARTED = { kind: 'Started' } as const;

/** Starts the maintenance that a command line asks for, or goes on with that of an earlier command. */
export async function runMaintenance(
  session: MaintenanceSession,
  order: MaintenanceOrder,
): Promise<ExitCode> {
  const { io, backend } = session;
  const begun = await backend.findUnderWay(order.spec);
  if (!begun || order.goal === 'Export') return await startRound(session, order);
  const { name } = begun.metadata;
  const now = io.clock.now();
  const consentTime = backend.consentTimeOf(begun);
  const reboots = rebootsNodes(begun.spec.action);
  const isKeptEmpty = !reboots && isComplete(begun.status);
  const pause = isKeptEmpty ? undefined : findLongPause(begun, consentTime, now);
  const age = pause ? [describePause(name, pause, now), ...(reboots ? describeRound(begun) : [])] : [];
  if (reboots && pause && consentTime !== undefined) {
    write(io.stdout, [
      noteLines([...age, describeNewRound(order.spec)]),
      noteLines([howToLeaveOut(session, name)]),
    ]);
    return await replaceRound(session, order, begun);
  }
  const notes = matchGates(session, order.hooks, begun);
  if (order.goal === 'Preview') {
    write(io.stdout, [
      noteLines(age.slice(0, 1)),
      ...(await previewContinuation(session, begun)),
      noteLines(notes),
    ]);
    return 0;
  }
  write(io.stdout, [noteLines([backend.wordingFor(name).resumed, ...age, ...notes])]);
  return await followAgain(session, begun, order, reboots ? pause : undefined);
}

function describeNewRound({ onlyIf }: NewSpec): string {
  const nodes = onlyIf === 'KernelOutdated' ? 'the nodes that still have a new kernel' : 'all named nodes';
  return `That is too long ago to count for tonight. This command finishes a reboot that is open. It then shows a new preview, and with new consent it starts over with ${nodes}.`;
}

function howToLeaveOut({ backend }: MaintenanceSession, name: string): string {
  return `To reboot only some nodes instead, end it with \`${backend.wordingFor(name).endCommand}\`, and then name those nodes.`;
}

/** Finishes what a round with expired consent has left open, and then offers a new round. */
async function replaceRound(
  session: MaintenanceSession,
  order: MaintenanceOrder,
  earlier: StoredMaintenance,
): Promise<ExitCode> {
  if (order.goal === 'Preview') return await startRound(session, order, earlier);
  const end = await settleMaintenance(session, earlier, order.hooks);
  if (end.kind !== 'Settled') return finish(session, earlier.metadata.name, order, end);
  const moved = describePlaces(end.maintenance.status ?? {});
  if (moved.length > 0) write(session.io.stdout, [noteLines(moved)]);
  return await startRound(session, order, end.maintenance);
}

/**
 * Previews a maintenance, asks once, creates it and follows it.
 *
 * @param earlier The suspended maintenance whose place it takes, if any.
 */
async function startRound(
  session: MaintenanceSession,
  order: MaintenanceOrder,
  earlier?: StoredMaintenance,
): Promise<ExitCode> {
  const { io, backend } = session;
  const { spec, goal } = order;
  const reboots = rebootsNodes(spec.action);
  // Without a condition, a draft selects every named node, whatever the clocks say.
  const selection = reboots ? { onlyIf: spec.onlyIf ?? 'Always' } : {};
  const hasMovedGuests = Boolean(
    earlier?.status?.history?.length || (earlier && guestsDueToReturn(earlier).size),
  );
  const { previewOf, ...permissions } = await backend.beginPreviews(spec);
  const wish = { spec, accepted: order.accepted, hasMovedGuests, ...permissions };
  const proposal = await proposeWithTies(wish, order.acceptedTies, (each) =>
    previewOf({ ...each, ...selection }),
  );
  const { preview } = proposal;
  if (reboots && preview.nodes.length === 0) return reportNoNeed(session, order, preview, earlier);
  const newName = reboots ? rebootName(spec, preview.time) : drainName(spec);
  const wording = backend.wordingFor(newName);
  const sink = goal === 'Export' ? io.stderr : io.stdout;
  const style = styleFor({
    env: io.env,
    isTerminal: goal === 'Export' ? io.isStderrTerminal : io.isTerminal,
  });
  const isBlocked = preview.blockers.some(needsPerson);
  const subject = reboots
    ? `These nodes of ${spec.clusterRef.name} reboot, one at a time:`
    : `This node of ${spec.clusterRef.name} is to be drained:`;
  write(sink, [
    noteLines([subject]),
    previewLines(viewPreview(preview, spec), style),
    settingLines(proposal, order, style),
    noteLines(describeHooks(order.hooks)),
    noteLines(present([mayShutGuestsDown(proposal) && wording.beforeShutdown])),
    noteLines(present([goal !== 'Export' && backend.describeOwnDowntime?.(preview)])),
    isBlocked ? [] : noteLines(busyGuestNotes(proposal)),
    noteLines([
      ...describeUnusedFlags(proposal, order.accepted),
      ...alternatives(proposal, wish),
      ...present([describeOptionalTies(proposal), describeShorterWay(proposal, wish)]),
    ]),
    isBlocked ? noteLines(describeRefusal(proposal, order)) : [],
  ]);
  const turnOrder = preview.nodes.map((node) => node.name);
  // The round names the nodes that met the condition, so that no later kernel reboots another one.
  const once = reboots ? { ...oneRound(preview.time), ...(spec.onlyIf && { nodes: turnOrder }) } : {};
  const complete = { ...spec, ...once, ...proposal.settings };
  if (goal === 'Export')
    io.stdout.write(stringify(backend.manifestOf(newName, complete), { version: '1.1' }));
  if (isBlocked) return 3;
  if (goal === 'Preview' || goal === 'Export') return 0;
  await obtainConsent(session, proposal, order);
  if (!earlier) await backend.create(newName, complete, turnOrder);
  const name = earlier ? await backend.renew(earlier, newName, complete, turnOrder) : newName;
  write(io.stdout, [noteLines([earlier ? backend.wordingFor(name).renewed : wording.created])]);
  return finish(
    session,
    name,
    order,
    goal === 'Follow' ? await followMaintenance(session, name, order.hooks) : STARTED,
  );
}

/** Says that no node meets `--only-if`. An earlier round that no new one replaces still needs its end. */
function reportNoNeed(
  session: MaintenanceSession,
  order: MaintenanceOrder,
  { notes }: PreviewStatus,
  earlier: StoredMaintenance | undefined,
): ExitCode {
  const sink = order.goal === 'Export' ? session.io.stderr : session.io.stdout;
  const subject = notes.length > 0 ? 'No other selected node' : 'No selected node';
  write(sink, [
    noteLines([...notes.map(({ message }) => message), `${subject} has a new kernel, so nothing reboots.`]),
  ]);
  return earlier ? finish(session, earlier.metadata.name, order, { kind: 'NotReplaced' }) : 0;
}

/** Says why nothing was started, and which flags `--yes` will need once the blockers are gone. */
function describeRefusal(proposal: ProposalWithTies, order: MaintenanceOrder): readonly string[] {
  if (!isWhollyRead(proposal.preview.blockers)) return [UNREAD];
  const flags = order.asks ? [] : missingFlagsFor(proposedSettings(proposal, order));
  return present([BLOCKED, flags.length > 0 && `Then also add ${flags.join(' ')}.`]);
}

/** Follows a maintenance that an earlier command created. */
async function followAgain(
  session: MaintenanceSession,
  maintenance: StoredMaintenance,
  order: MaintenanceOrder,
  pause: LongPause | undefined,
): Promise<ExitCode> {
  const { name } = maintenance.metadata;
  if (order.goal !== 'Follow') return finish(session, name, order, STARTED);
  const freshness = await session.backend.resume(maintenance);
  if (freshness === 'Interrupted') return finish(session, name, order, { kind: 'Interrupted' });
  if (freshness !== 'Fresh') write(session.io.stdout, [noteLines([UNCONFIRMED])]);
  const end = await followMaintenance(session, name, order.hooks);
  // Success may be taken as the signal to power off the node.
  const isDoubtful = end.kind === 'Complete' && freshness === 'Unknown';
  const code = finish(session, name, order, isDoubtful ? { kind: 'Unconfirmed' } : end);
  if (code !== 0 || !pause?.rebooted.length) return code;
  const warning = `Warning: the reboot of ${abbreviateList(pause.rebooted)} dates from before the pause. For a new round of all named nodes, run this command again.`;
  write(session.io.stdout, [noteLines([warning])]);
  return 3;
}

/**
 * Selects the nodes that have not booted since the preview. Unlike `Always`, this reboots no node again if Git or
 * a backup recreates the object. The time is in the past for every node, because a future one selects none.
 */
function oneRound(previewTime: string): Pick<NewSpec, 'onlyIf' | 'bootedBefore'> {
  return {
    onlyIf: 'BootedBefore',
    bootedBefore: formatTime(Date.parse(previewTime) - MAX_NODE_CLOCK_SKEW_MS),
  };
}

function settingLines(proposal: ProposalWithTies, order: MaintenanceOrder, style: Style): readonly string[] {
  const settings = proposedSettings(proposal, order);
  if (settings.length === 0)
    return proposal.preview.blockers.length > 0 ? [] : ['No guest goes down, and no setting is needed.'];
  return [
    style('bold', 'It uses these settings, for this maintenance only:'),
    ...settings.flatMap(({ field, cost }) => [`  ${field}`, ...wrapText(cost, 79, '      ')]),
  ];
}

function mayShutGuestsDown({ preview, settings }: MaintenanceProposal): boolean {
  const setting = settings.guestsThatCannotMove ?? settings.haGuestsThatCannotMove;
  return setting === 'Shutdown' || preview.guests.some(({ outcome }) => outcome === 'Shutdown');
}

/** A preview cannot see past a passing obstacle, such as a backup's lock. */
function busyGuestNotes({ preview, used, settings }: MaintenanceProposal): readonly string[] {
  if (!hasBlockedGuests(preview)) return [];
  const fates = present([
    (used.includes('RestartContainers') || settings.migration?.containers === 'Restart') && 'restart them',
    (settings.guestsThatCannotMove ?? settings.haGuestsThatCannotMove) && 'shut them down',
  ]);
  return [
    `It is not known what the guests that cannot leave yet will need. The maintenance may ${[...fates, 'stall'].join(' or ')}.`,
  ];
}

/** Names the flags that choose another way than the proposed one. */
function alternatives(
  { used }: MaintenanceProposal,
  {
    accepted,
    policyPermissions = [],
  }: Pick<MaintenanceOrder, 'accepted'> & Pick<ProposalPreviews, 'policyPermissions'>,
): readonly string[] {
  return present([
    used.includes('ShutDownGuests') &&
      ![...used, ...accepted, ...policyPermissions].includes('CopyLocalDisks') &&
      'If only local disks keep a guest, --copy-local-disks moves it instead.',
  ]);
}

/** Says how the command has ended, and returns its exit code. */
function finish(
  session: MaintenanceSession,
  name: string,
  { spec }: MaintenanceOrder,
  end: FollowEnd | { readonly kind: 'Started' | 'Unconfirmed' | 'NotReplaced' },
): ExitCode {
  const { io, backend } = session;
  const reboots = rebootsNodes(spec.action);
  const say = (...sentences: readonly string[]) => write(io.stdout, [noteLines(sentences)]);
  const wording = backend.wordingFor(name, spec);
  const { endCommand, returnCommand } = wording;
  // Once the operator's drain is deleted, it can no longer return its guests, so the two commands are alternatives.
  const lead =
    wording.leftoversCommand === undefined
      ? 'To also move guests back:'
      : 'Or, to end it and move the guests back:';
  const howToReturn = returnCommand === undefined ? [] : [lead, `  ${returnCommand}`];
  const howToEnd = (title: string) => write(io.stdout, [[title, `  ${endCommand}`, ...howToReturn]]);
  const howToList = () => {
    if (wording.leftoversCommand !== undefined)
      write(io.stdout, [
        ['To list the guests that the deletion leaves down or away:', `  ${wording.leftoversCommand}`],
      ]);
  };
  const ending = reboots ? 'To end it, which waits if a node is rebooting:' : 'To end the drain:';
  switch (end.kind) {
    case 'Complete':
      say(describeCompletion(spec, end.unpatched));
      if (end.harm !== undefined) say(`Warning: ${end.harm}`);
      if (end.interrupted !== undefined) say(`Warning: ${end.interrupted}`);
      if (end.powerOffWarning !== undefined) say(`Warning: ${end.powerOffWarning}`);
      if (!reboots) {
        howToEnd(ending);
        howToList();
      } else if (wording.keepsCompleteReboot) howToEnd('The object starts nothing more. To remove it:');
      return end.unpatched.length > 0 || end.interrupted !== undefined ? 3 : 0;
    case 'Started':
      howToEnd(ending);
      return 0;
    case 'NotReplaced':
      howToEnd('To end the earlier round:');
      howToList();
      return 3;
    case 'Unconfirmed':
      say(
        'It is not known whether the maintenance is still complete: run this command again once the operator runs.',
      );
      return 1;
    case 'Deleted':
      say('The maintenance was deleted before it was complete.');
      howToList();
      return 1;
    case 'Interrupted':
      say(wording.interrupted);
      howToEnd(ending);
      return 1;
    case 'HookFailed':
      say(
        end.failure.message,
        'The node stays as it is, and no other node starts.',
        'To continue, run this command again, which repeats that step.',
      );
      howToEnd('To give up:');
      howToList();
      return end.failure.kind === 'Declined' ? 2 : 3;
    case 'Stalled':
      say(`Stalled: ${end.message}`, wording.afterStall);
      if (wording.retryCommand !== undefined)
        write(io.stdout, [
          ['To retry a failed or defective node, with your steps:', `  ${wording.retryCommand}`],
        ]);
      howToEnd(ending);
      return 3;
  }
}

function describeCompletion({ action, nodes }: NewSpec, unpatched: readonly string[]): string {
  if (!rebootsNodes(action)) return `Complete: ${nodes.join(', ')} is drained, and is kept empty.`;
  if (unpatched.length === 0) return 'Complete: every selected node has rebooted.';
  return `Ended without your steps for ${abbreviateList(unpatched)}, because of a boot outside this maintenance. Run this command again, and name only ${unpatched.join(' ')}.`;
}

/** Prints paragraphs, after a blank line. */
export function write(sink: TextSink, texts: readonly (readonly string[])[]): void {
  sink.write(`\n${paragraphs(texts)}`);
}
