import { inspect, isDeepStrictEqual } from 'node:util';
import { compile, type JSONSchema } from 'json-schema-to-typescript';
import { BALANCE_POLICY, GUEST_REPORT, NODE_MAINTENANCE, PVE_CLUSTER } from '../../../src/api/resource.ts';
import { withDefaults } from '../../../src/api/validation/defaults.ts';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import type { GeneratedFile } from '../generated-file.ts';
import { readDefinition } from '../kind-definition.ts';
import { type TypeSchema, typeSchema } from './type-schema.ts';

interface Kind {
  readonly resource: { readonly plural: string; readonly kind: string };
  readonly path: string;
  /** Names for the types of fields, by the path of the field. */
  readonly names: Readonly<Record<string, string>>;
  /** Lists whose entries have the type that BalancePolicy has at the same path. */
  readonly sharedLists?: Readonly<Record<string, string>>;
}

const KINDS: readonly Kind[] = [
  {
    resource: PVE_CLUSTER,
    path: 'src/api/generated/pve-cluster.ts',
    names: {
      'spec.tls.caRef': 'CertificateAuthorityRef',
      'status.harmedGuests[]': 'HarmedGuest',
      'status.possiblyHarmedGuests[]': 'PossiblyHarmedGuest',
      'status.history[]': 'ClusterHistoryEntry',
      'status.reboots[]': 'PastReboot',
      'status.runs[]': 'ListedRun',
      'status.incidents[]': 'Incident',
      'status.watchedGuests[]': 'WatchedGuest',
    },
  },
  {
    resource: BALANCE_POLICY,
    path: 'src/api/generated/balance-policy.ts',
    names: {
      'spec.exclusions': 'PolicyExclusions',
      'spec.migration': 'MigrationSettings',
      'status.imbalance': 'ImbalanceStatus',
      'status.movability.others[]': 'HeldGuests',
      'status.nodes[]': 'NodeEntry',
      'status.plan': 'PlanStatus',
      'status.plan.migrations[]': 'PlanEntry',
      'spec.stabilization': 'Stabilization',
      'spec.windows[]': 'MigrationWindow',
      'status.cooldowns[]': 'CooldownEntry',
      'status.departures[]': 'Departure',
      'status.emptiedNodes[]': 'EmptiedNode',
      'status.failingTargets[]': 'FailingTarget',
      'status.plan.blocked[]': 'BlockedEntry',
      'status.migrations[]': 'MigrationEntry',
      'status.migrations[].state': 'MigrationState',
      'status.history[]': 'HistoryEntry',
      'status.history[].outcome': 'MigrationOutcome',
    },
  },
  {
    resource: NODE_MAINTENANCE,
    path: 'src/api/generated/node-maintenance.ts',
    names: {
      'status.nodes[]': 'MaintainedNode',
      'status.preview': 'PreviewStatus',
      'status.preview.guests[]': 'PreviewedGuest',
      'status.nodes[].guests[]': 'GuestLeft',
      'status.gate': 'GateStatus',
      'status.turn': 'TurnRecord',
      'status.reboot': 'RebootIntent',
    },
    sharedLists: {
      'spec.windows': 'MigrationWindow',
      'status.migrations': 'MigrationEntry',
      'status.history': 'HistoryEntry',
      'status.cooldowns': 'CooldownEntry',
      'status.failingTargets': 'FailingTarget',
    },
  },
  {
    resource: GUEST_REPORT,
    path: 'src/api/generated/guest-report.ts',
    names: {
      'nodes[]': 'ReportedNode',
      'obstacles[]': 'ReportedObstacle',
      'guests[]': 'ReportedGuest',
    },
  },
];
const CONDITION_PATH = 'src/api/generated/condition.ts';
const DEFAULTS_PATH = 'src/api/generated/balance-policy-defaults.ts';
const BANNER = '// Generated from crds/ by `npm run generate`. Do not edit.';

export async function generateTypes(root: URL): Promise<readonly GeneratedFile[]> {
  const schemas = KINDS.map((each) => ({ ...each, schema: readDefinition(root, each.resource).schema }));
  const conditions = schemas.flatMap(({ schema }) => conditionSchema(schema) ?? []);
  if (conditions.some((condition) => !isDeepStrictEqual(condition, conditions[0]))) {
    throw new Error('The conditions of the CRDs differ; they share one type, so make them equal.');
  }
  for (const { resource, schema, sharedLists = {} } of schemas) {
    for (const path of Object.keys(sharedLists)) {
      const [own, policy] = [schema, readDefinition(root, BALANCE_POLICY).schema].map((each) =>
        entriesOf(each, path),
      );
      if (!isDeepStrictEqual(own, withoutPolicyFields(policy, path))) {
        throw new Error(
          `The entries of ${path} differ between ${resource.kind} and BalancePolicy; make them equal.`,
        );
      }
    }
  }
  const files: GeneratedFile[] = [{ path: DEFAULTS_PATH, text: policyDefaults(root) }];
  for (const condition of conditions.slice(0, 1)) {
    files.push({
      path: CONDITION_PATH,
      text: await toTypeScript(typeSchema(condition, { '': 'Condition' }), 'Condition', []),
    });
  }
  for (const { resource, path, names, schema, sharedLists = {} } of schemas) {
    const { kind } = resource;
    const typeNames = { spec: `${kind}Spec`, status: `${kind}Status`, ...names };
    const imports = conditionSchema(schema) ? ["import type { Condition } from './condition.ts';"] : [];
    const shared = Object.entries(sharedLists);
    if (shared.length > 0) {
      const types = shared.map(([, type]) => type).toSorted();
      imports.push(`import type { ${types.join(', ')} } from './balance-policy.ts';`);
    }
    const types = shared.reduce(
      (whole, [list, type]) => withSharedList(whole, list.split('.'), type),
      typeSchema(schema, typeNames),
    );
    files.push({ path, text: await toTypeScript(asObject(types, kind), kind, imports) });
  }
  return files;
}

/** Generates the defaults that the API server applies to a policy, for code that runs without a policy. */
function policyDefaults(root: URL): string {
  const { spec } = readDefinition(root, BALANCE_POLICY).schema.properties ?? {};
  if (!spec) throw new Error('The CRD of BalancePolicy has no spec.');
  return `${BANNER}
import type { BalancePolicySpec } from './balance-policy.ts';

/** The settings of a policy that sets nothing but what it must. */
export const POLICY_DEFAULTS: Omit<BalancePolicySpec, 'clusterRef'> = ${inspect(withDefaults(spec, {}), { depth: null, compact: false })};
`;
}

function entriesOf(schema: StructuralSchema, path: string): StructuralSchema | undefined {
  const list = path
    .split('.')
    .reduce<StructuralSchema | undefined>((parent, key) => parent?.properties?.[key], schema);
  return list?.items;
}

/** Removes the optional field of a shared list that only a policy writes. */
function withoutPolicyFields(
  entries: StructuralSchema | undefined,
  path: string,
): StructuralSchema | undefined {
  if (path !== 'status.history') return entries;
  const { imbalance: _, ...properties } = entries?.properties ?? {};
  return entries && { ...entries, properties };
}

/**
 * Returns the schema with a list's entries replaced by BalancePolicy's type. Both CRDs must define the list
 * identically.
 */
function withSharedList(
  schema: TypeSchema,
  [key = '', ...rest]: readonly string[],
  type: string,
): TypeSchema {
  const property = schema.properties?.[key];
  if (!property) throw new Error(`A CRD has no ${key}, whose entries are to be of the type ${type}.`);
  const typed =
    rest.length > 0 ? withSharedList(property, rest, type) : { ...property, tsType: `readonly ${type}[]` };
  return { ...schema, properties: { ...schema.properties, [key]: typed } };
}

/** Returns the schema of a condition, or undefined if the kind has no status. */
function conditionSchema({ properties }: StructuralSchema): StructuralSchema | undefined {
  return properties?.status?.properties?.conditions?.items;
}

/** Adds apiVersion and kind. `KubernetesObject` has the metadata. */
function asObject(schema: TypeSchema, kind: string): TypeSchema {
  const { status, metadata: _, ...properties } = schema.properties ?? {};
  return {
    ...schema,
    required: ['apiVersion', 'kind', ...(schema.required ?? [])],
    properties: {
      ...properties,
      apiVersion: { ...properties.apiVersion, tsType: "'pve-cslb.io/v1alpha1'" },
      kind: { ...properties.kind, tsType: `'${kind}'` },
      ...(status && { status: withConditions(status) }),
    },
  };
}

function withConditions(status: TypeSchema): TypeSchema {
  const conditions = { ...status.properties?.conditions, tsType: 'readonly Condition[]' };
  return { ...status, properties: { ...status.properties, conditions } };
}

async function toTypeScript(schema: TypeSchema, name: string, imports: readonly string[]): Promise<string> {
  const banner = [BANNER, ...imports].join('\n');
  const text = await compile(schema as JSONSchema, name, {
    bannerComment: banner,
    additionalProperties: false,
    ignoreMinAndMaxItems: true,
    style: { singleQuote: true, printWidth: 110, bracketSpacing: true },
  });
  return readonlyThroughout(text);
}

// json-schema-to-typescript has no option for `readonly`. Its output is regular enough to edit it line by
// line.
function readonlyThroughout(text: string): string {
  return text
    .replaceAll(/^( +)([\w$]+\??: )/gm, '$1readonly $2')
    .replaceAll(/: (\([^()]+\)|\w+)\[\];/g, ': readonly $1[];');
}
