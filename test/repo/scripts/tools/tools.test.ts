// @extended: It is slow.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { PrerequisiteError } from '../../../../scripts/setup/prerequisites.mjs';
import { CHART_TOOLS } from '../../../../scripts/tools/chart-tools.mjs';
import { CONTROL_PLANE } from '../../../../scripts/tools/control-plane.mjs';
import { unpackArchive } from '../../../../scripts/tools/tool-archive.mjs';
import { ensureTools, PLATFORM, provideTools } from '../../../../scripts/tools/tools.mjs';
import {
  installGo,
  installMicromamba,
  installNetworkClients,
} from '../../../support/processes/tool-programs.ts';

const ONE_LINE = '[^\\n]$';

describe('tools of the tests and the demo', () => {
  let folder: string;
  let archive: Buffer;
  let server: Server;
  let url: string;
  let progress: string[];
  const { error: print } = console;

  beforeEach(async () => {
    progress = [];
    console.error = (line: string) => progress.push(line);
    folder = mkdtempSync(join(tmpdir(), 'tools-'));
    archive = packedTools(folder, { 'release/bin/etcd': 'downloaded', 'release/bin/kubectl': 'downloaded' });
    server = createServer((request, response) => {
      if (request.url === '/tools.tar.gz') response.end(archive);
      else if (request.url !== '/silence') response.writeHead(404).end();
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/tools.tar.gz`;
  });

  afterEach(() => {
    console.error = print;
    server.close();
    rmSync(folder, { recursive: true });
  });

  /** A machine that has `tar` and nothing else, and a set that is downloaded from `archiveUrl`. */
  function given(archiveUrl: string, sum = createHash('sha512').update(archive).digest('hex')) {
    const tools = ['etcd', 'kubectl'];
    const digest = `sha512:${sum}` as const;
    const archives = { [PLATFORM]: [{ url: archiveUrl, digest, tools }] };
    const condaPackages = { etcd: 'etcd=1.2.3', kubectl: 'kubernetes-client=4.5.6' };
    const set = { ...CONTROL_PLANE, tools, archives, condaPackages };
    return { set, environment: { PATH: join(folder, 'bin'), XDG_CACHE_HOME: join(folder, 'cache') } };
  }

  function goPrograms() {
    const program = { directory: join(folder, 'module'), package: '.' };
    mkdirSync(program.directory);
    return { etcd: program, kubectl: program };
  }

  const contentOf = (directory: string, tool: string) => readFileSync(join(directory, tool), 'utf8');

  it('are downloaded once', async () => {
    const { set, environment } = given(url);
    const directory = await ensureTools(set, environment);
    expect(contentOf(directory, 'etcd')).to.equal('downloaded');
    server.close();
    expect(await ensureTools(set, environment)).to.equal(directory);
  });

  for (const [situation, at, sum, reason] of [
    ['the server has no such file', '/missing.tar.gz', undefined, 'answers 404'],
    [
      'the archive has another checksum than the pinned one',
      '/tools.tar.gz',
      '0'.repeat(128),
      'has the wrong checksum',
    ],
  ] as const) {
    it(`are missing if ${situation}, and the reason is shown`, async () => {
      const { set, environment } = given(new URL(at, url).href, sum);
      expect(await failure(ensureTools(set, environment))).to.match(
        /^To get etcd and kubectl, .* install micromamba .*\n.* KUBEBUILDER_ASSETS .*\n`npm run test:unit` works/,
      );
      expect(progress.join('\n')).to.include(`${reason}.`);
    });
  }

  it('come from conda-forge if the releases cannot be reached, in exact versions and without a trace', async () => {
    const bin = join(folder, 'bin');
    const { set, environment } = given(new URL('/missing.tar.gz', url).href);
    installMicromamba(bin, set.condaPackages);
    const directory = await ensureTools(set, environment);
    expect(contentOf(directory, 'etcd')).to.equal('from conda-forge');
    expect(contentOf(directory, 'kubectl')).to.equal('from conda-forge');
    expect(contentOf(bin, 'micromamba.log')).to.match(
      /^install .* --override-channels --channel conda-forge etcd=1\.2\.3 kubernetes-client=4\.5\.6\n$/,
    );
    expect(readdirSync(join(folder, 'cache', 'pve-cslb-operator'))).to.deep.equal([set.cache]);
    expect(readdirSync(directory)).to.have.members(['etcd', 'kubectl']);
  });

  it('are built only as far as neither source has them', async () => {
    const bin = join(folder, 'bin');
    const { set, environment } = given(new URL('/missing.tar.gz', url).href);
    const condaPackages = { etcd: 'etcd=1.2.3' };
    installMicromamba(bin, condaPackages);
    installGo(bin);
    const directory = await ensureTools({ ...set, condaPackages, goPrograms: goPrograms() }, environment);
    expect(contentOf(directory, 'etcd')).to.equal('from conda-forge');
    expect(contentOf(directory, 'kubectl')).to.equal('built');
  });

  it('are missing if conda-forge lacks a version, and the reason is shown', async () => {
    const { set, environment } = given(new URL('/missing.tar.gz', url).href);
    installMicromamba(join(folder, 'bin'), { etcd: 'etcd=1.2.2' });
    expect(await failure(ensureTools(set, environment))).to.include('To get etcd');
    expect(progress.join('\n')).to.include('etcd=1.2.3 does not exist');
  });

  it('are not waited for when a server never responds', async () => {
    const silent = createServer(() => undefined).listen(0, '127.0.0.1');
    await once(silent, 'listening');
    const { port } = silent.address() as AddressInfo;
    const lost = { url: `http://127.0.0.1:${port}/tools.tar.gz`, digest: 'sha512:0', tools: [] } as const;
    try {
      const watcher = { report: () => undefined, answerMs: 20 };
      const problem = await unpackArchive(lost, folder, watcher).catch((error) => error.message);
      expect(problem).to.equal(`127.0.0.1:${port} cannot be reached: it does not answer`);
    } finally {
      silent.closeAllConnections();
      silent.close();
    }
  });

  for (const [network, programAnswerMs, reason] of [
    ['never answers', 500, 'does not answer'],
    ['refuses connections', 600_000, 'ECONNREFUSED'],
  ] as const) {
    it(`are given up by conda and Go if the network ${network}`, async () => {
      installNetworkClients(join(folder, 'bin'), new URL('/silence', url).href);
      if (network === 'refuses connections') server.close();
      const { set, environment } = given(new URL('/missing.tar.gz', url).href);
      const watcher = { report: (line: string) => progress.push(line), programAnswerMs };
      const sets = [{ ...set, goPrograms: goPrograms() }];
      expect(await failure(provideTools(sets, environment, watcher)))
        .to.include(reason)
        .and.match(/GOPROXY|go build/);
      expect(progress.at(-2))
        .to.include(reason)
        .and.match(/conda-forge|micromamba/);
    });
  }

  it('are rejected in one line if only a build is left, and there is no Go', async () => {
    const { set, environment } = given(new URL('/missing.tar.gz', url).href);
    expect(await failure(ensureTools({ ...set, goPrograms: goPrograms() }, environment))).to.match(
      new RegExp(`^Go is not on the PATH: install it from .*${ONE_LINE}`),
    );
  });

  for (const set of [CONTROL_PLANE, CHART_TOOLS]) {
    const names = set.tools;

    it(`come from ${set.variable} if that is set`, async () => {
      for (const name of names) writeFileSync(join(folder, name), '');
      expect(await ensureTools(set, { [set.variable]: folder })).to.equal(folder);
    });

    it(`are rejected in one line if ${set.variable} lacks one, naming it`, async () => {
      for (const name of names.slice(1)) writeFileSync(join(folder, name), '');
      expect(await failure(ensureTools(set, { [set.variable]: folder }))).to.match(
        new RegExp(
          `^${set.variable} is \\S+, which has no ${names[0]}: point it at a folder with .*${names.at(-1)}${ONE_LINE}`,
        ),
      );
    });
  }
});

function packedTools(folder: string, files: Readonly<Record<string, string>>): Buffer {
  const root = join(folder, 'packed');
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
  return execFileSync('tar', ['-cz', '-C', root, '.']);
}

/** The message of a PrerequisiteError. */
async function failure(work: Promise<unknown>): Promise<string> {
  try {
    await work;
  } catch (error) {
    if (error instanceof PrerequisiteError) return error.message;
    throw error;
  }
  throw new Error('it did not fail');
}
