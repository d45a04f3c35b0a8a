import type { CommandIo } from '../command.ts';
import { printable, wrapWithPrefix } from './table.ts';

/**
 * Sanitizes a sentence, and wraps it after a prefix if the stream is a terminal. A log keeps it on one line,
 * where grep finds it.
 */
export function fitTerminal(io: CommandIo, stream: 'stdout' | 'stderr', text: string, prefix = ''): string {
  const isTerminal = stream === 'stdout' ? io.isTerminal : io.isStderrTerminal;
  if (!isTerminal) return prefix + printable(text);
  return wrapWithPrefix(prefix, printable(text), io.screenSize().columns - 1).join('\n');
}
