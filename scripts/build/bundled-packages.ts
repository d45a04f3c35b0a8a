import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Metafile } from 'esbuild';

export const LICENSES_FILE = 'THIRD-PARTY-LICENSES.txt';
/** The SBOM's name. BuildKit's scanner adds the packages of every `*.cdx.*` file to an image's SBOM. */
export const SBOM_FILE = 'cslb.cdx.json';

interface Package {
  readonly directory: string;
  readonly name: string;
  readonly version: string;
  readonly license?: string;
}

/** Writes the licenses and the SBOM of the npm packages whose code is in the bundles. */
export function writePackageLists(root: string, bundles: readonly Metafile[], folder: string): void {
  const packages = packageDirectories(bundles).map((directory) => readPackage(join(root, directory)));
  const licenses = packages.map(licenseSection).join('\n');
  writeFileSync(join(folder, LICENSES_FILE), `This program contains code of these packages.\n\n${licenses}`);
  writeFileSync(
    join(folder, SBOM_FILE),
    `${JSON.stringify(sbom(readPackage(root), packages), undefined, 2)}\n`,
  );
}

export function readPackage(directory: string): Package {
  return { ...JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')), directory };
}

function packageDirectories(bundles: readonly Metafile[]): readonly string[] {
  const outputs = bundles.flatMap((bundle) => Object.values(bundle.outputs));
  const sources = outputs.flatMap(({ inputs }) =>
    Object.keys(inputs).filter((input) => inputs[input]?.bytesInOutput !== 0),
  );
  const directories = sources.flatMap((source) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(source) ?? []);
  return [...new Set(directories)].sort();
}

function licenseSection({ directory, name, version, license }: Package): string {
  const texts = readdirSync(directory)
    .filter((file) => /^(licen[sc]e|copying|notice)/i.test(file))
    .map((file) => readFileSync(join(directory, file), 'utf8').trim());
  return [`${'='.repeat(80)}\n${name} ${version} (${license ?? 'see below'})`, ...texts, ''].join('\n\n');
}

/** Returns a CycloneDX document. It has no timestamp, so that the build stays reproducible. */
function sbom(program: Package, packages: readonly Package[]): object {
  const components = packages.map(({ name, version, license }) => ({
    type: 'library',
    name,
    version,
    purl: `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`,
    ...(license && { licenses: [{ expression: license }] }),
  }));
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', name: program.name, version: program.version } },
    // npm may install one version of a package in several directories.
    components: [...new Map(components.map((component) => [component.purl, component])).values()],
  };
}
