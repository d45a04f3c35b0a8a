import type { Help, OptionGroup, ProcessIo } from './command.ts';
import { usageOf } from './option-table.ts';
import { widest, wrapText, wrapWithPrefix } from './terminal/table.ts';

/** The width of help that goes to a pipe or a file. */
const DEFAULT_WIDTH = 80;
/** Longer lines are hard to read. kubectl has the same limit. */
const MAX_WIDTH = 120;
/** The narrowest column of descriptions that is still placed beside its terms. */
const MIN_DESCRIPTION_WIDTH = 32;
/** A term that needs more than this fraction of the width gets a line of its own. */
const MAX_TERM_FRACTION = 0.4;
const INDENT = '  ';
const CONTINUATION = ' \\';

/** Returns the width for help: that of `COLUMNS`, or else of the terminal. */
export function helpWidth(io: Pick<ProcessIo, 'env' | 'isTerminal' | 'screenSize'>): number {
  const requested = /^\d+$/.test(io.env.COLUMNS ?? '') ? Number(io.env.COLUMNS) : 0;
  const terminal = io.isTerminal ? io.screenSize().columns : 0;
  return Math.min(requested || terminal || DEFAULT_WIDTH, MAX_WIDTH);
}

/** Lays out a command's help. Only a word or a quoted text that is wider than `width` exceeds it. */
export function helpSections({ usage, body, examples }: Help, width: number): readonly (readonly string[])[] {
  return [
    usageLines(usage, width),
    ...body.map((part) => (typeof part === 'string' ? wrapText(part, width) : optionLines(part, width))),
    examples.length === 0 ? [] : ['Examples:', ...examples.flatMap((each) => exampleLines(each, width))],
  ];
}

export function usageLines(usage: readonly string[], width: number): readonly string[] {
  return usage.flatMap((line, index) =>
    fill(line.match(/\[[^[\]]*\]|\S+/g) ?? [], index === 0 ? 'Usage: ' : '       ', width),
  );
}

function optionLines({ title, options }: OptionGroup, width: number): readonly string[] {
  const terms = Object.entries(options).map(
    ([name, option]) => [usageOf(name, option), option.help] as const,
  );
  return [...wrapText(`${title}:`, width), ...definitionLines(terms, width)];
}

/** Lists terms with their descriptions beside them, or below them if there is too little room. */
export function definitionLines(
  definitions: readonly (readonly [term: string, description: string])[],
  width: number,
): readonly string[] {
  const labelOf = (term: string) => `${INDENT}${term}  `;
  const room = Math.min(width * MAX_TERM_FRACTION, width - MIN_DESCRIPTION_WIDTH);
  const labels = definitions.map(([term]) => labelOf(term)).filter((label) => label.length <= room);
  const margin = ' '.repeat(widest([INDENT.repeat(3), ...labels]));
  return definitions.flatMap(([term, description]) =>
    labels.includes(labelOf(term))
      ? wrapWithPrefix(labelOf(term).padEnd(margin.length), description, width)
      : [...wrapWithPrefix(INDENT, term, width), ...wrapText(description, width, margin)],
  );
}

/** Breaks a shell command between its arguments with backslashes, so that it can still be pasted. */
export function exampleLines(command: string, width: number): readonly string[] {
  if (INDENT.length + command.length <= width) return [INDENT + command];
  const room = width - CONTINUATION.length;
  const words = command.match(/(?:'[^']*'|"[^"]*"|\S)+/g) ?? [];
  const lines = fill(withValues(words, room - 2 * INDENT.length), INDENT, room);
  return lines.map((line, index) => (index < lines.length - 1 ? line + CONTINUATION : line));
}

/** Joins each flag, pipe and redirection with the word that it introduces, if both fit on one line. */
function withValues(words: readonly string[], room: number): readonly string[] {
  const groups: string[] = [];
  for (const word of words) {
    const last = groups.at(-1) ?? '';
    const joined = `${last} ${word}`;
    const isValue = /^(-\S+|[|>])$/.test(last) && !/^[-|>]/.test(word);
    if (isValue && joined.length <= room) groups.splice(-1, 1, joined);
    else groups.push(word);
  }
  return groups;
}

/** Fills lines with words that must stay whole. Lines after the first are indented further. */
function fill([first = '', ...words]: readonly string[], prefix: string, width: number): readonly string[] {
  const lines = [prefix + first];
  for (const word of words) {
    const longer = `${lines.at(-1)} ${word}`;
    if (longer.length <= width) lines.splice(-1, 1, longer);
    else lines.push(' '.repeat(prefix.length) + INDENT + word);
  }
  return lines;
}
