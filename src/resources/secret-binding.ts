import { PVE_CLUSTER_SETTINGS, type SettingNames } from '../proxmox/client/settings.ts';
import { isFingerprint, type TlsTrust } from '../proxmox/client/tls-agent.ts';
import type { StoredCluster } from './kinds.ts';
import { decodeSecretValue, invalidCredentialsError, type SecretData } from './secret-data.ts';

export interface BoundTrust extends TlsTrust {
  readonly settingNames?: SettingNames;
  /**
   * A warning, set if the Secret does not specify which certificates to trust. It names the Secret key to
   * add.
   */
  readonly unbound?: string;
}

type PveClusterTls = Partial<NonNullable<StoredCluster['spec']['tls']>>;

/**
 * Returns which TLS certificates to trust when sending a PveCluster's credentials. A user may be allowed to
 * edit a PveCluster but not to read its Secret. To keep that user from redirecting the credentials, the
 * Secret can restrict the allowed endpoints and certificates. Throws `CredentialsInvalid` if the PveCluster
 * tries to loosen these restrictions. If the Secret restricts only `endpoints`, the PveCluster's TLS settings
 * apply, and custom settings cause a warning.
 *
 * @param readCaCertificate Reads the CA from `spec.tls.caRef`. Called only if the Secret has no `ca.crt`.
 */
export async function boundTrust(
  cluster: StoredCluster,
  data: SecretData,
  readCaCertificate: () => Promise<string | undefined>,
): Promise<BoundTrust> {
  const { caRef, fingerprints, insecureSkipVerify } = cluster.spec.tls ?? {};
  const secret = `Secret '${cluster.metadata.namespace}/${cluster.spec.credentialsSecretRef.name}'`;
  const binding = (['ca.crt', 'fingerprints'] as const).find((key) => data[key] !== undefined);
  if (binding !== undefined && insecureSkipVerify === true) {
    throw invalidCredentialsError(
      `${secret} has the key \`${binding}\`, so its credentials are sent only to endpoints with a verified certificate: remove spec.tls.insecureSkipVerify`,
    );
  }
  requireEndpoints(cluster, data);
  const caCertificate = textOf(data, 'ca.crt', secret);
  const pinned = textOf(data, 'fingerprints', secret);
  const trustsPublicCas = caRef === undefined && !fingerprints?.length && insecureSkipVerify !== true;
  const isUnbound = data.endpoints !== undefined && binding === undefined && !trustsPublicCas;
  return {
    caCertificates: caCertificate ?? (await readCaCertificate()),
    fingerprints: pinned === undefined ? fingerprints : fingerprintsIn(pinned, secret),
    insecureSkipVerify,
    ...(isUnbound && { unbound: describeUnbound(secret, cluster.spec.tls) }),
    settingNames: {
      ...PVE_CLUSTER_SETTINGS,
      ...(data.endpoints !== undefined && {
        endpoints: `spec.endpoints and in the key \`endpoints\` of ${secret}`,
      }),
      ...(caRef === undefined && { caCertificates: `the key \`ca.crt\` of ${secret} or in spec.tls.caRef` }),
      ...(caCertificate !== undefined && { caCertificates: `the key \`ca.crt\` of ${secret}` }),
      ...(pinned !== undefined && { fingerprints: `the key \`fingerprints\` of ${secret}` }),
    },
  };
}

function describeUnbound(secret: string, { fingerprints, insecureSkipVerify }: PveClusterTls = {}): string {
  const missing = fingerprints?.length
    ? '`fingerprints` with those of spec.tls'
    : '`ca.crt` with the CA of the cluster (/etc/pve/pve-root-ca.pem)';
  const first = insecureSkipVerify === true ? 'remove spec.tls.insecureSkipVerify, and ' : '';
  return `${secret} does not specify which certificates to trust, so anyone who can edit this PveCluster can send its credentials to another server: ${first}add the key ${missing} to it.`;
}

function requireEndpoints({ spec }: StoredCluster, data: SecretData): void {
  const bound = decodeSecretValue(data.endpoints);
  if (bound === undefined) return;
  const allowed = splitList(bound).map(withoutTrailingSlash);
  const unlisted = spec.endpoints.find((endpoint) => !allowed.includes(withoutTrailingSlash(endpoint)));
  if (unlisted === undefined) return;
  throw invalidCredentialsError(
    `Secret '${spec.credentialsSecretRef.name}' may not be sent to '${unlisted}', its key \`endpoints\` does not list it: add it there or remove it from spec.endpoints`,
  );
}

/**
 * Decodes an optional key of the Secret. An empty value is rejected, because it would look like a restriction
 * without restricting anything.
 */
function textOf(data: SecretData, key: 'ca.crt' | 'fingerprints', secret: string): string | undefined {
  const value = decodeSecretValue(data[key]);
  if (value !== '') return value;
  throw invalidCredentialsError(`${secret} has an empty key \`${key}\`: fill it or remove it`);
}

function fingerprintsIn(text: string, secret: string): readonly string[] {
  const fingerprints = splitList(text.toUpperCase());
  if (fingerprints.every(isFingerprint)) return fingerprints;
  throw invalidCredentialsError(
    `${secret} has something other than SHA-256 fingerprints in its key \`fingerprints\`: put them there as \`pvenode cert info\` shows them`,
  );
}

/** Splits a list at line breaks, spaces or commas. */
function splitList(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter((part) => part !== '');
}

function withoutTrailingSlash(endpoint: string): string {
  return endpoint.replace(/\/$/, '');
}
