import { expect } from 'chai';
import type { Simulator } from '../../../simulator/simulator.ts';
import type { RecordedIoOptions } from '../commands/command-io.ts';
import { openLiveLab } from '../commands/live-lab.ts';
import { runCslb } from '../commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';
import { commandClock } from '../virtual-time/command-clock.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';

/** A command that waits sleeps at least this long, so that it sends fewer requests. */
const MIN_WAIT_MS = 16_000;
const MAX_VIRTUAL_MS = 6 * 3_600_000;
/** What a user without Kubernetes cannot act on. */
const KUBERNETES_TERMS = /\bspec\.|\bstatus\.[a-z]|\bthe operator\b/i;

interface RunOptions extends RecordedIoOptions {
  /** Ctrl-C is pressed at the first wait at which this returns true. */
  stopsWhen?(): boolean;
}

/**
 * Returns a function that runs `cslb` against a simulator, with its state in `folder`. The function fails
 * if the command speaks of a manifest's fields or of the operator.
 *
 * @param pass Lets time pass in the simulator. It is called whenever the command waits.
 */
export function standaloneCommand(
  simulator: Simulator,
  folder: string,
  pass: (milliseconds: number) => Promise<unknown>,
) {
  const { env } = openLiveLab(simulator, folder, createVirtualClock(), OPERATOR_TOKEN);
  const { monotonic } = simulator.clock;
  return async (words: string | readonly string[], { stopsWhen, ...options }: RunOptions = {}) => {
    const stop = new AbortController();
    const endsAt = monotonic() + MAX_VIRTUAL_MS;
    const clock = commandClock(simulator.clock, async (milliseconds) => {
      if (!stop.signal.aborted && (stopsWhen?.() || monotonic() > endsAt))
        stop.abort(new Error('Interrupted'));
      else await pass(Math.max(milliseconds, MIN_WAIT_MS));
    });
    const args = typeof words === 'string' ? words.split(' ') : words;
    const result = await runCslb(args, {
      ...options,
      env: { ...options.env, ...env },
      clock,
      signal: stop.signal,
    });
    const text = `${result.stdout} ${result.stderr}`.replaceAll(/\s+/g, ' ');
    if (!args.includes('--export')) expect(text, 'the output of cslb').not.to.match(KUBERNETES_TERMS);
    return { ...result, text };
  };
}
