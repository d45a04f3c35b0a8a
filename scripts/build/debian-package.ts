import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { LICENSES_FILE, SBOM_FILE } from './bundled-packages.ts';
import { debianChangelog, debianVersion } from './debian-changelog.ts';
import { manualPages } from './manual-pages.ts';

export interface DebianPackageOptions {
  /** The single executable file, built for this machine from the running Node. */
  readonly executable: string;
  /** The directory that `bundleProgram` wrote. */
  readonly program: string;
  /** The semantic version. */
  readonly version: string;
  readonly compression: 'xz' | 'none';
}

const ROOT = new URL('../../', import.meta.url);
const EXECUTABLE = 'usr/bin/cslb';
const CONFIG_FILE = 'etc/cslb/cslb.yaml';
const LINKS = {
  'usr/bin/pve-cslb': 'cslb',
  'usr/bin/kubectl-cslb': 'cslb',
  'usr/bin/kubectl_complete-cslb': 'cslb',
  'usr/share/bash-completion/completions/pve-cslb': 'cslb',
  'usr/share/man/man1/pve-cslb.1.gz': 'cslb-balance.1.gz',
  'usr/share/fish/vendor_completions.d/pve-cslb.fish': 'cslb.fish',
};

/** Builds the Debian package beside the executable, and returns the package's path. */
export async function buildDebianPackage(options: DebianPackageOptions): Promise<string> {
  const files = { ...installedFiles(options), ...(await documentation(options)) };
  const architecture = execFileSync('dpkg', ['--print-architecture'], { encoding: 'utf8' }).trim();
  const file = join(dirname(options.executable), `cslb_${options.version}_${architecture}.deb`);
  const scratch = mkdtempSync(join(tmpdir(), 'cslb-deb-'));
  // The modes in the package must not depend on the builder's umask.
  const umask = process.umask(0o022);
  try {
    const tree = join(scratch, 'tree');
    writeTree(tree, Object.entries(files), debianVersion(options.version), architecture);
    execFileSync('dpkg-deb', ['--root-owner-group', `-Z${options.compression}`, '--build', tree, file]);
    return file;
  } finally {
    process.umask(umask);
    rmSync(scratch, { recursive: true });
  }
}

function writeTree(
  tree: string,
  files: readonly (readonly [string, Buffer])[],
  version: string,
  architecture: string,
): void {
  function write(path: string, content: Buffer | string, isExecutable = false): void {
    mkdirSync(dirname(join(tree, path)), { recursive: true });
    writeFileSync(join(tree, path), content, { mode: isExecutable ? 0o755 : 0o644 });
  }
  for (const [path, content] of files) write(path, content, path === EXECUTABLE);
  for (const [path, target] of Object.entries(LINKS)) symlinkSync(target, join(tree, path));

  const sizeKib = files.reduce((sum, [, content]) => sum + Math.ceil(content.length / 1024), 0);
  write(
    'DEBIAN/control',
    `${source('control')}Version: ${version}\nArchitecture: ${architecture}\nInstalled-Size: ${sizeKib}\n`,
  );
  write('DEBIAN/conffiles', `/${CONFIG_FILE}\n`);
  const checksummed = files.filter(([path]) => path !== CONFIG_FILE);
  write(
    'DEBIAN/md5sums',
    checksummed.map(([path, content]) => `${hash('md5', content)}  ${path}\n`).join(''),
  );
  for (const script of ['postinst', 'prerm', 'postrm']) write(`DEBIAN/${script}`, source(script), true);
}

function installedFiles({ executable, program }: DebianPackageOptions): Readonly<Record<string, Buffer>> {
  const completion = (shell: string) => execFileSync(executable, ['completion', shell]);
  const nodeLicense = join(dirname(process.execPath), '..', 'LICENSE');
  const licenses = [new URL('packaging/debian/copyright', ROOT), join(program, LICENSES_FILE), nodeLicense];
  return {
    [EXECUTABLE]: readFileSync(executable),
    [CONFIG_FILE]: source('cslb.yaml'),
    'usr/lib/systemd/system/cslb.service': source('cslb.service'),
    'usr/lib/systemd/system/cslb.timer': source('cslb.timer'),
    'usr/share/cslb/policy.yaml': source('policy.yaml'),
    [`usr/share/cslb/${SBOM_FILE}`]: readFileSync(join(program, SBOM_FILE)),
    'usr/share/bash-completion/completions/cslb': completion('bash'),
    'usr/share/zsh/vendor-completions/_cslb': completion('zsh'),
    'usr/share/fish/vendor_completions.d/cslb.fish': completion('fish'),
    'usr/share/doc/cslb/copyright': Buffer.concat(licenses.map((file) => readFileSync(file))),
  };
}

/** Returns the changelog and the manual pages, compressed as Debian's policy asks. */
async function documentation({ version }: DebianPackageOptions): Promise<Readonly<Record<string, Buffer>>> {
  const { SOURCE_DATE_EPOCH: epoch } = process.env;
  const changelog = debianChangelog(readFileSync(new URL('CHANGELOG.md', ROOT), 'utf8'), {
    version,
    maintainer: /^Maintainer: (.*)$/m.exec(String(source('control')))?.[1] ?? '',
    builtAt: epoch ? new Date(Number(epoch) * 1_000) : new Date(),
  });
  const pages = [...(await manualPages(version))].map(
    ([name, text]) => [`man/man1/${name}.1`, text] as const,
  );
  return Object.fromEntries(
    [['doc/cslb/changelog', changelog] as const, ...pages].map(([path, text]) => [
      `usr/share/${path}.gz`,
      gzipSync(text, { level: 9 }),
    ]),
  );
}

function source(name: string): Buffer {
  return readFileSync(new URL(`packaging/debian/${name}`, ROOT));
}
