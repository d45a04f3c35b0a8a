import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { requireRootTag } from '../../../scripts/test/root-tests.ts';
import { explainSkip } from '../../../scripts/test/skip-reasons.ts';

const CRON = '/usr/sbin/cron';

/** Skips the test unless cron is installed and the user is root, which isolating cron requires. */
export function skipWithoutCron(context: Mocha.Context): void {
  requireRootTag(context);
  if (process.getuid?.() === 0 && existsSync(CRON)) return;
  explainSkip("Run the tests as root (sudo), with Debian's package cron.");
  context.skip();
}

/** Mounts private directories over the host's, so that this cron sees only the test's jobs. */
const IN_ITS_OWN_WORLD = `set -e
mount --bind "$1" /etc
mount --bind "$2" /usr/local/bin
mount -t tmpfs none /run
mount -t tmpfs none /var/spool
mkdir -p /var/spool/cron/crontabs
exec ${CRON} -f`;

export interface CronWorld {
  /** The directory for a copy of `/etc`. The caller removes it. */
  readonly folder: string;
  /** The directory to mount at `/usr/local/bin`. */
  readonly programs: string;
  /** Files below `/etc`. */
  readonly files: Readonly<Record<string, string>>;
}

/**
 * Starts an isolated cron, which runs jobs from the next minute on. Returns a function that stops cron and
 * its jobs.
 */
export function startCron({ folder, programs, files }: CronWorld): () => Promise<void> {
  const etc = join(folder, 'etc');
  cpSync('/etc', etc, { recursive: true, verbatimSymlinks: true, filter: (path) => path !== '/etc/cron.d' });
  mkdirSync(join(etc, 'cron.d'));
  for (const [name, content] of Object.entries({ crontab: '', ...files }))
    writeFileSync(join(etc, name), content);
  const own = ['--mount', '--pid', '--fork', '--kill-child'];
  const cron = spawn('unshare', [...own, 'sh', '-c', IN_ITS_OWN_WORLD, 'sh', etc, programs], {
    stdio: 'inherit',
  });
  const ended = once(cron, 'exit');
  return async () => {
    cron.kill('SIGKILL');
    await ended;
  };
}
