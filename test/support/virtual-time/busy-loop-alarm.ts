import type { Clock } from '../../../src/lib/clock.ts';
import type { Logger } from '../../../src/lib/logger.ts';
import { createBugAlarm } from '../commands/bugs.ts';

/** The quickest poll comes once a second, and a write may trigger one more reconcile. */
const MAX_RECONCILES_PER_MINUTE = 150;
const MINUTE_MS = 60_000;

/**
 * Returns a logger for an operator, which fails the running test if a controller reconciles one object without a pause.
 * Each reconcile derives a logger that names its controller and its object.
 *
 * @param kill Ends the operator, because virtual time may stand still during the loop.
 */
export function withBusyLoopAlarm(
  logger: Logger,
  clock: Pick<Clock, 'monotonic'>,
  kill: () => void,
  failTest = createBugAlarm(),
): Logger {
  const startTimes = new Map<string, readonly number[]>();
  return {
    ...logger,
    child(fields: Record<string, unknown>) {
      if (!('reconcileID' in fields)) return logger.child(fields);
      const subject = `${fields.controller} ${JSON.stringify(fields.object)}`;
      const now = clock.monotonic();
      const times = [...(startTimes.get(subject) ?? []).filter((time) => now - time < MINUTE_MS), now];
      startTimes.set(subject, times);
      if (times.length > MAX_RECONCILES_PER_MINUTE) {
        failTest(new Error(`A busy loop: ${subject} was reconciled ${times.length} times within a minute.`));
        kill();
      }
      return logger.child(fields);
    },
  };
}
