import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import type { NodeMaintenance } from '../../api/generated/node-maintenance.ts';
import type { Suspendable } from '../../api/suspension.ts';
import { validateManifest } from '../../api/validation/validate-manifest.ts';
import { invalidInput } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import type { CommandIo } from '../command.ts';
import { findManifests, RENDER_COMMANDS } from './manifest-directory.ts';
import { nameOf, readManifestFile } from './manifest-file.ts';
import { checkPolicy, policyCountError } from './policy-file.ts';

/** The objects in a file or directory that decide which guests migrate. */
export interface PlanInput {
  readonly policy: (BalancePolicy & Suspendable) | undefined;
  readonly maintenances: readonly InputMaintenance[];
}

export interface InputMaintenance {
  readonly name: string;
  /** Undefined if the manifest is invalid. */
  readonly object: (NodeMaintenance & Suspendable) | undefined;
  /** Whether the input has a PveCluster of the name that the maintenance refers to. */
  readonly hasCluster: boolean;
}

/**
 * Reads the BalancePolicy, if there is one, and the NodeMaintenances in a file or directory.
 * @throws {OperatorError} `InvalidInput` for an invalid policy, several policies, or manifests that a tool
 *   has yet to render
 */
export async function readPlanInput(path: string, io: CommandIo): Promise<PlanInput> {
  const documents: { readonly file: string; readonly value: unknown }[] = [];
  for (const { kind, path: file } of await findManifests(path, io)) {
    if (kind !== 'File')
      throw invalidInput(`${file}: is not rendered, so give the output of \`${RENDER_COMMANDS[kind]}\`.`);
    for (const { value } of await readManifestFile(file, io)) documents.push({ file, value });
  }
  const ofKind = (kind: string) => documents.filter(({ value }) => fieldsOf(value).kind === kind);
  const policies = ofKind('BalancePolicy');
  if (policies.length > 1) throw policyCountError(path, policies.length);
  const [policy] = policies;
  const clusterNames = ofKind('PveCluster').map(({ value }) => fieldsOf(fieldsOf(value).metadata).name);
  return {
    policy: policy && checkPolicy(nameOf(policy.file), policy.value),
    maintenances: ofKind('NodeMaintenance').map(({ value }) => maintenanceOf(value, clusterNames)),
  };
}

function maintenanceOf(value: unknown, clusterNames: readonly unknown[]): InputMaintenance {
  const { name } = fieldsOf(fieldsOf(value).metadata);
  const validation = validateManifest(value);
  const object = validation.kind === 'Valid' ? validation.object : undefined;
  return {
    name: typeof name === 'string' ? name : '',
    object: object?.kind === 'NodeMaintenance' ? object : undefined,
    hasCluster: object?.kind === 'NodeMaintenance' && clusterNames.includes(object.spec.clusterRef.name),
  };
}
