import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { withLock } from '../../../scripts/setup/lock.mjs';
import { runCommand } from './run-command.ts';

/**
 * The older Node versions that the built program supports. Debian 13, and so Proxmox VE 9, ships the first.
 */
export const OLDER_NODES = ['20.19.2', '22.19.0'] as const;

const CACHE = fileURLToPath(new URL('../../../.cache/node/', import.meta.url));
const PLATFORM = `${process.platform}-${process.arch}`;
const PACKAGE = PLATFORM === 'darwin-arm64' ? `node-bin-${PLATFORM}` : `node-${PLATFORM}`;

/** Returns the directory with the `node` of a version, which is installed from npm on first use. */
export async function nodeDirectory(version: string): Promise<string> {
  if (version === process.versions.node) return dirname(process.execPath);
  const prefix = join(CACHE, version);
  const install = async () => {
    // npm writes this file last.
    if (existsSync(join(prefix, 'node_modules', '.package-lock.json'))) return;
    const args = ['install', '--ignore-scripts', '--prefix', prefix, `${PACKAGE}@${version}`];
    const { code, stderr } = await runCommand('npm', args, process.env);
    if (code !== 0) throw new Error(`Node ${version} could not be installed: ${stderr}`);
  };
  await withLock(`${prefix}.lock`, install, () => {});
  return join(prefix, 'node_modules', PACKAGE, 'bin');
}
