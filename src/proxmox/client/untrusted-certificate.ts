import type { SettingNames } from './settings.ts';

/** What the advice about a certificate depends on. */
export interface TrustSettings {
  readonly names: SettingNames;
  /** Whether the user has named a CA. Otherwise the public CAs are trusted. */
  readonly hasCa: boolean;
}

/** Why a certificate is not trusted, and what the user can do about it. */
interface Distrust {
  readonly reason: string;
  readonly advice: string;
}

const CLUSTER_CA = '/etc/pve/pve-root-ca.pem';

const RENEW =
  "Renew it on that node: an ACME certificate with `pvenode acme cert renew`, the cluster's own with " +
  '`pvecm updatecerts --force && systemctl restart pveproxy`, and a custom one by uploading a new one.';

const DEFECTS: Readonly<Record<string, Distrust>> = {
  CERT_HAS_EXPIRED: { reason: 'it has expired', advice: RENEW },
  CERT_REVOKED: { reason: 'it was revoked', advice: RENEW },
  CERT_NOT_YET_VALID: {
    reason: 'it is not valid yet',
    advice: 'Correct the clock of this machine, or that of the node.',
  },
};

const NAME_MISMATCHES = ['ERR_TLS_CERT_ALTNAME_INVALID', 'HOSTNAME_MISMATCH'];

const UNSIGNED = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
  'CERT_SIGNATURE_FAILURE',
  'CERT_CHAIN_TOO_LONG',
  'CERT_UNTRUSTED',
  'CERT_REJECTED',
  'INVALID_CA',
  'INVALID_PURPOSE',
];

/** Explains an error code of the TLS handshake. Returns undefined if the code is not about the certificate. */
export function explainDistrust(code: string, settings: TrustSettings): Distrust | undefined {
  if (UNSIGNED.includes(code)) return explainUnsigned(settings);
  if (NAME_MISMATCHES.includes(code)) {
    const advice = `Use a name or address that the certificate contains in ${settings.names.endpoints}. \`pvenode cert info\` on the node lists them.`;
    return { reason: 'it was issued for other names', advice };
  }
  return (
    DEFECTS[code] ?? (code.startsWith('CERT_') ? { reason: 'it was refused', advice: RENEW } : undefined)
  );
}

/** The handshake does not show whose certificate it is, so the advice says how to find that out on the node. */
function explainUnsigned({ names, hasCa }: TrustSettings): Distrust {
  const { caCertificates, endpoints } = names;
  if (!hasCa) {
    return {
      reason: 'no public CA signed it',
      advice: `Name the cluster's CA (${CLUSTER_CA}) in ${caCertificates}. For a custom certificate, name its CA there.`,
    };
  }
  return {
    reason: `the CA in ${caCertificates} did not sign it`,
    advice:
      'If `pvenode cert info` on the node lists pveproxy-ssl.pem, the node has an ACME or custom certificate: ' +
      `use a name from that certificate in ${endpoints}, and remove ${caCertificates}, or put the certificate's CA there if it is private. ` +
      `Otherwise, put the node's current ${CLUSTER_CA} there.`,
  };
}
