import { findCondition } from '../../api/condition-updates.ts';
import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { endsDrain } from '../../api/maintenance-actions.ts';
import { vmidAndName } from '../../balancing/model/guest-name.ts';
import { getOrCreate } from '../../lib/collections.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { entryOf } from '../../maintenance/state/node-entries.ts';
import {
  describePosition,
  shutDownGuests,
  summarizeMaintenance,
} from '../../presentation/maintenance-progress.ts';
import { withLocalTimes } from '../../presentation/relative-time.ts';
import { viewMaintenance } from '../../presentation/view-maintenance.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import type { CommandIo } from '../command.ts';
import { readerAt } from '../terminal/fit-terminal.ts';
import { canRedraw, createLiveScreen, type LiveScreen } from '../terminal/live-screen.ts';
import { maintenancePicture } from '../terminal/maintenance-picture.ts';
import { styleFor } from '../terminal/style.ts';
import { printable, wrapText, wrapWithPrefix } from '../terminal/table.ts';

const WIDTH = 79;
const MAX_NAMED_GUESTS = 24;

/** Shows a maintenance's progress: as one live picture on a terminal, and as one line per change elsewhere. */
export function createProgressDisplay(io: CommandIo) {
  const style = styleFor(io);
  const isLive = canRedraw(io);
  /** What has been printed about each subject. */
  const printed = new Map<string, Set<string>>();
  /** Every migration that has been seen, oldest first. The status keeps only the newest. */
  const history = new Map<string, HistoryEntry>();
  /** When the command started to follow, in the whole seconds that a history has. */
  const startedAt = Date.parse(formatTime(io.clock.now()));
  /** The IDs of the migrations that had ended by then. They are printed with their own time. */
  const earlier = new Set<string>();
  let screen: LiveScreen | undefined;
  let last: StoredMaintenance | undefined;
  let down: readonly string[] = [];
  /** The guests that have been announced as back from the current reboot. */
  const returned = new Set<string>();

  const readable = (text: string) => withLocalTimes(printable(text), readerAt(io));

  function line(text: string): void {
    const time = new Date(io.clock.now()).toTimeString().slice(0, 8);
    const lines = wrapWithPrefix(`${time} `, printable(text), WIDTH);
    (screen?.above(io.stdout) ?? io.stdout).write(`${lines.join('\n')}\n`);
  }

  /** Prints a line with whatever of the text and its notes is new. New notes repeat the text. */
  function once(subject: string, text: string, notes?: string, render = printable): void {
    const texts = getOrCreate(printed, subject, () => new Set<string>());
    const newNotes = notes && !texts.has(notes) ? notes : undefined;
    if (texts.has(text) && !newNotes) return;
    const parts = present([text, newNotes]);
    for (const part of parts) texts.add(part);
    line(render(parts.join(' ')));
  }

  function printMigration(entry: HistoryEntry): void {
    // The picture has no place for a failure that has passed, so that stays above it.
    if (isLive && entry.outcome === 'Succeeded') return;
    const lead = earlier.has(entry.id) ? `Earlier, at ${entry.endTime}: ` : '';
    once(entry.id, `${lead}${describeMigration(entry)}`);
  }

  /** The line below the picture is soon replaced, so the reasons why guests go down also stay above it. */
  function printShutdownReasons({ status = {} }: StoredMaintenance): void {
    const { name, state, reason, message } = entryOf(status, status.reboot?.node) ?? {};
    if (state === 'Rebooting' && !reason && message && status.reboot?.guests?.length)
      once(`node ${name}`, message, undefined, readable);
  }

  function printChanges(maintenance: StoredMaintenance): void {
    const now = shutDownGuests(maintenance);
    const named = (guests: readonly string[]) => abbreviateList(guests, MAX_NAMED_GUESTS);
    const isOver = maintenance.status?.reboot === undefined;
    // The end of a reboot says nothing about a guest that has stopped again since its start.
    const back = down.filter((guest) => !now.includes(guest) && !(isOver && returned.has(guest)));
    for (const guest of back) returned.add(guest);
    if (isOver) returned.clear();
    const gone = now.filter((guest) => !down.includes(guest));
    down = now;
    if (back.length > 0) line(`No longer down for the reboot: ${named(back)}.`);
    for (const [subject, text, notes] of changesOf(maintenance)) once(subject, text, notes, readable);
    if (gone.length > 0) line(`Down for the reboot: ${named(gone)}.`);
  }

  return {
    line,
    once,
    /** Leaves the terminal to a hook of the user's while that runs. */
    standBack: <T>(hook: () => Promise<T>) => (screen ? screen.standBack(hook) : hook()),
    update(maintenance: StoredMaintenance): void {
      const isFirst = last === undefined;
      last = maintenance;
      for (const entry of (maintenance.status?.history ?? []).toReversed()) {
        history.set(entry.id, entry);
        if (isFirst && Date.parse(entry.endTime) < startedAt) earlier.add(entry.id);
        printMigration(entry);
      }
      const interrupted = findCondition(maintenance.status?.conditions, 'GuestsInterrupted');
      if (interrupted) once('interrupted', interrupted.message);
      if (!isLive) {
        printChanges(maintenance);
        return;
      }
      printShutdownReasons(maintenance);
      screen ??= createLiveScreen(io);
      screen.show((size) => [
        ...maintenancePicture(maintenance, { ...size, style, now: io.clock.now() }),
        ...wrapText(readable(noteOf(maintenance)), size.columns - 1, '  ').map((text) => style('dim', text)),
      ]);
    },
    /** Leaves the last picture on the terminal, and sums up what has happened. */
    end(): void {
      const maintenance = last;
      if (!maintenance) return;
      screen?.end((size) => maintenancePicture(maintenance, { ...size, style, now: io.clock.now() }));
      screen = undefined;
      const summary = summarizeMaintenance(maintenance, [...history.values()]);
      const lines = summary.flatMap((sentence) => wrapText(printable(sentence), WIDTH));
      if (lines.length > 0) io.stdout.write(`\n${lines.join('\n')}\n`);
    },
  };
}

/** Returns what the maintenance waits for, unless it is stalled, which ends the command. */
function waitOf(maintenance: StoredMaintenance): string | undefined {
  const { status = {} } = maintenance;
  const { conditions, node } = status;
  const { message, pause } = viewMaintenance(maintenance);
  const ready = findCondition(conditions, 'Ready');
  if (findCondition(conditions, 'Stalled')?.status === 'True') return undefined;
  if (ready?.status === 'False' || ready?.reason === 'AwaitingNode' || pause) return `Waiting: ${message}`;
  // No node's entry says what a return does, or that the maintenance waits for its last guests.
  const { state } = entryOf(status, node) ?? {};
  const isReturn = state === 'Returning' || (endsDrain(maintenance.spec.action) && state === 'Waiting');
  const isInReadyOnly = node === undefined || isReturn;
  return isInReadyOnly && ready?.reason === 'Maintaining' ? message : undefined;
}

/** Returns the line below the picture. */
function noteOf(maintenance: StoredMaintenance): string {
  const { nodes = [], node } = maintenance.status ?? {};
  return waitOf(maintenance) ?? nodes.find(({ name }) => name === node)?.message ?? '';
}

type Change = readonly [subject: string, text: string, notes?: string | undefined];

/** Returns the current text for each subject. */
function changesOf(maintenance: StoredMaintenance): readonly Change[] {
  const { nodes = [], node, conditions } = maintenance.status ?? {};
  const isStarted = (name: string) => nodes.some((each) => each.name === name && each.state !== 'Waiting');
  const position = describePosition(maintenance);
  const wait = waitOf(maintenance);
  const started = viewMaintenance(maintenance).nodes.filter(({ name }) => isStarted(name));
  const ready = findCondition(conditions, 'Ready');
  const lineOf = ({ name, state, message, isFailed, isMessageQuoted }: (typeof started)[number]) => {
    // A harmed guest stalls the maintenance, and the command's ending describes the harm.
    const isHarmed = name === node && ready?.reason === 'GuestHarmed';
    const isSaid = isFailed || isHarmed || (isMessageQuoted && ready?.status === 'False');
    const said = isSaid ? undefined : message;
    const [why, notes] = entryOf({ nodes }, name)?.reason ? [said] : [undefined, said];
    return [`node ${name}`, present([`${name} ${state}.`, why]).join(' '), notes] as const;
  };
  // The node in progress comes last, because the one before it has finished first.
  return [
    ...started.filter(({ name }) => name !== node).map(lineOf),
    ...(position && node && isStarted(node) ? [['position', `${node} is ${position}.`] as const] : []),
    ...started.filter(({ name }) => name === node).map(lineOf),
    ...(wait === undefined ? [] : [[`wait ${position}`, wait] as const]),
  ];
}

function describeMigration({ vmid, name, target, outcome, downtime, message }: HistoryEntry): string {
  if (outcome !== 'Succeeded')
    return present([
      `The migration of ${vmidAndName({ vmid, name })} to ${target} did not succeed (${outcome}).`,
      message,
    ]).join(' ');
  return `${vmidAndName({ vmid, name })} has moved to ${target}${downtime === undefined ? '' : `, downtime ${downtime}`}.`;
}
