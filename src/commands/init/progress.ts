import { usageError } from '../../lib/errors.ts';
import type { CommandIo } from '../command.ts';
import { fitTerminal } from '../terminal/fit-terminal.ts';
import { styleFor } from '../terminal/style.ts';
import { printable } from '../terminal/table.ts';

const MARKERS = { done: ['green', '✔'], waiting: ['cyan', '◎'], warning: ['yellow', '!'] } as const;

/** Prints a progress line to stderr. Stdout is reserved for the plan or the exported manifests. */
export function report(io: CommandIo, kind: keyof typeof MARKERS, message: string): void {
  const [colour, marker] = MARKERS[kind];
  io.stderr.write(`${fitTerminal(io, 'stderr', message, `${styleFor(io)(colour, marker)} `)}\n`);
}

/** Prints a heading with indented lines. The lines are not wrapped, so that commands can be pasted. */
export function printSection(io: CommandIo, heading: string, lines: readonly string[]): void {
  if (lines.length === 0) return;
  io.stderr.write(
    `\n${fitTerminal(io, 'stderr', heading)}\n${lines.map((line) => `  ${printable(line)}\n`).join('')}`,
  );
}

/** Prints a heading with a list of sentences. */
export function printList(io: CommandIo, heading: string, items: readonly string[]): void {
  io.stderr.write(
    `\n${heading}\n${items.map((item) => `${fitTerminal(io, 'stderr', item, '- ')}\n`).join('')}`,
  );
}

/**
 * Asks a question that defaults to no.
 * @param unattended The error message if there is no terminal.
 * @throws OperatorError `Usage` unless the user agrees
 */
export async function confirm(io: CommandIo, question: string, unattended: string): Promise<void> {
  const reply = await io.prompt(`\n${question} [y/N] `, { echo: true });
  if (reply === undefined) throw usageError(unattended);
  if (!/^y(es)?$/i.test(reply.trim())) throw usageError('Cancelled; nothing was changed.');
}
