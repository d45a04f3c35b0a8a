import { isOperatorError, messageOf } from '../../lib/errors.ts';
import { type Logger, silentLogger } from '../../lib/logger.ts';
import { oneLine } from '../../lib/text/untrusted-text.ts';
import type { CommandIo, TextSink } from '../command.ts';

/** What follows the message of a programming error, unless `--verbose` prints its stack. */
export const BUG_NOTICE = 'This is a bug in cslb. Please report it with what --verbose prints.\n';

/** Returns the logger of a command. Without `--verbose`, it prints only the first programming error. */
export function loggerFor({ isVerbose, stderr }: CommandIo): Logger {
  if (isVerbose) return createTerminalLogger(stderr);
  let hasReported = false;
  const logger: Logger = {
    ...silentLogger,
    error(fields) {
      if (hasReported || !('err' in fields) || isOperatorError(fields.err)) return;
      hasReported = true;
      stderr.write(`cslb: ${oneLine(messageOf(fields.err))}\n`);
      stderr.write(BUG_NOTICE);
    },
    child: () => logger,
  };
  return logger;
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
    error(fields, message) {
      log(fields, message);
      if ('err' in fields && fields.err instanceof Error) stderr.write(`${fields.err.stack}\n`);
    },
    child: (more) => createTerminalLogger(stderr, { ...bindings, ...more }),
  };
}

function textOf(value: unknown): string {
  if (value instanceof Error) return value.message;
  return typeof value === 'object' ? JSON.stringify(value) : String(value);
}
