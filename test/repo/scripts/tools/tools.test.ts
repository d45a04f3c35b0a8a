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
import { pinnedVersion, platform } from '../../../../scripts/tools/go-build.mjs';
import { unpackArchive } from '../../../../scripts/tools/tool-archive.mjs';
import { buildTools, downloadTools, ensureTools } from '../../../../scripts/tools/tools.mjs';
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
    const tools = ['etcd', 'kubectl'].map((name) => ({
      name,
      package: `example.test/${name}`,
      module: 'k8s.io/kubernetes',
      linkerFlags: () => '',
      buildSeconds: 1,
    }));
    const digest = `sha512:${sum}` as const;
    const archives = { [platform()]: [{ url: archiveUrl, digest, tools: ['etcd', 'kubectl'] }] };
    const condaPackages = { etcd: 'etcd=1.2.3', kubectl: 'kubernetes-client=4.5.6' };
    const set = { ...CONTROL_PLANE, tools, archives, condaPackages };
    return { set, environment: { PATH: join(folder, 'bin'), XDG_CACHE_HOME: join(folder, 'cache') } };
  }

  const contentOf = (directory: string, tool: string) => readFileSync(join(directory, tool), 'utf8');

  it('are downloaded once, and need no Go', async () => {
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
    it(`are built if ${situation}, and the reason is shown`, async () => {
      installGo(join(folder, 'bin'));
      const { set, environment } = given(new URL(at, url).href, sum);
      const directory = await ensureTools(set, environment);
      expect(contentOf(directory, 'etcd')).to.equal('built');
      expect(contentOf(directory, 'kubectl')).to.equal('built');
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
    const directory = await ensureTools({ ...set, condaPackages }, environment);
    expect(contentOf(directory, 'etcd')).to.equal('from conda-forge');
    expect(contentOf(directory, 'kubectl')).to.equal('built');
  });

  it('are built if conda-forge lacks a version, and the reason is shown', async () => {
    const bin = join(folder, 'bin');
    const { set, environment } = given(new URL('/missing.tar.gz', url).href);
    installMicromamba(bin, { etcd: 'etcd=1.2.2' });
    installGo(bin);
    const directory = await ensureTools(set, environment);
    expect(contentOf(directory, 'etcd')).to.equal('built');
    expect(progress.join('\n')).to.include('etcd=1.2.3 does not exist');
  });

  it('are built if the server cannot be reached', async () => {
    installGo(join(folder, 'bin'));
    server.close();
    const { set, environment } = given(url);
    const directory = await ensureTools(set, environment);
    expect(contentOf(directory, 'etcd')).to.equal('built');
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
      await downloadTools([set], environment, watcher);
      expect(progress.at(-1))
        .to.include(reason)
        .and.match(/conda-forge|micromamba/);
      expect(await failure(buildTools(set, environment, watcher)))
        .to.include(reason)
        .and.include('GOPROXY');
    });
  }

  it('are rejected in one line if they can neither be downloaded nor built', async () => {
    const { set, environment } = given(new URL('/missing.tar.gz', url).href);
    expect(await failure(ensureTools(set, environment))).to.match(
      new RegExp(
        `^Go 1\\.26 or newer is not on the PATH and is needed to build etcd and kubectl .* install it from .*micromamba.*KUBEBUILDER_ASSETS.*${ONE_LINE}`,
      ),
    );
  });

  it('have their versions from go.mod, as required there and not as replaced', () => {
    const goMod = [
      'require k8s.io/kubernetes v1.36.3',
      'require (',
      '\tgo.etcd.io/etcd/server/v3 v3.7.3',
      '\tk8s.io/kubernetes/fake v9.9.9',
      ')',
      'replace k8s.io/kubernetes => ../kubernetes',
    ].join('\n');
    expect(pinnedVersion(goMod, 'k8s.io/kubernetes')).to.equal('v1.36.3');
    expect(pinnedVersion(goMod, 'go.etcd.io/etcd/server/v3')).to.equal('v3.7.3');
    expect(() => pinnedVersion('module x', 'k8s.io/kubernetes')).to.throw('k8s.io/kubernetes');
  });

  it('of the charts are downloaded in the versions that would be built', () => {
    const goMod = readFileSync(join(CHART_TOOLS.directory, 'go.mod'), 'utf8');
    const [helm, kubeconform] = CHART_TOOLS.versions.map((module) => pinnedVersion(goMod, module));
    for (const [first, second] of Object.values(CHART_TOOLS.archives)) {
      expect(first?.url).to.include(`/helm-${helm}-`);
      expect(second?.url).to.include(`/${kubeconform}/kubeconform-`);
    }
  });

  for (const set of [CONTROL_PLANE, CHART_TOOLS]) {
    const names = set.tools.map(({ name }) => name);

    it(`come from ${set.variable} if that is set`, async () => {
      for (const name of names) writeFileSync(join(folder, name), '');
      expect(await ensureTools(set, { [set.variable]: folder })).to.equal(folder);
    });

    it(`are rejected in one line if ${set.variable} lacks one, naming it`, async () => {
      writeFileSync(join(folder, String(names[0])), '');
      const missing = names.slice(1).join(', no ');
      expect(await failure(ensureTools(set, { [set.variable]: folder }))).to.match(
        new RegExp(
          `^${set.variable} is \\S+, which has no ${missing}: point it at a folder with .* and .*${ONE_LINE}`,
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
