import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { ChartLab } from '../chart/chart-lab.ts';
import { chartFolder } from '../chart/helm.ts';
import { freePort } from '../processes/free-port.ts';

/** The places from which a GitOps tool pulls. */

export interface GitRepository {
  readonly url: string;
  /** Commits a file in apps/proxmox, and returns the commit's ID. */
  commit(name: string, text: string): string;
}

export function createGitRepository({ directory }: ChartLab): GitRepository {
  const cwd = join(directory, 'platform.git');
  mkdirSync(join(cwd, 'apps/proxmox'), { recursive: true });
  const env = { PATH: process.env.PATH, HOME: directory };
  const git = (...args: readonly string[]) =>
    execFileSync('git', ['-c', 'user.name=Test', '-c', 'user.email=test@localhost', ...args], { cwd, env });
  git('init', '--quiet', '--initial-branch=main');
  return {
    url: pathToFileURL(cwd).href,
    commit(name, text) {
      writeFileSync(join(cwd, 'apps/proxmox', name), text);
      git('add', '--all');
      git('commit', '--quiet', '--allow-empty', `--message=Change ${name}`);
      return git('rev-parse', 'HEAD').toString().trim();
    },
  };
}

/** Serves the operator's chart from a Helm repository until this process ends, and returns its URL. */
export async function serveCharts({ directory, helm }: ChartLab): Promise<string> {
  const folder = join(directory, 'charts');
  await helm(['package', chartFolder('pve-cslb-operator'), '--version=0.1.7', `--destination=${folder}`]);
  await helm(['repo', 'index', folder]);
  const port = await freePort();
  const server = createServer(({ url = '' }, response) =>
    response.end(readFileSync(join(folder, basename(url)))),
  );
  await once(server.listen(port, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${port}`;
}
