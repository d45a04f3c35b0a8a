import { BALANCE_POLICY, PVE_CLUSTER } from '../../../src/api/resource.ts';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import type { GeneratedFile } from '../generated-file.ts';
import { readDefinition } from '../kind-definition.ts';
import { type JsonSchema, valuesSchema, withoutField } from './values-schema.ts';

const PATH = 'helm/pve-cslb-policies/values.schema.json';

/**
 * Names of Secrets and ConfigMaps. The names of clusters and policies are keys, and the chart checks those
 * itself: helm reports violations of `propertyNames` at the wrong place.
 */
const NAME = { pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$', maxLength: 253 };

/** Generates the values schema of the policies chart. The cluster and policy specs come from the CRDs. */
export function generatePoliciesSchema(root: URL): GeneratedFile {
  const schema = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Values of the chart pve-cslb-policies',
    $comment: 'Generated from crds/ by `npm run generate`. Do not edit.',
    ...closed({
      clusters: named('A PveCluster for each entry, named by its key.', cluster(readSpec(root, PVE_CLUSTER))),
      policies: named(
        'A BalancePolicy for each entry, named by its key.',
        policy(readSpec(root, BALANCE_POLICY)),
      ),
      namespaceOverride: text('The namespace of everything; that of the release when empty.'),
      commonLabels: texts('Labels for every object, besides the recommended ones.'),
      commonAnnotations: texts('Annotations for every object.'),
      enabled: { type: 'boolean', description: 'For a chart that depends on this one.' },
      global: { type: 'object', description: 'What helm hands to a chart that another one depends on.' },
    }),
  };
  return { path: PATH, text: `${JSON.stringify(schema, undefined, 2)}\n` };
}

function cluster(spec: StructuralSchema): JsonSchema {
  const { tls } = spec.properties ?? {};
  if (!tls) throw new Error('The spec of a PveCluster has no tls.');
  const rest = withoutField(
    { ...spec, properties: { ...spec.properties, tls: withoutField(tls, 'caRef') } },
    'credentialsSecretRef',
  );
  return closed(
    {
      labels: texts('Labels of the PveCluster.'),
      annotations: texts('Annotations of the PveCluster.'),
      credentials: credentials(),
      ca: authority(),
      spec: {
        ...valuesSchema(rest),
        description: 'The spec of the PveCluster without credentialsSecretRef and tls.caRef.',
      },
    },
    ['credentials', 'spec'],
  );
}

function credentials(): JsonSchema {
  return {
    description: 'A Secret that exists, or what is put into one of the type pve-cslb.io/credentials.',
    ...closed({
      existingSecret: { ...text('The name of a Secret that exists, with this type.'), ...NAME },
      tokenId: text('The id of an API token, such as cslb@pve!operator.'),
      tokenSecret: text('Its secret.'),
      username: text('A user with realm, such as cslb@pve, where no token can be used.'),
      password: text('The password of the user.'),
      bindEndpoints: {
        type: 'boolean',
        default: true,
        description:
          'Whether the credentials in the values are sent to the endpoints of this cluster alone, and only with its certificates.',
      },
    }),
  };
}

function authority(): JsonSchema {
  return {
    description: 'The CA that signed the certificates of the endpoints: one of the three.',
    ...closed({
      certificate: {
        ...text('The certificate, in PEM form.'),
        pattern: '-----BEGIN CERTIFICATE-----',
      },
      existingConfigMap: { ...text('The name of a ConfigMap that exists and holds it.'), ...NAME },
      existingSecret: { ...text('The name of a Secret that exists and holds it.'), ...NAME },
      key: {
        ...text('The key under which it is found.'),
        default: 'ca.crt',
        pattern: '^[-._a-zA-Z0-9]+$',
        maxLength: 253,
      },
    }),
  };
}

function policy(spec: StructuralSchema): JsonSchema {
  return closed(
    {
      labels: texts('Labels of the BalancePolicy.'),
      annotations: texts('Annotations of the BalancePolicy.'),
      spec: valuesSchema(spec),
    },
    ['spec'],
  );
}

function named(description: string, entry: JsonSchema): JsonSchema {
  // Null removes an entry that an earlier values file declares.
  return { type: 'object', description, additionalProperties: { ...entry, type: ['object', 'null'] } };
}

function closed(properties: Readonly<Record<string, JsonSchema>>, required: readonly string[] = []) {
  return {
    type: 'object',
    additionalProperties: false,
    properties,
    ...(required.length > 0 ? { required } : {}),
  };
}

function text(description: string): JsonSchema {
  return { type: 'string', description };
}

function texts(description: string): JsonSchema {
  return { type: 'object', description, additionalProperties: { type: 'string' } };
}

function readSpec(root: URL, resource: { readonly plural: string }): StructuralSchema {
  const { spec } = readDefinition(root, resource).schema.properties ?? {};
  if (!spec) throw new Error(`The CRD of ${resource.plural} has no spec.`);
  return spec;
}
