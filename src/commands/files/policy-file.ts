import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import { API_VERSION } from '../../api/resource.ts';
import { manifestSchema } from '../../api/validation/crd-schema.ts';
import { withDefaults } from '../../api/validation/defaults.ts';
import { validatePolicy } from '../../api/validation/validate-manifest.ts';
import { misspelledExclusions } from '../../balancing/diagnostics/unmatched-exclusions.ts';
import type { Cluster } from '../../balancing/model/cluster.ts';
import type { Exclusions } from '../../balancing/model/plan.ts';
import { invalidInput } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { YAML_FILE } from '../../lib/limited-yaml.ts';
import { abbreviateList } from '../../lib/text/listing.ts';
import { windowProblem } from '../../policy/windows.ts';
import type { CommandIo } from '../command.ts';
import { nameOf, parseManifests, readText } from './manifest-file.ts';

/** The flag for `placement.proxlbTags`, shared by all commands that read a policy. */
export const PROXLB_OPTION = {
  'proxlb-tags': { help: "honour ProxLB's ignore, pin, affinity and anti-affinity tags" },
} as const;

/**
 * Reads the only BalancePolicy in a file and fills in its defaults. Ignores other documents, with a note on
 * stderr if one is a NodeMaintenance.
 * @throws {OperatorError} `InvalidInput` unless the file has exactly one BalancePolicy and that policy is
 *   valid
 */
export async function readPolicyFile(file: string, io: CommandIo): Promise<BalancePolicy> {
  return parsePolicy(file, await readText(file, io, YAML_FILE), io);
}

/** Does what `readPolicyFile` does for a file whose text has already been read. */
export function parsePolicy(file: string, text: string, io: Pick<CommandIo, 'stderr'>): BalancePolicy {
  return checkPolicy(nameOf(file), onlyPolicyIn(file, text, io));
}

/** A policy with the file that it was read from. */
export interface PolicyFile {
  readonly file: string;
  readonly text: string;
  readonly object: BalancePolicy;
  /** The spec as its author wrote it, without defaults. */
  readonly statedSpec: unknown;
}

/** Does what `readPolicyFile` does, and also returns what the file says. */
export async function loadPolicyFile(file: string, io: CommandIo): Promise<PolicyFile> {
  const text = await readText(file, io, YAML_FILE);
  const manifest = onlyPolicyIn(file, text, io);
  return { file, text, object: checkPolicy(nameOf(file), manifest), statedSpec: fieldsOf(manifest).spec };
}

/** Returns the name under which advice refers to a policy's file. Nobody can edit standard input or a pipe. */
export function editableFile(file: string | undefined): string | undefined {
  return file === '-' || file?.startsWith('/dev/') ? undefined : file;
}

function onlyPolicyIn(file: string, text: string, io: Pick<CommandIo, 'stderr'>): unknown {
  const values = parseManifests(file, text).map(({ value }) => value);
  const policies = values.filter((value) => fieldsOf(value).kind === 'BalancePolicy');
  if (policies.length !== 1) throw policyCountError(file, policies.length);
  if (values.some((value) => fieldsOf(value).kind === 'NodeMaintenance'))
    io.stderr.write('NodeMaintenances in --policy are ignored here: `cslb plan --policy` shows them.\n');
  return policies[0];
}

/** Returns the error for an input that has no BalancePolicy, or several. */
export function policyCountError(path: string, count: number): Error {
  const found = count === 0 ? 'no BalancePolicy' : `${count} BalancePolicies`;
  return invalidInput(`${nameOf(path)}: has ${found}; exactly one is needed.`);
}

/**
 * Validates a policy and fills in its defaults.
 * @param sourceName The name of the policy's source in messages.
 * @throws {OperatorError} `InvalidInput` if the policy is invalid
 */
export function checkPolicy(sourceName: string, policy: unknown): BalancePolicy {
  const validation = validatePolicy(policy);
  if (validation.kind !== 'Valid') {
    const problems = validation.problems.map(({ path, message }) => `${path} ${message}.`);
    throw invalidInput(`${sourceName}: ${problems.join(' ')}`);
  }
  const problem = windowProblem(validation.object.spec.windows);
  if (problem !== undefined) throw invalidInput(`${sourceName}: ${problem}`);
  return validation.object;
}

/** Returns a BalancePolicy with default values only. Validating it would add a tenth to a plan's time. */
export function defaultPolicy(): BalancePolicy {
  const spec = { clusterRef: { name: 'default' } };
  const policy = { apiVersion: API_VERSION, kind: 'BalancePolicy', metadata: { name: 'default' }, spec };
  return withDefaults(manifestSchema('BalancePolicy'), policy) as BalancePolicy;
}

/**
 * Rejects an excluded node name that is probably misspelled. This is an error because a warning could go
 * unnoticed in an unattended run. Tags, pools and guest names that match nothing are accepted. A node name
 * that resembles no existing node is also accepted, because that node was probably removed.
 * @throws OperatorError `InvalidInput`
 */
export function rejectMisspelledExclusions(cluster: Cluster, exclusions: Exclusions): void {
  const misspelled = misspelledExclusions(cluster, { nodes: exclusions.nodes });
  if (misspelled.length === 0) return;
  throw invalidInput(
    `The exclusions have entries that match nothing: ${abbreviateList(misspelled)}. Correct or remove them.`,
  );
}
