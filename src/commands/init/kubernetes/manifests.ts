import { POLICY_DEFAULTS } from '../../../api/generated/balance-policy-defaults.ts';
import { API_VERSION, GROUP } from '../../../api/resource.ts';
import { validateManifest } from '../../../api/validation/validate-manifest.ts';
import { invalidInput } from '../../../lib/errors.ts';
import { fieldsOf, textOf } from '../../../lib/fields.ts';
import { decodeSecretValue, SECRET_TYPE } from '../../../resources/secret-data.ts';
import type { ClusterAccess, ClusterName } from '../destination.ts';
import type { ChosenStrategy } from '../strategy.ts';

/** The annotation that identifies an object as created by init. Its value is the cluster's identity. */
export const CREATED_FOR = `${GROUP}/init-cluster`;

/** `kubectl apply` warns about an object without this annotation, and cannot remove the object's fields. */
export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** The values of `--namespace`, `--name` and `--strategy`. */
export interface ManifestOptions {
  readonly namespace: string;
  readonly name: string | undefined;
  readonly strategy: ChosenStrategy;
}

/**
 * Returns builders for the Secret, PveCluster and BalancePolicy that connect a Proxmox cluster to the
 * operator.
 */
export function manifestsFor(
  cluster: ClusterName,
  { namespace, name = cluster.name.toLowerCase(), strategy = POLICY_DEFAULTS.strategy }: ManifestOptions,
) {
  const secretName = `${name}-pve`;
  const metadata = { name, namespace, annotations: { [CREATED_FOR]: cluster.identity } };
  const policy = {
    apiVersion: API_VERSION,
    kind: 'BalancePolicy',
    metadata,
    spec: { clusterRef: { name }, strategy, mode: 'DryRun' },
  };
  // `CREATED_FOR` is left out, or `kubectl apply` of the user's own manifest would remove it.
  const applied = JSON.stringify({ ...policy, metadata: { name, namespace } });
  return {
    name,
    secretName,
    secret: (access: ClusterAccess) => ({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { ...metadata, name: secretName },
      type: SECRET_TYPE,
      data: {
        tokenId: encode(access.tokenId),
        tokenSecret: encode(access.tokenSecret),
        endpoints: encode(access.endpoints.join('\n')),
        'ca.crt': encode(access.ca),
      },
    }),
    pveCluster: ({ endpoints }: ClusterAccess) => ({
      apiVersion: API_VERSION,
      kind: 'PveCluster',
      metadata,
      spec: { endpoints, credentialsSecretRef: { name: secretName } },
    }),
    exportedPolicy: policy,
    policy: {
      ...policy,
      metadata: { ...metadata, annotations: { ...metadata.annotations, [LAST_APPLIED]: applied } },
    },
  };
}

/** Validates a PveCluster against its CRD, so that init fails before it creates a Proxmox token. */
export function requireValid(pveCluster: object): void {
  const validation = validateManifest(pveCluster);
  if (validation.kind === 'Valid') return;
  const problems = validation.problems.map(({ path, message }) => `${path} ${message}`).join('; ');
  throw invalidInput(`The PveCluster would be invalid (${problems}): set --name or --endpoint.`);
}

/** Reads the settings from a Secret that an earlier run created. */
export function accessInSecret(secret: unknown): ClusterAccess {
  const read = (key: string) => valueInSecret(secret, key);
  const tokenId = read('tokenId');
  const tokenSecret = read('tokenSecret');
  if (!tokenId || !tokenSecret)
    throw invalidInput(
      'The Secret that init created no longer holds a token: delete the Secret to get a new one.',
    );
  return { tokenId, tokenSecret, ...connectionInSecret(secret) };
}

export function connectionInSecret(secret: unknown): Pick<ClusterAccess, 'endpoints' | 'ca'> {
  const endpoints = valueInSecret(secret, 'endpoints')?.match(/[^\s,]+/g) ?? [];
  return { endpoints, ca: valueInSecret(secret, 'ca.crt') };
}

function valueInSecret(secret: unknown, key: string): string | undefined {
  return decodeSecretValue(textOf(fieldsOf(fieldsOf(secret).data)[key]));
}

function encode(text: string | undefined): string | undefined {
  return text === undefined ? undefined : Buffer.from(text).toString('base64');
}
