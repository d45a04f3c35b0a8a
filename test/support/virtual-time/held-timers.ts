import { mock } from 'node:test';

/**
 * Runs `work` with `setTimeout` mocked, so that timeouts only fire when `work` advances time, however slow
 * the machine is. Network I/O is unaffected.
 */
export async function withHeldTimers<T>(
  work: (pass: (milliseconds: number) => void) => Promise<T>,
): Promise<T> {
  mock.timers.enable({ apis: ['setTimeout'] });
  try {
    return await work((milliseconds) => {
      mock.timers.tick(milliseconds);
      // got handles a timeout one timer tick later.
      mock.timers.tick(1);
    });
  } finally {
    mock.timers.reset();
  }
}
