import type { Project } from '../../generate/addresses.ts';

/** A file that is attached to the release. */
export interface ReleaseFile {
  readonly name: string;
  readonly sha256: string;
}

/** Node's name of each architecture that has an executable, and Go's name, which krew selects by. */
const ARCHITECTURES = { x64: 'amd64', arm64: 'arm64' };

/**
 * Returns the manifest from which krew installs `kubectl cslb`. Linux gets the single executable. macOS has none, and
 * gets the npm package. A platform whose archive is not among the files is left out.
 */
export function krewManifest({ version, repository }: Project, files: readonly ReleaseFile[]): object {
  const platforms = [
    ...Object.entries(ARCHITECTURES).map(([name, arch]) => ({
      archive: `cslb-linux-${name}.tar.gz`,
      matchLabels: { os: 'linux', arch },
      bin: `cslb-linux-${name}`,
    })),
    {
      archive: `pve-cslb-operator-${version}.tgz`,
      matchLabels: { os: 'darwin' },
      bin: 'package/dist/cslb.mjs',
    },
  ];
  return {
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'cslb' },
    spec: {
      version: `v${version}`,
      homepage: repository,
      shortDescription: 'Balance, drain and reboot Proxmox VE clusters',
      description:
        'Connects a Proxmox VE cluster to pve-cslb-operator, shows and approves its\nplans, and drains and reboots nodes.\n',
      caveats: 'On macOS, the plugin needs Node.js on the PATH.\n',
      platforms: platforms.flatMap(({ archive, matchLabels, bin }) =>
        files
          .filter(({ name }) => name === archive)
          .map(({ name, sha256 }) => ({
            selector: { matchLabels },
            uri: `${repository}/releases/download/v${version}/${name}`,
            sha256,
            bin,
          })),
      ),
    },
  };
}
