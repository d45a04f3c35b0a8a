/**
 * Calls `action` with Node's process warnings suppressed. Experimental features warn on their first use,
 * which would clutter a command's output and make cron send mail.
 */
export function withoutWarnings<T>(action: () => T): T {
  const { emitWarning } = process;
  process.emitWarning = () => undefined;
  try {
    return action();
  } finally {
    process.emitWarning = emitWarning;
  }
}
