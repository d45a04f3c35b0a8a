import type { OutcomeView, PreviewView, RemedyView, TurnView } from '../../presentation/view-preview.ts';
import type { Format, Style } from './style.ts';
import { printable, wrapWithPrefix } from './table.ts';

/** Formats a maintenance's preview for 80 columns. */

const WIDTH = 79;
const LABEL_WIDTH = 14;
const COLOURS: Readonly<Record<OutcomeView['harm'], Format>> = {
  None: 'green',
  Downtime: 'yellow',
  Blocked: 'red',
};

/** Lists what happens to each node's guests, and then every blocker under its remedy. */
export function previewLines({ turns, remedies }: PreviewView, style: Style): readonly string[] {
  return [
    ...turns.flatMap((turn, at) => [
      style('bold', `${turns.length > 1 ? `${at + 1}. ` : ''}${printable(turn.node)}`),
      ...turnLines(turn, style),
    ]),
    ...remedies.flatMap((remedy) => ['', ...remedyLines(remedy, style)]),
  ];
}

function turnLines({ outcomes, causes, targets, isEmpty, notes }: TurnView, style: Style): readonly string[] {
  const prefixOf = (label: string, format: Format) =>
    `   ${style(format, label)}${' '.repeat(LABEL_WIDTH - label.length)}`;
  return [
    ...outcomes.flatMap(({ label, harm, guests }) => listLines(prefixOf(label, COLOURS[harm]), guests)),
    ...causes.flatMap((cause) => wrapWithPrefix(prefixOf('reason', 'dim'), printable(cause), WIDTH)),
    ...(targets.length > 0 ? listLines(prefixOf('fills memory', 'dim'), targets) : []),
    ...(isEmpty ? [style('dim', '   no guest has to leave')] : []),
    ...notes.flatMap((note) => wrapWithPrefix(prefixOf('note', 'yellow'), printable(note), WIDTH)),
  ];
}

/** Wraps a list between its items, so that a VMID stays beside its name. */
function listLines(prefix: string, items: readonly string[]): readonly string[] {
  const glued = items.map((item) => printable(item, 80).replaceAll(' ', '\u00a0')).join(', ');
  return wrapWithPrefix(prefix, glued, WIDTH).map((line) => line.replaceAll('\u00a0', ' '));
}

function remedyLines({ advice, needsPerson, blockers }: RemedyView, style: Style): readonly string[] {
  const heading = needsPerson ? style('red', 'Blocked:') : style('yellow', 'For now:');
  return [
    heading,
    ...blockers.flatMap((blocker) => wrapWithPrefix('  - ', printable(blocker), WIDTH)),
    ...wrapWithPrefix('  → ', printable(advice), WIDTH),
  ];
}
