import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { runCommand } from '../processes/run-command.ts';

/** Runs buildah with private storage and returns its stdout. Throws on failure. */
export type Buildah = (args: readonly string[]) => Promise<string>;

const LINES_SHOWN = 40;

/**
 * Sets up buildah with vfs storage and chroot isolation, which need root but no container engine privileges.
 *
 * @param directory The directory for all of buildah's data.
 */
export function createBuildah(directory: string): Buildah {
  const scratch = join(directory, 'scratch');
  mkdirSync(scratch, { recursive: true });
  const storage = [
    '--root',
    join(directory, 'storage'),
    '--runroot',
    join(directory, 'run'),
    '--storage-driver',
    'vfs',
  ];
  const environment = { ...process.env, BUILDAH_ISOLATION: 'chroot', TMPDIR: scratch };
  return async (args) => {
    const result = await runCommand('buildah', [...storage, ...args], environment);
    if (result.code === 0) return result.stdout;
    const output = `${result.stdout}${result.stderr}`.trimEnd().split('\n').slice(-LINES_SHOWN).join('\n');
    throw new Error(`buildah ${args[0]} failed:\n${output}`);
  };
}
