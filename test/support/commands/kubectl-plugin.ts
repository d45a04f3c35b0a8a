import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { ensureControlPlane } from '../../../scripts/tools/control-plane.mjs';
import { type CommandResult, runCommand } from '../processes/run-command.ts';
import { builtMain } from './built-program.ts';

/** A shell with kubectl and the `cslb` plugin. */
export interface PluginShell {
  readonly environment: NodeJS.ProcessEnv;
  /** Runs a command line as it would be pasted. */
  run(commandLine: string): Promise<CommandResult>;
  close(): void;
}

export async function openPluginShell(kubeconfig: string): Promise<PluginShell> {
  const folder = mkdtempSync(join(tmpdir(), 'pve-cslb-plugin-'));
  const main = await builtMain();
  for (const name of ['kubectl-cslb', 'kubectl_complete-cslb']) symlinkSync(main, join(folder, name));
  const path = [folder, await ensureControlPlane(process.env), dirname(process.execPath), process.env.PATH];
  const environment = {
    PATH: path.join(delimiter),
    KUBECONFIG: kubeconfig,
    HOME: folder,
    KUBERC: 'off',
    GOGC: process.env.GOGC,
    NODE_COMPILE_CACHE: process.env.NODE_COMPILE_CACHE,
  };
  return {
    environment,
    run: (commandLine) => runCommand('/bin/sh', ['-c', commandLine], environment),
    close: () => rmSync(folder, { recursive: true }),
  };
}
