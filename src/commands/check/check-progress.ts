import type { CommandIo } from '../command.ts';

const INTERVAL_MS = 3_000;

/**
 * Returns a callback that prints the progress of a slow failover check. The callback prints only on a
 * terminal or with `--verbose`.
 */
export function createCheckProgress({ clock, stderr, isTerminal, isVerbose }: CommandIo) {
  let printedAt: number | undefined;
  return (decided: number, total: number): void => {
    const now = clock.monotonic();
    printedAt ??= now;
    if (now - printedAt < INTERVAL_MS || !(isTerminal || isVerbose)) return;
    printedAt = now;
    stderr.write(`Checked ${decided} of ${total} possible losses...\n`);
  };
}
