import type { Timeline } from './timeline.ts';

/**
 * Something that a simulated process can wait for, such as a delay. Calling it starts the wait and returns a
 * cancel function. `resume` is called once when the wait ends, and never synchronously.
 */
export type Wait = (resume: () => void) => () => void;

/** Work that takes simulated time. It is a generator that yields whatever it waits for. */
export type Process = Generator<Wait, void, void>;

export interface RunningProcess {
  /**
   * Stops the process at its current wait. Its `finally` blocks run, but its completion callback does not.
   */
  stop(): void;
}

export function delay(timeline: Timeline, milliseconds: number): Wait {
  return (resume) => timeline.after(milliseconds, resume);
}

/** Ends as soon as one of `waits` ends. */
export function firstOf(...waits: readonly Wait[]): Wait {
  return (resume) => {
    const cancels: (() => void)[] = [];
    const cancelWait = () => {
      for (const cancel of cancels) cancel();
    };
    for (const wait of waits) {
      cancels.push(
        wait(() => {
          cancelWait();
          resume();
        }),
      );
    }
    return cancelWait;
  };
}

/**
 * Starts a process and runs it synchronously up to its first wait. When the process ends, `ended` is called
 * with its error, if any.
 */
export function runProcess(process: Process, ended: (error: unknown) => void): RunningProcess {
  let cancelWait: () => void = () => undefined;
  let running = true;

  function step(): void {
    let result: IteratorResult<Wait, void>;
    try {
      result = process.next();
    } catch (error) {
      running = false;
      ended(error);
      return;
    }
    if (result.done) {
      running = false;
      ended(undefined);
      return;
    }
    cancelWait = result.value(step);
  }

  step();
  return {
    stop() {
      if (!running) return;
      running = false;
      cancelWait();
      process.return();
    },
  };
}
