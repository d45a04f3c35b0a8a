import { createHash } from 'node:crypto';
import { trimEndOf } from '../lib/text/trim-end.ts';

/** The Kubernetes length limits for object names and label values. */
const MAX_NAME_LENGTH = 253;
const MAX_LABEL_LENGTH = 63;
/** The maximum length of the `-<VMID>` suffix in a GuestReport's name. */
const MAX_SUFFIX_LENGTH = 10;

/** Returns the `POLICY_LABEL` value for a policy's reports: the policy's name, shortened if necessary. */
export function policyLabel(policy: string): string {
  return truncateWithDigest(MAX_LABEL_LENGTH, policy);
}

/** Returns the name of a GuestReport. Each report covers a range of VMIDs, which starts at `start`. */
export function reportName(policy: string, start: number): string {
  return `${truncateWithDigest(MAX_NAME_LENGTH - MAX_SUFFIX_LENGTH, policy)}-${start}`;
}

/** Returns the first VMID of a report's range, or undefined if `reportName` did not produce the name. */
export function rangeStartOf(policy: string, name: string): number | undefined {
  const start = Number(name.slice(name.lastIndexOf('-') + 1));
  return reportName(policy, start) === name ? start : undefined;
}

function truncateWithDigest(maxLength: number, name: string): string {
  if (name.length <= maxLength) return name;
  const digest = createHash('sha256').update(name).digest('hex').slice(0, 8);
  return `${trimEndOf(name.slice(0, maxLength - digest.length - 1), '.-')}-${digest}`;
}
