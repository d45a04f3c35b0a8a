import {
  describeLoss,
  describeMigration,
  describeProblem,
} from '../../balancing/capacity/failover-summary.ts';
import type { GuestRestart, LossVerdict, WaitingGuest } from '../../balancing/capacity/model/verdict.ts';
import { BOUND_REASONS } from '../../balancing/capacity/recovery/start-obstacle.ts';
import { requiredMemoryBytes } from '../../balancing/model/cluster.ts';
import { unique } from '../../lib/collections.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { failoverHeadline } from '../../presentation/view-failover.ts';
import type { CommandIo } from '../command.ts';
import { FAILOVER_RESULTS } from '../terminal/failover-result.ts';
import { fitTerminal } from '../terminal/fit-terminal.ts';
import { styleFor } from '../terminal/style.ts';
import {
  type ItemColumn,
  noteLines,
  paragraphs,
  printable,
  tableOf,
  wrapWithPrefix,
} from '../terminal/table.ts';
import type { ExplainedCheck } from './explained-check.ts';

/** The clauses that explain why a guest stays down until its node is back. */
const DOWN_REASONS: Readonly<Record<WaitingGuest['why'], string>> = {
  ...BOUND_REASONS,
  KeptApart: 'a rule keeps it apart from guests on all other nodes',
  LostStorage: 'its storage is served by the lost node',
};

/** The same reasons as labels, which fit a list of several guests. */
const DOWN_LABELS: Readonly<Record<WaitingGuest['why'], string>> = {
  LocalDisk: 'disks on local storage',
  LocalImage: 'a local image or directory',
  Passthrough: 'devices of the node',
  KeptApart: 'kept apart by a rule from guests on all other nodes',
  LostStorage: 'storage that the lost node serves',
};

/** Checking every two-node failure in a large cluster yields thousands of rows. */
const MAX_ROWS = 250;
const MAX_DETAILS = 10;

/**
 * Formats the result of `cslb check` for the terminal. The first line states the overall result and is never
 * wrapped.
 */
export function formatCheck(check: ExplainedCheck, io: CommandIo): string {
  const style = styleFor(io);
  const { answer, verdicts, worst, notes } = check;
  const details = verdicts.flatMap((verdict) => detailsOf(verdict).slice(verdict === worst ? 1 : 0));
  return paragraphs([
    [style(FAILOVER_RESULTS[answer].colour, fitTerminal(io, 'stdout', failoverHeadline(check)))],
    [...tableOf(verdicts.slice(0, MAX_ROWS), COLUMNS, style), ...overflowLines(verdicts.length - MAX_ROWS)],
    [
      ...details.slice(0, MAX_DETAILS).flatMap((text) => wrapWithPrefix('- ', printable(text))),
      ...overflowLines(details.length - MAX_DETAILS),
    ],
    waitingLines(verdicts.flatMap(({ waiting }) => waiting)),
    noteLines(notes),
  ]);
}

function overflowLines(count: number): readonly string[] {
  return count > 0 ? [`and ${count} more, which --output json lists`] : [];
}

function restartedBy({ restarts }: LossVerdict, restartActor: GuestRestart['by']): readonly GuestRestart[] {
  return restarts.filter(({ by }) => by === restartActor);
}

const COLUMNS: readonly ItemColumn<LossVerdict>[] = [
  { title: 'IF LOST', cell: ({ loss }) => printable(loss.name, 63) },
  { title: 'GUESTS', align: 'right', cell: ({ guests }) => String(guests) },
  { title: 'SURVIVES', cell: ({ answer }) => answer.toLowerCase() },
  { title: 'BY HA', align: 'right', cell: (verdict) => String(restartedBy(verdict, 'HA').length) },
  { title: 'BY HAND', align: 'right', cell: (verdict) => String(restartedBy(verdict, 'Admin').length) },
  {
    title: 'DOWN',
    align: 'right',
    cell: ({ answer, guests, restarts, problems }) =>
      answer === 'Unknown' || problems.some(({ affectedPart }) => affectedPart)
        ? '?'
        : String(guests - restarts.length),
  },
];

function detailsOf(verdict: LossVerdict): readonly string[] {
  const { loss, problems, migrations } = verdict;
  if (problems.length > 0 || migrations.length === 0)
    return problems.map((problem) => describeProblem(loss, problem));
  const starts = restartedBy(verdict, 'Admin').map(({ guest, node }) => `${guest.vmid} on ${node}`);
  const then = starts.length === 0 ? '' : `, then start ${abbreviateList(starts, MAX_DETAILS)}`;
  return [
    `If ${describeLoss(loss)}, migrate ${abbreviateList(migrations.map(describeMigration), MAX_DETAILS)}${then}.`,
  ];
}

function waitingLines(waiting: readonly WaitingGuest[]): readonly string[] {
  if (waiting.length === 0) return [];
  const byReason = Map.groupBy(waiting, ({ why }) => DOWN_LABELS[why]);
  return [
    'These stay down until their own node is back:',
    ...[...byReason].flatMap(([reason, guests]) => {
      const names = abbreviateList(unique(guests.map(({ guest }) => String(guest.vmid))));
      return wrapWithPrefix('  ', printable(`${names}: ${reason}`));
    }),
  ];
}

/** The output of `cslb check --output json|yaml`. */
export function checkReport(check: ExplainedCheck): object {
  return {
    answer: check.answer.toLowerCase(),
    message: check.message,
    assumption: check.assumption ?? null,
    notes: check.notes,
    worst: check.worst?.loss.name ?? null,
    losses: check.verdicts.map(
      ({ loss, answer, guests, unplaced, waiting, problems, restarts, migrations }) => ({
        name: loss.name,
        nodes: loss.nodes,
        answer: answer.toLowerCase(),
        guests,
        withoutPlace: unplaced.map(({ guest, haNode, obstacle }) => ({
          vmid: guest.vmid,
          name: guest.name,
          memoryBytes: Math.round(requiredMemoryBytes(guest)),
          haNode: haNode ?? null,
          reason: obstacle?.why ?? 'there is too little free memory where it may start',
        })),
        waiting: waiting.map((each) => ({
          vmid: each.guest.vmid,
          name: each.guest.name,
          reason: DOWN_REASONS[each.why],
        })),
        problems: problems.map((each) => ({
          answer: each.answer.toLowerCase(),
          cause: each.cause,
          message: each.message,
          remedy: each.remedy ?? null,
        })),
        migrations: migrations.map(({ guest, source, target }) => ({ vmid: guest.vmid, source, target })),
        restarts: restarts.map(({ guest, node, by }) => ({ vmid: guest.vmid, node, by })),
      }),
    ),
  };
}
