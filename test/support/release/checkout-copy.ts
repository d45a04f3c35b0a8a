import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PROJECT = fileURLToPath(new URL('../../../', import.meta.url));

/** Returns the paths of the project's files outside of the tests, also those that are not committed yet. */
export function projectFiles(): readonly string[] {
  const args = ['ls-files', '--cached', '--others', '--exclude-standard', '-z', ':!test/*/*'];
  const paths = execFileSync('git', args, { cwd: PROJECT, encoding: 'utf8' }).split('\0');
  return paths.filter((path) => path !== '' && existsSync(join(PROJECT, path)));
}

/** Copies the project to a new directory, which a release may rewrite. The copy shares the installed packages. */
export function copyCheckout(directory: string): void {
  for (const path of projectFiles()) cpSync(join(PROJECT, path), join(directory, path));
  symlinkSync(join(PROJECT, 'node_modules'), join(directory, 'node_modules'));
}
