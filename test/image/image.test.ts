// @extended: It builds or installs something first.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { BUILD_ARGUMENTS, type BuiltImage } from '../support/image/built-image.ts';
import { sharedImage } from '../support/image/shared-image.ts';
import { runCommand } from '../support/processes/run-command.ts';

const PROJECT = new URL('../../', import.meta.url);

function readJson<T>(path: string): T {
  return JSON.parse(readFileSync(new URL(path, PROJECT), 'utf8'));
}

describe('the image @root', () => {
  let image: BuiltImage;

  before(async function () {
    image = await sharedImage(this);
  });

  const locate = (path: string) => join(image.root, path);

  /** Runs `find` in the image or in a part of it, and returns the paths relative to where it started. */
  async function find(conditions: readonly string[], part = ''): Promise<readonly string[]> {
    const args = [locate(part), ...conditions, '-printf', '/%P\n'];
    const { stdout, stderr, code } = await runCommand('find', args, process.env);
    if (code !== 0) throw new Error(stderr);
    return stdout.split('\n').filter((line) => line !== '');
  }

  async function megabytes(folder: string): Promise<number> {
    const { stdout } = await runCommand('du', ['-sb', folder], process.env);
    return Number.parseInt(stdout, 10) / 1e6;
  }

  it('runs `cslb operator` as a numeric user that is not root', () => {
    const { User, Entrypoint, Cmd, WorkingDir, ExposedPorts } = image.config;
    expect({ User, Entrypoint, Cmd, WorkingDir, ports: Object.keys(ExposedPorts) }).to.deep.equal({
      User: '65532:65532',
      Entrypoint: ['cslb'],
      Cmd: ['operator'],
      WorkingDir: '/',
      ports: ['8080/tcp', '8081/tcp'],
    });
  });

  it('describes itself in labels', () => {
    const { version, description, license, repository } = readJson<Record<string, string>>('package.json');
    const prefix = 'org.opencontainers.image.';
    const labels = Object.entries(image.config.Labels)
      .filter(([name]) => name.startsWith(prefix))
      .map(([name, value]) => [name.slice(prefix.length), value]);
    expect(Object.fromEntries(labels)).to.deep.equal({
      title: 'pve-cslb-operator',
      description,
      licenses: license,
      version,
      revision: BUILD_ARGUMENTS.REVISION,
      created: BUILD_ARGUMENTS.CREATED,
      source: repository,
      'base.name': image.standIns.base,
    });
  });

  it('adds Node and the program to its base, and nothing else', async () => {
    const { Env } = image.config;
    expect(Env.map((variable) => variable.split('=')[0])).to.have.members([
      'PATH',
      'NODE_ENV',
      'MALLOC_ARENA_MAX',
      'MALLOC_MMAP_THRESHOLD_',
    ]);
    expect(readdirSync(locate('usr/local/bin'))).to.have.members([
      'cslb',
      'kubectl-cslb',
      'kubectl_complete-cslb',
      'node',
      'pve-cslb',
    ]);
    const others = readdirSync(locate('app')).filter((name) => !name.endsWith('.mjs'));
    expect(others).to.have.members(['LICENSE', 'NODE-LICENSE', 'THIRD-PARTY-LICENSES.txt', 'cslb.cdx.json']);
    // buildah adds a folder `run` when it runs something.
    expect(readdirSync(image.root).filter((name) => name !== 'run')).to.have.members([
      'app',
      ...['bin', 'sbin', 'lib', 'lib64', 'etc', 'usr', 'proc', 'dev', 'sys', 'tmp'],
    ]);
  });

  it('has the licenses of Node and of the packages in it, in their locked versions', async () => {
    expect(readFileSync(locate('app/NODE-LICENSE'), 'utf8')).to.match(/^Node\.js is licensed/);
    const { packages } = readJson<{ packages: Record<string, { version: string }> }>('package-lock.json');
    const licenses = readFileSync(locate('app/THIRD-PARTY-LICENSES.txt'), 'utf8');
    for (const name of ['@kubernetes/client-node', 'got', 'undici']) {
      expect(licenses).to.include(`\n${name} ${packages[`node_modules/${name}`]?.version} (`);
    }
  });

  it('has the same program for every architecture: no native code but Node itself', async () => {
    const binaries = await runCommand('grep', ['-rlP', '\\A\\x7fELF', locate('app')], {
      ...process.env,
      LC_ALL: 'C',
    });
    expect(binaries.stderr).to.equal('');
    expect(binaries.stdout).to.equal('');
    expect((await find(['-name', '*.node', '-o', '-name', '*.bare'], 'app')).length).to.equal(0);
  });

  it('belongs to root and can be changed by nobody else', async () => {
    const foreign = ['-not', '-user', 'root', '-o', '-not', '-group', 'root'];
    const writable = ['-not', '-type', 'l', '-perm', '/022'];
    expect(await find(['(', ...foreign, '-o', ...writable, ')', '-not', '-name', 'tmp'])).to.deep.equal([]);
  });

  it('holds no secret of its build', async () => {
    expect(image.description).to.not.include(image.secret);
    const { stdout, stderr } = await runCommand('grep', ['-rlF', image.secret, image.root], process.env);
    expect({ stdout, stderr }).to.deep.equal({ stdout: '', stderr: '' });
    expect(await find(['-name', '*npmrc*'])).to.deep.equal([]);
  });

  it('is as small as docs/development/decisions/container-image.md says: below 160 MB, of which ours is below 8 MB', async () => {
    const all = await megabytes(image.root);
    const ours = await megabytes(locate('app'));
    expect(all).to.be.within(130, 160);
    expect(ours).to.be.within(2, 8);
  });
});
