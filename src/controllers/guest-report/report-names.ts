import { createHash } from 'node:crypto';
import { trimEndOf } from '../../lib/trim-end.ts';

/** The Kubernetes length limits for object names and label values. */
const LONGEST_NAME = 253;
const LONGEST_LABEL = 63;
/** The maximum length of a report name's suffix, which is a hyphen and a VMID. */
const START = 10;

/** Returns the `POLICY_LABEL` value for a policy's reports: the policy's name, shortened if necessary. */
export function policyLabel(policy: string): string {
  return within(LONGEST_LABEL, policy);
}

/** Returns the name of the report whose VMID range starts at `start`. */
export function reportName(policy: string, start: number): string {
  return `${within(LONGEST_NAME - START, policy)}-${start}`;
}

/** Returns the first VMID of a report's range, or undefined if `reportName` did not produce the name. */
export function startOf(policy: string, name: string): number | undefined {
  const start = Number(name.slice(name.lastIndexOf('-') + 1));
  return reportName(policy, start) === name ? start : undefined;
}

function within(longest: number, name: string): string {
  if (name.length <= longest) return name;
  const digest = createHash('sha256').update(name).digest('hex').slice(0, 8);
  return `${trimEndOf(name.slice(0, longest - digest.length - 1), '.-')}-${digest}`;
}
