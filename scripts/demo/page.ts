import type { ProcessIo } from '../../src/commands/command.ts';
import { runCommandLine } from '../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../src/commands/kubectl/kubectl-commands.ts';
import { systemClock } from '../../src/lib/clock.ts';
import type { Lab } from './lab.ts';
import { NAMESPACE } from './values.ts';

/**
 * Opens the lab's web UI in a browser, or prints its URL. Resolves as soon as the server listens.
 *
 * @param stopHint A sentence that says when the web UI closes.
 * @returns A function that stops the server.
 */
export async function startWebUi(
  { adminKubeconfig }: Pick<Lab, 'adminKubeconfig'>,
  output: NodeJS.WriteStream,
  stopHint: string,
): Promise<() => Promise<void>> {
  const over = new AbortController();
  const said = Promise.withResolvers<void>();
  const sink = {
    write(text: string) {
      output.write(`\n${text}`);
      said.resolve();
    },
  };
  const io: ProcessIo = {
    clock: systemClock,
    stdout: sink,
    stderr: sink,
    env: process.env,
    isTerminal: false,
    isStderrTerminal: false,
    canPrompt: false,
    screenSize: () => ({ columns: 80, rows: 24 }),
    readStdin: async () => '',
    prompt: async () => undefined,
    stopSignal: () => over.signal,
    stopHint,
    runShell: () => Promise.reject(new Error('The demo runs no shell command.')),
    beforeCrash: () => undefined,
  };
  // Without a terminal, the caller is a test and needs no browser.
  const args = output.isTTY ? [] : ['--no-browser'];
  const words = ['ui', `--kubeconfig=${adminKubeconfig}`, `--namespace=${NAMESPACE}`, ...args];
  const ended = runCommandLine(words, io, KUBECTL_COMMANDS, KUBECTL_CSLB);
  await Promise.race([said.promise, ended]);
  return async () => {
    over.abort();
    await ended;
  };
}
