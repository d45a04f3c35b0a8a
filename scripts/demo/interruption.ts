import { constants } from 'node:os';

/** Signals that the demo was stopped from outside and did not fail. */
export class Interruption extends Error {
  override readonly name = 'Interruption';
  /** 128 plus the signal number, as shells report it. */
  readonly exitCode: number;

  constructor(message: string, exitCode: number) {
    super(message);
    this.exitCode = exitCode;
  }
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;
const PARENT_CHECK_MS = 1_000;

/**
 * Returns a signal that aborts with an `Interruption` on a termination signal, when standard output is
 * closed, or when the parent process exits. The parent is polled, because npm cannot forward SIGKILL.
 *
 * A second Ctrl-C exits immediately. The reapers then finish the clean-up.
 */
export function interruptionSignal(): AbortSignal {
  const interrupted = new AbortController();
  for (const name of SIGNALS) {
    process.on(name, () => {
      const exitCode = 128 + constants.signals[name];
      if (interrupted.signal.aborted) process.exit(exitCode);
      interrupted.abort(new Interruption(`Stopped by ${name}`, exitCode));
    });
  }
  // The reader may exit early, as in `npm run demo | head`.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') throw error;
    interrupted.abort(new Interruption('Nobody reads the output any more', 128 + constants.signals.SIGPIPE));
  });
  const parent = process.ppid;
  setInterval(() => {
    if (process.ppid === parent) return;
    interrupted.abort(new Interruption('Whoever started the demo is gone', 128 + constants.signals.SIGTERM));
  }, PARENT_CHECK_MS).unref();
  return interrupted.signal;
}

/** Resolves when the signal is aborted. */
export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
