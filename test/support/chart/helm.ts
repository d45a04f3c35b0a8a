import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CHART_TOOLS } from '../../../scripts/tools/chart-tools.mjs';
import { ensureTools } from '../../../scripts/tools/tools.mjs';
import { type CommandResult, runCommand } from '../processes/run-command.ts';

const CHARTS = new URL('../../../helm/', import.meta.url);

/** The folder of a chart of this project. */
export function chartFolder(name: string): string {
  return fileURLToPath(new URL(name, CHARTS));
}

/** Returns the path of helm. Fetches it first when it is missing. */
export async function helmPath(): Promise<string> {
  return join(await ensureTools(CHART_TOOLS, process.env), 'helm');
}

/**
 * Runs helm without the user's repositories and plugins, and with no cluster other than `kubeconfig`.
 * Resolves for any exit code.
 */
export async function runHelm(
  args: readonly string[],
  { kubeconfig = '/nowhere', input = '' }: { readonly kubeconfig?: string; readonly input?: string } = {},
): Promise<CommandResult> {
  const home = mkdtempSync(join(tmpdir(), 'pve-cslb-helm-'));
  try {
    const environment = {
      PATH: process.env.PATH,
      HOME: home,
      GOGC: process.env.GOGC,
      HELM_CONFIG_HOME: join(home, 'config'),
      HELM_CACHE_HOME: join(home, 'cache'),
      HELM_DATA_HOME: join(home, 'data'),
      KUBECONFIG: kubeconfig,
    };
    return await runCommand(await helmPath(), args, environment, input);
  } finally {
    rmSync(home, { recursive: true, force: true });
  }
}
