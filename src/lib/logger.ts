import { isOperatorError } from './errors.ts';

/**
 * The part of pino's loggers that we use. Keep messages constant, and put everything that varies into
 * `fields`.
 */
export interface Logger {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
  child(bindings: object): Logger;
}

export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => silentLogger,
};

/** Logs a programming error with its stack. Call it wherever work goes on after any error, so that no bug is silent. */
export function logIfUnexpected(logger: Logger, error: unknown): void {
  if (!isOperatorError(error)) logger.error({ err: error }, 'Unexpected error');
}

/** Returns a logger that also passes the fields of each bug to `onBug`. Only a bug is logged as an error with the field `err`. */
export function withBugListener(logger: Logger, onBug: (fields: object) => void): Logger {
  return {
    debug: (fields, message) => logger.debug(fields, message),
    info: (fields, message) => logger.info(fields, message),
    warn: (fields, message) => logger.warn(fields, message),
    error(fields, message) {
      if ('err' in fields) onBug(fields);
      logger.error(fields, message);
    },
    child: (bindings) =>
      withBugListener(logger.child(bindings), (fields) => onBug({ ...bindings, ...fields })),
  };
}
