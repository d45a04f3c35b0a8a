import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';
import { runInTerminal } from '../commands/pseudo-terminal.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

export const START_PLAYGROUND = 'npm run demo -- --playground';

const HIDE_PLUGIN =
  'mkdir -p plain; ln -sf "$(command -v helm)" "$(command -v kubectl)" plain; PATH=$PWD/plain';

/** A running playground, and a reader's second terminal. */
export interface Playground {
  /** The reader's working directory. It has the charts, as a clone does. */
  readonly directory: string;
  /** What the playground printed when it was ready. */
  readonly instructions: string;
  /** Returns everything that the playground has printed so far. */
  output(): string;
  /** Runs a script in a terminal, answers its questions, and returns the screen. The script must succeed. */
  type(script: string): Promise<string>;
  /** Like `type`, but with only `helm` and `kubectl` on the PATH. */
  typeWithoutPlugin(script: string): Promise<string>;
  /** Presses Ctrl-C in the playground's terminal, and waits until the playground has ended. */
  close(): Promise<void>;
}

/**
 * Starts the playground. The second terminal knows only what the playground has printed.
 *
 * @param plugin A program that replaces the playground's `kubectl cslb`, which starts slowly from the sources.
 */
export async function openPlayground(plugin?: string): Promise<Playground> {
  const child = spawn('sh', ['-c', START_PLAYGROUND], {
    cwd: ROOT,
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const ended = once(child, 'close');
  const ready = Promise.withResolvers<void>();
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
    if (output.includes('Ctrl-C here')) ready.resolve();
  });
  await Promise.race([ready.promise, ended]);
  const exports = output.match(/^ +export .*\n/gm)?.join('') ?? expect.fail(output);
  const [, password = ''] = /password of root@pam is: (.*)/.exec(output) ?? [];
  const directory = mkdtempSync(join(tmpdir(), 'pve-cslb-reader-'));
  symlinkSync(join(ROOT, 'helm'), join(directory, 'helm'));
  const bin = join(directory, 'bin');
  mkdirSync(bin);
  if (plugin) symlinkSync(plugin, join(bin, 'kubectl-cslb'));
  const { PATH, GOGC, NODE_COMPILE_CACHE } = process.env;
  const environment = { PATH, GOGC, NODE_COMPILE_CACHE, HOME: directory, KUBERC: 'off' };
  const playground: Playground = {
    directory,
    instructions: output,
    output: () => output,
    async type(script) {
      const whole = `stty cols 80 rows 24; cd ${shellQuote(directory)}\n${exports}PATH=${shellQuote(bin)}:$PATH\n${script}`;
      const replies = { '[y/N] ': 'y', 'root@pam: ': password };
      const { code, screen } = await runInTerminal(`sh -ec ${shellQuote(whole)}`, environment, replies).ended;
      expect(code, `${script}\n${screen}`).to.equal(0);
      return screen;
    },
    typeWithoutPlugin: (script) => playground.type(`${HIDE_PLUGIN}\n${script}`),
    async close() {
      if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
        process.kill(-child.pid, 'SIGINT');
      await ended;
      rmSync(directory, { recursive: true, force: true });
    },
  };
  return playground;
}
