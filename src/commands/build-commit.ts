import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/**
 * Returns the commit of the checkout at `root`, or `unknown` without Git. A build replaces this module with its
 * result, so only a run from the sources starts Git.
 */
export function buildCommit(root = new URL('../../', import.meta.url)): string {
  // Without --git-dir, sources that were unpacked inside another repository would get that repository's commit.
  const args = ['--git-dir', fileURLToPath(new URL('.git', root)), 'rev-parse', '--verify', 'HEAD'];
  const { status, stdout } = spawnSync('git', args, { encoding: 'utf8' });
  return status === 0 ? stdout.trim() : 'unknown';
}
