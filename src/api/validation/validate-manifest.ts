import { type Fields, isRecord } from '../../lib/fields.ts';
import type { BalancePolicy, BalancePolicyStatus } from '../generated/balance-policy.ts';
import type { NodeMaintenance, NodeMaintenanceStatus } from '../generated/node-maintenance.ts';
import type { PveCluster, PveClusterStatus } from '../generated/pve-cluster.ts';
import { API_VERSION } from '../resource.ts';
import { upgradeStatus } from '../upgrade-status.ts';
import { KINDS, type Kind, kindSchema, manifestSchema } from './crd-schema.ts';
import { withDefaults } from './defaults.ts';
import { violatedRules } from './rules.ts';
import { fitsSchema, schemaViolations } from './shape.ts';
import type { FieldProblem, StructuralSchema } from './structural-schema.ts';

export type Validation<T> =
  /** `object` has its defaults applied. */
  | { readonly kind: 'Valid'; readonly object: T }
  | { readonly kind: 'Invalid'; readonly problems: readonly FieldProblem[] };

/** Far more than the CRDs allow. Each invalid value costs kilobytes to describe. */
const MAX_VALUES = 50_000;

type Manifest = PveCluster | BalancePolicy | NodeMaintenance;

/**
 * Validates a manifest against its CRD, as the API server would. Skips checks that need other objects or the
 * object's previous version, such as the immutability of `clusterRef`. A `status` is kept but not checked.
 */
export function validateManifest(document: unknown): Validation<Manifest> {
  if (!isRecord(document)) return invalid('', 'must be an object with apiVersion, kind, metadata and spec');
  const kind = KINDS.map((known) => known.kind).find((known) => known === document.kind);
  if (!kind) {
    return invalid('kind', `must be ${KINDS.map((known) => `'${known.kind}'`).join(' or ')}`);
  }
  return validateAs(kind, document);
}

/** Checks a manifest that must be a BalancePolicy. */
export function validatePolicy(document: unknown): Validation<BalancePolicy> {
  if (!isRecord(document) || document.kind !== 'BalancePolicy') {
    return invalid('kind', "must be 'BalancePolicy'");
  }
  return validateAs('BalancePolicy', document);
}

/** Validates a manifest as `kind`. `T` must be the type of that kind. */
function validateAs<T extends Manifest>(kind: Kind, document: Fields): Validation<T> {
  if (document.apiVersion !== API_VERSION) return invalid('apiVersion', `must be '${API_VERSION}'`);
  const { status, ...manifest } = document;
  if (hasTooManyValues(manifest))
    return invalid('spec', `and metadata must have at most ${MAX_VALUES.toLocaleString('en')} values`);
  const schema = manifestSchema(kind);
  const object = withDefaults(schema, manifest);
  const schemaProblems = schemaViolations(schema, object);
  const problems = [...schemaProblems, ...violatedRules(schema, object, schemaProblems)];
  if (problems.length > 0) return { kind: 'Invalid', problems };
  // Safe: the types are generated from the schema that the object was just checked against.
  return { kind: 'Valid', object: { ...(object as T), ...(status !== undefined && { status }) } };
}

/** Stops counting at the limit, because YAML's aliases can repeat a value endlessly. */
function hasTooManyValues(manifest: Fields): boolean {
  const values: unknown[] = [manifest];
  for (const value of values) {
    if (typeof value !== 'object' || value === null) continue;
    for (const child of Object.values(value)) if (values.push(child) > MAX_VALUES) return true;
  }
  return false;
}

function invalid(path: string, message: string): Validation<never> {
  return { kind: 'Invalid', problems: [{ path, message }] };
}

/**
 * Reads a status that another version of cslb may have stored. Upgrades it, and drops unknown fields
 * as the API server does. Undefined if the status does not fit the CRD.
 */
export function readStatus<K extends keyof Statuses>(kind: K, value: unknown): Statuses[K] | undefined {
  const schema = kindSchema(kind).properties?.status;
  if (schema === undefined) throw new Error(`The CRD of ${kind} has no status.`);
  const status = withoutUnknownFields(schema, upgradeStatus(value));
  // Compiling the whole schema would add a seventh to a command's time, and a status has few of its optional fields.
  const fits =
    isRecord(status) &&
    Object.entries(schema.properties ?? {}).every(
      ([key, field]) => !(key in status) || fitsSchema(field, status[key]),
    );
  // Safe: the type is generated from the schema.
  return fits ? (status as Statuses[K]) : undefined;
}

interface Statuses {
  readonly BalancePolicy: BalancePolicyStatus;
  readonly NodeMaintenance: NodeMaintenanceStatus;
  readonly PveCluster: PveClusterStatus;
}

function withoutUnknownFields(schema: StructuralSchema, value: unknown): unknown {
  const { items, properties } = schema;
  if (Array.isArray(value)) return items ? value.map((item) => withoutUnknownFields(items, item)) : value;
  if (!isRecord(value) || properties === undefined) return value;
  return Object.fromEntries(
    Object.entries(properties)
      .filter(([key]) => value[key] !== undefined)
      .map(([key, property]) => [key, withoutUnknownFields(property, value[key])]),
  );
}
