import type { ProxmoxReader } from '../../proxmox/responses/reader.ts';
import type { CommandIo } from '../command.ts';

/** How long a command may work in silence, at first and between two lines of progress. */
const INTERVAL_MS = 2_000;

type ProgressIo = Pick<CommandIo, 'clock' | 'stderr' | 'isStderrTerminal' | 'isVerbose'>;

export interface ReadProgress {
  /** Reads from the cluster, and counts the request. */
  readonly get: ProxmoxReader['get'];
  /** Prints nothing more. Reading continues to work. */
  readonly end: () => void;
}

/** Progress is for a person. A log would fill up with it, and cron would mail it. */
function showsProgress({ isStderrTerminal, isVerbose }: ProgressIo): boolean {
  return isStderrTerminal || isVerbose;
}

/** Prints how many requests have ended, while any is waiting. A timer does so even if no node responds. */
export function startReadProgress(reader: ProxmoxReader, io: ProgressIo): ReadProgress {
  const { clock, stderr } = io;
  const ended = new AbortController();
  const start = clock.monotonic();
  let waiting = 0;
  let done = 0;

  async function report(): Promise<void> {
    for (;;) {
      await clock.deadline(INTERVAL_MS, ended.signal);
      ended.signal.throwIfAborted();
      if (waiting === 0) continue;
      const seconds = Math.round((clock.monotonic() - start) / 1000);
      stderr.write(`Reading the cluster for ${seconds} s: ${done} of ${done + waiting} requests so far...\n`);
    }
  }

  // The loop ends by rejecting, when `end` is called.
  if (showsProgress(io)) report().catch(() => undefined);
  return {
    async get(...request) {
      waiting += 1;
      try {
        return await reader.get(...request);
      } finally {
        waiting -= 1;
        done += 1;
      }
    },
    end: () => ended.abort(),
  };
}

/** Returns a callback that prints the progress of a slow failover check. */
export function createCheckProgress(io: ProgressIo) {
  const isDue = createPacer(io);
  return (decided: number, total: number): void => {
    if (isDue()) io.stderr.write(`Checked ${decided} of ${total} possible losses...\n`);
  };
}

/** Returns a callback that shows that a long search for a plan goes on. */
export function createSearchProgress(io: ProgressIo): () => void {
  const isDue = createPacer(io);
  return () => {
    if (isDue()) io.stderr.write('Still searching for a plan...\n');
  };
}

/** Returns a function that tells when a line is due, for a search that lets no timer run. */
function createPacer(io: ProgressIo): () => boolean {
  let printedAt: number | undefined;
  return () => {
    if (!showsProgress(io)) return false;
    const now = io.clock.monotonic();
    printedAt ??= now;
    if (now - printedAt < INTERVAL_MS) return false;
    printedAt = now;
    return true;
  };
}
