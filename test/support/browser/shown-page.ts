import type { CommandEntry } from '../../../src/commands/command.ts';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { type Clock, systemClock } from '../../../src/lib/clock.ts';
import { recordedIo } from '../commands/command-io.ts';
import { waitFor } from '../processes/wait-for.ts';

/** A command that serves the web UI until it is closed. */
export interface RunningWebUi {
  readonly address: string;
  /** Returns what the command has printed on its terminal. */
  output(): string;
  /** Interrupts the command as Ctrl-C does, and returns its exit code. */
  close(): Promise<number>;
}

export async function startWebUi(
  commands: readonly CommandEntry[],
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
  clock: Clock = systemClock,
): Promise<RunningWebUi> {
  const stop = new AbortController();
  const io = recordedIo({ env, clock, signal: stop.signal });
  const ended = runCommandLine([...args, '--no-browser'], io, commands);
  const output = () => io.written.stdout + io.written.stderr;
  const said = await waitFor(
    'an address',
    async () => output(),
    (text) => text !== '',
  );
  const [address] = /http:\S+/.exec(said) ?? [];
  if (address === undefined) throw new Error(said);
  return {
    address,
    output,
    close() {
      stop.abort();
      return ended;
    },
  };
}
