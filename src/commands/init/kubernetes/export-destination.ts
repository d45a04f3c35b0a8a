import { stringify } from 'yaml';
import { commandLine } from '../../../proxmox/pvesh/node-shell.ts';
import type { CommandIo } from '../../command.ts';
import { type ClusterName, type Destination, lacksToken } from '../destination.ts';
import { defaultFile, fileHeader, readOwnFile, writePrivateFile } from '../private-file.ts';
import { printSection } from '../progress.ts';
import {
  accessInSecret,
  connectionInSecret,
  type ManifestOptions,
  manifestsFor,
  requireValid,
} from './manifests.ts';

interface ExportOptions extends ManifestOptions {
  readonly secretFile: string | undefined;
}

/** Kubernetes parses YAML 1.1, in which a name such as `on` must be quoted. */
const YAML_OPTIONS = { version: '1.1', lineWidth: 0 } as const;

/** Opens the destination of `--export`: a private file for the Secret, and stdout for the other objects. */
export async function openExport(
  cluster: ClusterName,
  options: ExportOptions,
  io: CommandIo,
): Promise<Destination> {
  const manifests = manifestsFor(cluster, options);
  const { namespace } = options;
  const file =
    options.secretFile ??
    defaultFile(io.env, `${namespace}.${encodeURIComponent(manifests.secretName)}.yaml`, '--secret-file');
  const suffix = ` as ${namespace}/${manifests.secretName}`;
  const existing = await readOwnFile(file, cluster, {
    flag: '--secret-file',
    suffix,
    connectionIn: (secret) => ({
      ...connectionInSecret(secret),
      caPlace: `the key \`ca.crt\` of ${file}, in Base64`,
    }),
  });
  const stored = existing && accessInSecret(existing.document.toJS());
  return {
    name: file,
    stored,
    wasSingleNode: existing?.wasSingleNode ?? false,
    otherChanges(access) {
      requireValid(manifests.pveCluster(access));
      return [];
    },
    save: (access) =>
      writePrivateFile(
        file,
        fileHeader(cluster.identity + suffix) + stringify(manifests.secret(access), YAML_OPTIONS),
      ),
    async finish(access) {
      for (const object of [manifests.pveCluster(access), manifests.exportedPolicy]) {
        io.stdout.write(`---\n${stringify(object, YAML_OPTIONS)}`);
      }
      printSection(io, 'Next, commit the manifests. Encrypt the Secret for Git, or apply it directly:', [
        commandLine('kubectl', 'apply', '--server-side', '--filename', file),
      ]);
    },
    undo: lacksToken(stored) ? commandLine('rm', file) : undefined,
  };
}
