// x509's dependency injection needs the Reflect polyfill to be there first.
import 'reflect-metadata';

import { randomUUID, webcrypto } from 'node:crypto';
import * as x509 from '@peculiar/x509';
import type { KeyPair } from '../../../simulator/access/certificates.ts';

export interface CertificateOptions {
  /** The name in the certificate. Defaults to 127.0.0.1. */
  readonly certificateName?: string;
  readonly expired?: boolean;
}

/** A CA, with its certificate and its key as PEM. */
interface Authority extends KeyPair {
  issue(options?: CertificateOptions): Promise<KeyPair>;
}

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const DAY_MS = 86_400_000;

/** Creates a CA that is valid in real time, in which TLS checks dates. */
export async function createAuthority(): Promise<Authority> {
  const now = Date.now();
  const notBefore = new Date(now - 2 * DAY_MS);
  const authorityKeys = await generateKeys();
  const authority = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: '01',
    // A unique name keeps a bundle of several CAs unambiguous.
    name: `CN=Test CA ${randomUUID()}`,
    notBefore,
    notAfter: new Date(now + DAY_MS),
    signingAlgorithm: ALGORITHM,
    keys: authorityKeys,
    extensions: [new x509.BasicConstraintsExtension(true, undefined, true)],
  });
  return {
    ...(await toPem(authority, authorityKeys)),
    async issue({ certificateName = '127.0.0.1', expired = false } = {}) {
      const keys = await generateKeys();
      const certificate = await x509.X509CertificateGenerator.create({
        serialNumber: '02',
        subject: 'CN=pve1',
        issuer: authority.subject,
        notBefore,
        notAfter: new Date(now + (expired ? -DAY_MS : DAY_MS)),
        signingAlgorithm: ALGORITHM,
        publicKey: keys.publicKey,
        signingKey: authorityKeys.privateKey,
        extensions: [
          new x509.SubjectAlternativeNameExtension([
            { type: /^[\d.]+$/.test(certificateName) ? 'ip' : 'dns', value: certificateName },
          ]),
        ],
      });
      return toPem(certificate, keys);
    },
  };
}

function generateKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
}

async function toPem(certificate: x509.X509Certificate, keys: webcrypto.CryptoKeyPair): Promise<KeyPair> {
  const pkcs8 = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
  const key = x509.PemConverter.encode(pkcs8, x509.PemConverter.PrivateKeyTag);
  return { certificate: certificate.toString('pem'), key };
}
