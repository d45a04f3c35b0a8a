import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { parse } from 'yaml';
import { withoutPackageCommands } from '../../../scripts/setup/packages.mjs';
import { helmPath } from '../chart/helm.ts';
import { buildImage } from '../image/built-image.ts';
import { nodeDirectory, OLDER_NODES } from '../processes/other-node.ts';
import { copyCheckout } from './checkout-copy.ts';
import type { LoopbackHosts } from './loopback-hosts.ts';
import { type Action, runWorkflow } from './run-workflow.ts';

const WORKFLOW = new URL('../../../.github/workflows/release.yaml', import.meta.url);

/** What the release workflow did, besides what can be read from the hosts. */
export interface Rehearsal {
  /** The standard output of its scripts. */
  readonly printed: string;
  /** The text of the release. */
  readonly notes: string;
  readonly image: { readonly digest: string; readonly description: string };
  /** The references that it gave to `cosign sign`. */
  readonly signed: readonly string[];
  /** The references and the names of files that it attested. */
  readonly attested: readonly string[];
}

/**
 * Stand-ins for the programs that would change this machine or reach GitHub. HOME is the root of the machine that they
 * install on, and their calls are recorded in `~/calls`.
 */
const PROGRAMS = {
  sudo: 'exec "$@"',
  apt: 'exec dpkg-deb --extract "$2" ~',
  dpkg: '[ "$1" != --install ] || exec dpkg-deb --extract "$2" ~\nexec /usr/bin/dpkg "$@"',
  // The usual level of compression takes three times as long.
  gzip: 'exec /bin/gzip --fast "$@"',
  cosign: 'echo cosign "$@" >> ~/calls',
  gh: `echo gh "$@" >> ~/calls
[ "$1 $2" = 'release create' ] || exit 0
folder=$SERVED/$GITHUB_REPOSITORY/releases/download/$3
mkdir -p "$folder"
for word; do
  case $previous in --notes-file) cp "$word" ~/notes.md ;; *) [ ! -f "$word" ] || cp "$word" "$folder" ;; esac
  previous=$word
done`,
};

/** Returns the variables of a new machine in `directory`, which trusts the hosts and has nothing of ours installed. */
export function createMachine(
  directory: string,
  hosts: LoopbackHosts,
  tools: readonly string[],
): { readonly HOME: string; readonly PATH: string } {
  const home = mkdtempSync(join(directory, 'machine-'));
  const folders = ['stand-ins', 'usr/local/bin', 'usr/bin', '.krew/bin'].map((folder) => join(home, folder));
  for (const folder of folders) mkdirSync(folder, { recursive: true });
  for (const [name, script] of Object.entries(PROGRAMS))
    writeFileSync(join(home, 'stand-ins', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const authority = join(hosts.authorities, 'ca.crt');
  const settings = {
    SSL_CERT_FILE: authority,
    CURL_CA_BUNDLE: authority,
    npm_config_prefix: join(home, 'usr/local'),
    npm_config_offline: 'true',
    npm_config_update_notifier: 'false',
    KREW_NO_UPGRADE_CHECK: '1',
  };
  const path = [...folders, ...tools, withoutPackageCommands(process.env.PATH ?? '')];
  return { ...settings, HOME: home, PATH: path.join(delimiter) };
}

/** Runs the release workflow as GitHub would for a tag of `repository`, which is written as OWNER/NAME. */
export async function rehearseRelease(
  directory: string,
  hosts: LoopbackHosts,
  { repository, tag }: { readonly repository: string; readonly tag: string },
): Promise<Rehearsal> {
  const artifacts = join(directory, 'artifacts');
  const attested: string[] = [];
  let image = { digest: '', description: '' };
  const nothing: Action = async () => undefined;
  const actions: Readonly<Record<string, Action>> = {
    'actions/checkout': async (_, workspace) => void copyCheckout(workspace.directory),
    async 'actions/setup-node'({ 'node-version': major }, { path }) {
      const version = OLDER_NODES.find((each) => each.startsWith(`${major}.`)) ?? process.versions.node;
      path.unshift(await nodeDirectory(version));
    },
    'azure/setup-helm': async (_, { path }) => void path.unshift(dirname(await helmPath())),
    'sigstore/cosign-installer': nothing,
    'docker/setup-buildx-action': nothing,
    'docker/login-action': nothing,
    async 'docker/build-push-action'({ context = '', tags = '', 'build-args': lines = '' }, workspace) {
      const given = Object.fromEntries(
        lines
          .trim()
          .split('\n')
          .map((line) => line.split('=')),
      );
      const built = await buildImage(join(workspace.directory, context), given);
      try {
        for (const name of tags.split(','))
          image = { digest: await built.push(name, hosts.authorities), description: built.description };
      } finally {
        await built.remove();
      }
      return { digest: image.digest };
    },
    async 'actions/attest-build-provenance'(inputs, workspace) {
      const { 'subject-path': patterns, 'subject-name': name, 'subject-digest': digest } = inputs;
      if (patterns === undefined) attested.push(`${name}@${digest}`);
      else attested.push(...globSync(patterns.trim().split('\n'), { cwd: workspace.directory }));
    },
    async 'actions/upload-artifact'({ name = '', path = '' }, workspace) {
      cpSync(join(workspace.directory, path), join(artifacts, name), { recursive: true });
    },
    async 'actions/download-artifact'({ pattern = '', path = '' }, workspace) {
      for (const folder of globSync(join(artifacts, pattern)))
        cpSync(folder, join(workspace.directory, path), { recursive: true });
    },
  };

  const machine = createMachine(directory, hosts, []);
  const printed = await runWorkflow(parse(readFileSync(WORKFLOW, 'utf8')), {
    directory,
    github: { repository, ref_name: tag, server_url: hosts.serverUrl, sha: '0123abc', actor: '', token: '' },
    // The lowest level of compression saves a minute.
    env: { ...machine, REGISTRY: hosts.registry, SERVED: hosts.served, DPKG_DEB_COMPRESSOR_LEVEL: '0' },
    actions,
  });
  const read = (name: string) => readFileSync(join(machine.HOME, name), 'utf8');
  const signed = read('calls').match(/(?<=^cosign sign --yes ).*/gm) ?? [];
  return { printed, notes: read('notes.md'), image, signed, attested };
}
