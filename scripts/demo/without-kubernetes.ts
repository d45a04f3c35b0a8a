import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ProcessIo, TextSink } from '../../src/commands/command.ts';
import { runCommandLine } from '../../src/commands/command-line.ts';
import { COMMANDS } from '../../src/commands/commands.ts';
import type { Style } from '../../src/commands/terminal/style.ts';
import { startSimulatedCluster } from './simulated-cluster.ts';

const BALANCE = ['balance', '--strategy', 'Optimize', '--max-migrations', '20', '--containers', 'restart'];

export interface StandaloneDemoIo extends Pick<ProcessIo, 'clock' | 'env' | 'isTerminal' | 'screenSize'> {
  readonly output: TextSink;
  readonly style: Style;
  readonly signal: AbortSignal;
}

/** Balances the demo's cluster with `cslb balance`. */
export async function balanceWithoutKubernetes(stage: StandaloneDemoIo): Promise<void> {
  const { output, style, signal } = stage;
  const { simulator, connection } = await startSimulatedCluster(stage.clock);
  const directory = await mkdtemp(join(tmpdir(), 'pve-cslb-demo-'));
  try {
    const caFile = join(directory, 'ca.pem');
    await writeFile(caFile, connection.caCertificate);
    const io: ProcessIo = {
      ...stage,
      stdout: output,
      stderr: output,
      isStderrTerminal: false,
      canPrompt: false,
      env: {
        // The user's own cslb settings must not affect the demo.
        ...Object.fromEntries(Object.entries(stage.env).filter(([name]) => !name.startsWith('CSLB_'))),
        CSLB_PROXMOX_NODE: connection.endpoint,
        CSLB_TOKEN_ID: connection.tokenId,
        CSLB_TOKEN_SECRET: connection.tokenSecret,
        CSLB_CA_FILE: caFile,
      },
      readStdin: async () => '',
      prompt: async () => undefined,
      stopSignal: () => signal,
      runShell: () => Promise.reject(new Error('The demo runs no shell command.')),
      beforeCrash: () => undefined,
    };
    output.write(`${style('dim', '$')} cslb ${BALANCE.join(' ')}\n`);
    const code = await runCommandLine([...BALANCE, '--state', join(directory, 'state.json')], io, COMMANDS);
    signal.throwIfAborted();
    if (code !== 0) throw new Error('cslb balance did not balance the simulated cluster.');
  } finally {
    await simulator.stop();
    await rm(directory, { recursive: true, force: true });
  }
}
