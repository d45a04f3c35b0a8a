import { createHash } from 'node:crypto';
import { type Document, parseDocument } from 'yaml';
import { POLICY_DEFAULTS } from '../../api/generated/balance-policy-defaults.ts';
import { invalidInput, isOperatorError } from '../../lib/errors.ts';
import { fieldsOf, textOf } from '../../lib/fields.ts';
import { present } from '../../lib/text/listing.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { commandLine } from '../../proxmox/pvesh/node-shell.ts';
import { policyOfConfig } from '../balance/config-file.ts';
import { VARIABLE_PREFIX } from '../balance/misspelled-variables.ts';
import type { CommandIo } from '../command.ts';
import { firstPolicyText, freePolicyPath } from '../files/init-files.ts';
import { commandWithFile } from '../files/set-up.ts';
import type { PlanPreview } from '../plan/plan-preview.ts';
import { showPlan } from '../plan.ts';
import { type ClusterAccess, type ClusterName, type Destination, lacksToken } from './destination.ts';
import {
  fileHeader,
  parseSettings,
  readOptionalFile,
  readOwnFile,
  writePrivateFile,
} from './private-file.ts';
import { printSection } from './progress.ts';
import { type ChosenStrategy, warnOfKeptStrategy } from './strategy.ts';

const SETTINGS_NOTE = `
# This file says how to reach the cluster. The mode, the strategy and all other settings belong in the policy.
`;

/** Opens a configuration file for `cslb balance`, which gets a policy if it is new. Saving preserves the user's other settings and comments. */
export async function openConfigFile(
  file: string,
  cluster: ClusterName,
  io: CommandIo,
  strategy: ChosenStrategy,
): Promise<Destination> {
  await rejectPackageConfig(file);
  const existing = await readOwnFile(file, cluster, { flag: '--config-file', connectionIn });
  const document = existing?.document ?? parseDocument(fileHeader(cluster.identity) + SETTINGS_NOTE);
  const stored = existing && (await accessIn(existing.document, file));
  const set = (key: string, value: unknown) =>
    value === undefined ? document.delete(key) : document.set(key, value);
  const write = () => writePrivateFile(file, document.toString({ lineWidth: 0 }));
  const policyText = firstPolicyText(strategy ?? POLICY_DEFAULTS.strategy);
  const newPolicy = existing ? undefined : await freePolicyPath(file, policyText);
  if (newPolicy) set('policy', newPolicy);
  const { path: policy, initPath } = await policyOfConfig(file, String(document), io.env);
  const ownFiles = present([file, newPolicy ?? initPath]);
  return {
    name: file,
    stored,
    wasSingleNode: existing?.wasSingleNode ?? false,
    otherChanges: () => (newPolicy ? [`write a policy to ${newPolicy}, in mode Approve`] : []),
    async save({ endpoints, tokenId, tokenSecret, ca }) {
      if (newPolicy) await writePrivateFile(newPolicy, policyText);
      set('proxmox_node', endpoints);
      set('token_id', tokenId);
      set('token_secret', tokenSecret);
      if (ca !== stored?.ca) set('ca_file', ca && (await saveCa(file, ca)));
      await write();
    },
    async saveExpiry(expiresAt) {
      const time = expiresAt === undefined ? undefined : formatTime(expiresAt);
      if (document.get('token_expires') === time) return;
      set('token_expires', time);
      await write();
    },
    async finish(access) {
      const { plan } = await showFirstPlan(file, access, io);
      const owner = document.has('strategy') ? file : (policy ?? file);
      warnOfKeptStrategy(io, owner, plan.strategy, strategy);
    },
    printNextStep() {
      const heading = `Nothing was migrated. Your settings are in ${policy ?? file}. Next, review the plan:`;
      printSection(io, heading, [commandWithFile('plan', file, io.env)]);
    },
    undo: lacksToken(stored)
      ? `${commandLine('rm', '-f', ...ownFiles)} ${shellQuote(file)}.ca-*.pem`
      : undefined,
  };
}

/**
 * Runs `cslb plan` with the new configuration file. `CSLB_` environment variables are ignored,
 * because they may hold the admin's credentials, which would override the token in the file.
 */
async function showFirstPlan(
  file: string,
  { endpoints }: ClusterAccess,
  io: CommandIo,
): Promise<PlanPreview> {
  const env = Object.fromEntries(Object.entries(io.env).filter(([name]) => !VARIABLE_PREFIX.test(name)));
  io.stderr.write('\n');
  const { preview } = await showPlan(['--config-file', file], { ...io, env }).catch((error: unknown) => {
    if (!isOperatorError(error, 'Unreachable')) throw error;
    throw invalidInput(
      `This machine cannot reach ${endpoints.join(', ')}: run the command again with an --endpoint that it can reach.`,
      error,
    );
  });
  return preview;
}

/**
 * Rejects the configuration file that the Debian package installs. The error deliberately does not suggest
 * creating a second file. Runs with a second file would not take the cluster-wide lock, so they could overlap
 * with runs of the package's systemd timer.
 */
async function rejectPackageConfig(file: string): Promise<void> {
  const settings = await parseSettings(file, (await readOptionalFile(file)) ?? '');
  if (settings?.get('proxmox_backend') !== 'local' || !settings.has('shared_state')) return;
  const command = commandLine('cslb', 'balance', '--config-file', file, '--dry-run');
  throw invalidInput(`${file} uses pvesh, which needs no token: skip init, and run \`${command}\`.`);
}

/**
 * Writes the CA certificate next to the configuration file. The file name contains the certificate's hash, so
 * a different certificate is never overwritten.
 */
async function saveCa(configFile: string, ca: string): Promise<string> {
  const file = `${configFile}.ca-${createHash('sha256').update(ca).digest('hex').slice(0, 8)}.pem`;
  await writePrivateFile(file, `${ca}\n`);
  return file;
}

async function connectionIn(content: unknown) {
  const { ca_file: caFile, proxmox_node: nodes } = fieldsOf(content);
  const path = textOf(caFile);
  const endpoints = [nodes].flat().flatMap((node) => textOf(node) ?? []);
  if (!path) return { endpoints };
  return { endpoints, ca: await readOptionalFile(path), caPlace: `${path}, which \`ca_file\` names` };
}

async function accessIn(document: Document, file: string): Promise<ClusterAccess> {
  const settings = fieldsOf(document.toJS());
  const tokenId = textOf(settings.token_id);
  const tokenSecret = textOf(settings.token_secret);
  if (!tokenId || !tokenSecret)
    throw invalidInput(
      `${file} no longer has token_id and token_secret: choose another file with --config-file.`,
    );
  const { ca, endpoints } = await connectionIn(settings);
  const isCaLost = Boolean(textOf(settings.ca_file)) && ca === undefined;
  return {
    tokenId,
    tokenSecret,
    // If the CA file is missing, return no endpoints. That makes init discover the endpoints and the CA
    // again.
    endpoints: isCaLost ? [] : endpoints,
    ca: ca?.trim(),
  };
}
