import { inspect } from 'node:util';
import type { CommandIo, TextSink } from '../../../src/commands/command.ts';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { createProxmoxClient } from '../../../src/proxmox/client/client.ts';
import { recordedIo } from '../../../test/support/commands/command-io.ts';
import { OPERATOR_TOKEN } from '../../../test/support/lab/balance-scenario.ts';
import { commandClock } from '../../../test/support/virtual-time/command-clock.ts';
import type { SiteWorld } from './site-world.ts';

export interface SiteCommandRun {
  /** Whether the command has ended by itself with another exit code than 0. */
  readonly hasFailed: boolean;
  /** What it has written to stderr before any interruption. */
  readonly stderr: string;
  readonly bugs: readonly string[];
}

/** Runs `cslb` in this process without a socket, and interrupts it when the site's time is over. */
export async function runSiteCommand(
  world: SiteWorld,
  home: string,
  args: readonly string[],
): Promise<SiteCommandRun> {
  const { site, clock, proxmox, story } = world;
  const stop = new AbortController();
  const bugs: string[] = [];
  const recorded = recordedIo({
    env: { HOME: home, CSLB_TOKEN_ID: OPERATOR_TOKEN.id, CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret },
    signal: stop.signal,
    onBug: (bug) => bugs.push(inspect(bug)),
    clock: commandClock(clock, async (milliseconds) => {
      await world.pass(world.stretch(milliseconds));
      if (clock.now() >= site.endTime) stop.abort(new Error('Interrupted'));
    }),
  });
  const note = (text: string) => story.note(text.replaceAll(home, '~'));
  const narrated = (stream: 'stdout' | 'stderr'): TextSink => ({
    write(text) {
      if (stop.signal.aborted) return;
      recorded[stream].write(text);
      for (const line of text.split('\n').filter(Boolean)) note(`${stream}: ${line}`);
    },
  });
  const io: CommandIo = {
    ...recorded,
    stdout: narrated('stdout'),
    stderr: narrated('stderr'),
    // Concurrent reads must not each advance the clock, so their retries come without a pause.
    openProxmox: (connection) =>
      createProxmoxClient(
        { ...connection, clock: commandClock(clock, async () => undefined) },
        () => proxmox.transport,
      ),
  };
  note(`cslb ${args.join(' ')}`);
  const endpoints = proxmox.urls.flatMap((url) => ['--proxmox-node', url]);
  const code = await withRandom(world.random, () => runCommandLine([...args, ...endpoints], io, COMMANDS));
  note(stop.signal.aborted ? 'cslb is still running at the end' : `cslb exits with ${code}`);
  return { hasFailed: code !== 0 && !stop.signal.aborted, stderr: recorded.written.stderr, bugs };
}

/** Replaces `Math.random` for a while, because commands take their jitter from it. */
async function withRandom<T>(random: () => number, run: () => Promise<T>): Promise<T> {
  const original = Math.random;
  Math.random = random;
  try {
    return await run();
  } finally {
    Math.random = original;
  }
}
