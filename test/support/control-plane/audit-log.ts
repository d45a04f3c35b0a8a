import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

export interface AuditFiles {
  readonly policy: string;
  readonly log: string;
}

/** An audited request: the attributes that RBAC checks, and the response status. */
export interface AuditedRequest {
  readonly verb: string;
  /** Empty for the core group. */
  readonly group: string;
  /**
   * The resource and subresource, such as `balancepolicies/status`, or a non-resource path such as `/api`.
   */
  readonly resource: string;
  readonly namespace: string;
  readonly name: string;
  readonly code: number;
}

/** Audits only ServiceAccounts, because administrators and the API server itself would flood the log. */
const POLICY = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  rules: [{ level: 'Metadata', userGroups: ['system:serviceaccounts'] }, { level: 'None' }],
};

/** Writes the audit policy of a kube-apiserver. */
export async function writeAuditPolicy(directory: string): Promise<AuditFiles> {
  const files = { policy: join(directory, 'audit-policy.json'), log: join(directory, 'audit.log') };
  await writeFile(files.policy, JSON.stringify(POLICY));
  // kube-apiserver would only create the log on the first audited request.
  await writeFile(files.log, '');
  return files;
}

/** Returns a user's requests. A watch appears twice: at its start and at its end. */
export function readAuditLog(path: string, user: string): readonly AuditedRequest[] {
  return (
    readFileSync(path, 'utf8')
      .split('\n')
      // The last line may be incomplete.
      .slice(0, -1)
      .map((line) => JSON.parse(line))
      .filter((event) => event.user.username === user)
      .map(({ verb, requestURI, objectRef = {}, responseStatus }) => ({
        verb,
        group: objectRef.apiGroup ?? '',
        resource: objectRef.resource
          ? [objectRef.resource, objectRef.subresource].filter(Boolean).join('/')
          : requestURI.split('?')[0],
        namespace: objectRef.namespace ?? '',
        name: objectRef.name ?? '',
        code: responseStatus?.code ?? 0,
      }))
  );
}
