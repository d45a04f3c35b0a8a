import { type Logger, silentLogger } from '../../lib/logger.ts';
import { oneLine } from '../../lib/text/untrusted-text.ts';
import type { CommandIo, TextSink } from '../command.ts';

/** Returns the logger of a command, which prints only with `--verbose`. */
export function loggerFor({ isVerbose, stderr }: CommandIo): Logger {
  return isVerbose ? createTerminalLogger(stderr) : silentLogger;
}

/** Returns a logger with human-readable lines: `Called the Proxmox API (method: GET, path: /version)`. */
export function createTerminalLogger(stderr: TextSink, bindings: object = {}): Logger {
  function log(fields: object, message: string): void {
    const details = Object.entries({ ...bindings, ...fields }).map(
      ([name, value]) => `${name}: ${oneLine(textOf(value))}`,
    );
    stderr.write(`${message}${details.length === 0 ? '' : ` (${details.join(', ')})`}\n`);
  }
  return {
    debug: log,
    info: log,
    warn: log,
    error: log,
    child: (more) => createTerminalLogger(stderr, { ...bindings, ...more }),
  };
}

function textOf(value: unknown): string {
  if (value instanceof Error) return value.message;
  return typeof value === 'object' ? JSON.stringify(value) : String(value);
}
