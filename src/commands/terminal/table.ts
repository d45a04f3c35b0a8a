import { stripVTControlCharacters } from 'node:util';
import { oneLine } from '../../lib/text/untrusted-text.ts';
import { plainStyle } from './style.ts';

export interface Column {
  readonly title: string;
  /** The alignment, left by default. Use `right` for numbers. */
  readonly align?: 'left' | 'right';
}

/** A column of a table with one row per item. */
export interface ItemColumn<T> extends Column {
  readonly cell: (item: T, index: number) => string;
}

const GAP = '  ';
/** The default column at which text is wrapped, regardless of the terminal's width. */
const DEFAULT_WIDTH = 80;

/**
 * Renders a table of items with bold titles. Columns given as `false` are omitted. `below` returns extra
 * lines to print under an item's row.
 */
export function tableOf<T>(
  items: readonly T[],
  given: readonly (ItemColumn<T> | false)[],
  style = plainStyle,
  below: (item: T) => readonly string[] = () => [],
): string[] {
  const columns = given.filter((column) => column !== false);
  const rows = items.map((item, index) => columns.map(({ cell }) => cell(item, index)));
  const [titles = '', ...lines] = formatTable(columns, rows);
  return [style('bold', titles), ...items.flatMap((item, index) => [lines[index] ?? '', ...below(item)])];
}

/** Renders an aligned table, titles first. Terminal styles in cells do not count towards the width. */
export function formatTable(columns: readonly Column[], rows: readonly (readonly string[])[]): string[] {
  const titles = columns.map(({ title }) => title);
  const widths = columns.map((_, index) => widest([titles, ...rows].map((cells) => cells[index] ?? '')));
  return [titles, ...rows].map((cells) =>
    columns
      .map(({ align }, index) => pad(cells[index] ?? '', widths[index] ?? 0, align ?? 'left'))
      .join(GAP)
      .trimEnd(),
  );
}

/**
 * Wraps text at spaces into lines of at most `width` columns. Long words and commands in backquotes are never
 * split, so that commands can be pasted.
 */
export function wrapText(text: string, width = DEFAULT_WIDTH, indent = ''): string[] {
  const lines: string[] = [];
  let line = '';
  for (const word of wordsOf(text)) {
    const longer = line === '' ? word : `${line} ${word}`;
    if (line !== '' && indent.length + visibleLength(longer) > width) {
      lines.push(indent + line);
      line = word;
    } else {
      line = longer;
    }
  }
  return [...lines, indent + line];
}

/** Wraps text after a prefix, with a hanging indent as wide as the prefix. */
export function wrapWithPrefix(prefix: string, text: string, width = DEFAULT_WIDTH): string[] {
  const indent = ' '.repeat(visibleLength(prefix));
  const [first = '', ...more] = wrapText(text, width, indent);
  return [prefix + first.slice(indent.length), ...more];
}

/** Sanitises and wraps notes, which may contain untrusted text. */
export function noteLines(notes: readonly string[]): readonly string[] {
  return notes.flatMap((note) => wrapText(printable(note)));
}

function wordsOf(text: string): readonly string[] {
  const words: string[] = [];
  let isInCommand = false;
  for (const piece of text.split(' ')) {
    if (isInCommand) words.push(`${words.pop()} ${piece}`);
    else words.push(piece);
    if (piece.split('`').length % 2 === 0) isInCommand = !isInCommand;
  }
  return words;
}

/** Joins paragraphs with a blank line between them, omitting empty paragraphs. */
export function paragraphs(texts: readonly (readonly string[])[]): string {
  return texts
    .filter((lines) => lines.length > 0)
    .map((lines) => `${lines.join('\n')}\n`)
    .join('\n');
}

/** Makes untrusted text safe for a terminal: removes control characters and truncates it to `length`. */
export function printable(text: string, length = Number.POSITIVE_INFINITY): string {
  const clean = oneLine(text);
  return clean.length <= length ? clean : `${clean.slice(0, length - 1)}…`;
}

function pad(cell: string, width: number, align: 'left' | 'right'): string {
  const padding = ' '.repeat(Math.max(0, width - visibleLength(cell)));
  return align === 'right' ? padding + cell : cell + padding;
}

/** Returns the visible length of the longest line. */
export function widest(lines: readonly string[]): number {
  return Math.max(...lines.map(visibleLength));
}

export function visibleLength(text: string): number {
  return stripVTControlCharacters(text).length;
}
