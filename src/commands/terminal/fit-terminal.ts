import { isTimeZone } from '../../api/validation/schedule-warnings.ts';
import type { Reader } from '../../presentation/relative-time.ts';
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

/** Returns the time and the time zone of the person at the terminal. The system interprets a `TZ` that is no name. */
export function readerAt({ clock, env: { TZ } }: CommandIo): Reader {
  return { now: clock.now(), timeZone: TZ && isTimeZone(TZ) ? TZ : undefined };
}
