import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const PROJECT = fileURLToPath(new URL('../../../', import.meta.url));

/**
 * Returns the paths of the project's files outside of the tests, but for those that Git ignores. A source archive has
 * no repository, so an empty one stands in for it.
 */
export function projectFiles(cwd = PROJECT): readonly string[] {
  const empty = mkdtempSync(join(tmpdir(), 'cslb-git-'));
  try {
    execFileSync('git', ['init', '--quiet', '--bare', empty]);
    const repository = existsSync(join(cwd, '.git')) ? [] : ['--git-dir', empty, '--work-tree', cwd];
    const args = [
      ...repository,
      'ls-files',
      '--cached',
      '--others',
      '--exclude-standard',
      '-z',
      ':!test/*/*',
    ];
    const paths = execFileSync('git', args, { cwd, encoding: 'utf8' }).split('\0');
    return paths.filter((path) => statSync(join(cwd, path), { throwIfNoEntry: false })?.isFile());
  } finally {
    rmSync(empty, { recursive: true });
  }
}

/** Copies the project to a new directory, which a release may rewrite. The copy shares the installed packages. */
export function copyCheckout(directory: string): void {
  for (const path of projectFiles()) cpSync(join(PROJECT, path), join(directory, path));
  symlinkSync(join(PROJECT, 'node_modules'), join(directory, 'node_modules'));
}
