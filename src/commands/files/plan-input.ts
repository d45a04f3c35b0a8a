import type { BalancePolicy } from '../../api/generated/balance-policy.ts';
import type { NodeMaintenance } from '../../api/generated/node-maintenance.ts';
import type { Suspendable } from '../../api/suspension.ts';
import { validateManifest } from '../../api/validation/validate-manifest.ts';
import { invalidInput } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import type { CommandIo } from '../command.ts';
import { findManifests, RENDER_COMMANDS } from './manifest-directory.ts';
import { type ManifestDocument, nameOf, readManifestFile } from './manifest-file.ts';
import { isOurs, KIND_NAMES, titleOfDocument } from './own-manifests.ts';
import { checkPolicy, policyCountError } from './policy-file.ts';

/** The objects in a file or directory that decide which guests migrate. */
export interface PlanInput {
  readonly policy: (BalancePolicy & Suspendable) | undefined;
  /** The file that has the policy. */
  readonly policyFile?: string | undefined;
  readonly maintenances: readonly InputMaintenance[];
}

export interface InputMaintenance {
  readonly name: string;
  /** Undefined if the manifest is invalid. */
  readonly object: (NodeMaintenance & Suspendable) | undefined;
  /** Whether the input has a PveCluster of the name that the maintenance refers to. */
  readonly hasCluster: boolean;
  /**
   * Whether the input has PveClusters or a policy, and the maintenance's `clusterRef` matches none of them in its
   * namespace. An input of maintenances alone has nothing to compare with.
   */
  readonly isUnmatched: boolean;
}

/** An object's name, or a reference to it. A manifest without a namespace may be applied to any. */
export interface ManifestName {
  readonly name: unknown;
  readonly namespace: unknown;
}

/** What a plan needs of one document. */
type Kept =
  | { readonly kind: 'BalancePolicy'; readonly policy: BalancePolicy; readonly file: string }
  | { readonly kind: 'PveCluster'; readonly cluster: ManifestName }
  | ({ readonly kind: 'NodeMaintenance' } & Pick<InputMaintenance, 'name' | 'object'>);

/**
 * Reads the BalancePolicy, if there is one, and the NodeMaintenances in a file or directory.
 * @throws {OperatorError} `InvalidInput` for an invalid policy, several policies, an unknown kind of our API
 *   group, or manifests that a tool has yet to render
 */
export async function readPlanInput(path: string, io: CommandIo): Promise<PlanInput> {
  const files: (readonly Kept[])[] = [];
  for (const { kind, path: file } of await findManifests(path, io)) {
    if (kind !== 'File')
      throw invalidInput(`${file}: is not rendered, so give the output of \`${RENDER_COMMANDS[kind]}\`.`);
    files.push(await readFile(file, io));
  }
  const kept = files.flat();
  const policies = kept.filter((each) => each.kind === 'BalancePolicy').map(({ policy }) => policy);
  if (policies.length > 1) throw policyCountError(path, policies.length);
  const clusters = kept.filter((each) => each.kind === 'PveCluster').map(({ cluster }) => cluster);
  const known = [...clusters, ...policies.map(referenceOf)];
  const maintenances = kept
    .filter((each) => each.kind === 'NodeMaintenance')
    .map(({ name, object }) => ({
      name,
      object,
      hasCluster: object !== undefined && clusters.some((each) => each.name === object.spec.clusterRef.name),
      isUnmatched:
        object !== undefined &&
        known.length > 0 &&
        !known.some((each) => maybeSame(each, referenceOf(object))),
    }));
  const policyFile = kept.find((each) => each.kind === 'BalancePolicy')?.file;
  return { policy: policies[0], policyFile, maintenances };
}

/** Returns a copy of what a plan needs, because a parsed string can keep the whole text of its file in memory. */
async function readFile(file: string, io: CommandIo): Promise<readonly Kept[]> {
  const documents = (await readManifestFile(file, io)).filter(({ value }) => isOurs(value));
  return structuredClone(documents.map((document) => keep(file, document)));
}

function keep(file: string, document: ManifestDocument): Kept {
  const { status: _, ...manifest } = fieldsOf(document.value);
  const { name, namespace } = fieldsOf(manifest.metadata);
  switch (manifest.kind) {
    case 'BalancePolicy':
      return { kind: 'BalancePolicy', policy: checkPolicy(nameOf(file), manifest), file };
    case 'PveCluster':
      return { kind: 'PveCluster', cluster: { name, namespace } };
    case 'NodeMaintenance': {
      const validation = validateManifest(manifest);
      const object = validation.kind === 'Valid' ? validation.object : undefined;
      return {
        kind: 'NodeMaintenance',
        name: typeof name === 'string' ? name : '',
        object: object?.kind === 'NodeMaintenance' ? object : undefined,
      };
    }
    default: {
      const kinds = KIND_NAMES.map((kind) => `'${kind}'`).join(' or ');
      throw invalidInput(`${titleOfDocument(file, document)}: kind must be ${kinds}.`);
    }
  }
}

export function referenceOf(object: BalancePolicy | NodeMaintenance): ManifestName {
  return { ...manifestNameOf(object), name: object.spec.clusterRef.name };
}

export function manifestNameOf(object: BalancePolicy | NodeMaintenance): ManifestName {
  const { name, namespace } = fieldsOf(fieldsOf(object).metadata);
  return { name, namespace };
}

export function maybeSame(one: ManifestName, other: ManifestName): boolean {
  return one.name === other.name && (!one.namespace || !other.namespace || one.namespace === other.namespace);
}
