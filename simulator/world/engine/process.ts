import type { Timeline } from './timeline.ts';

/** Starts a wait, which calls `resume` once when it is over, never synchronously. Returns a function that cancels it. */
export type Wait = (resume: () => void) => () => void;

/** Work that takes simulated time. It is a generator that yields whatever it waits for. */
export type Process = Generator<Wait, void, void>;

export interface RunningProcess {
  /** Ends the process where it waits. Its `finally` blocks run, but `ended` is not called. */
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

/** Runs the process up to its first wait before it returns. `ended` gets the error that ends the process, or undefined. */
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
