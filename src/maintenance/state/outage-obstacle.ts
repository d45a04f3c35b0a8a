import type { Reason } from '../../api/reasons.ts';
import type { OutageAssessment } from '../../balancing/outage/assess-outage.ts';
import { describeFinding, type OutageSubject } from '../../balancing/outage/outage.ts';
import { present } from '../../lib/text/listing.ts';

const REASONS: Readonly<Record<OutageSubject, Reason>> = {
  Quorum: 'QuorumAtRisk',
  Ceph: 'CephUnhealthy',
  Kubernetes: 'GuestsLeft',
};

const MAX_FINDINGS = 3;

/**
 * Converts the objections to a node's shutdown into a reason to wait. Only the most severe subject (quorum,
 * Ceph or Kubernetes) is reported. A check whose result is `Unknown` also blocks the shutdown.
 */
export function outageObstacle(all: OutageAssessment['objections']) {
  const subject = all[0]?.subject;
  if (subject === undefined) return undefined;
  const objections = all.filter((finding) => finding.subject === subject);
  // List all failing Ceph health checks, so that a user can add them to `ignoredCephWarnings` in one edit.
  const checks = [...new Set(objections.map(({ check }) => check))];
  const isAcceptable = !checks.includes(undefined);
  const message = present([
    ...[...new Set(objections.map(describeFinding))].slice(0, MAX_FINDINGS),
    isAcceptable && `To reboot anyway, name ${checks.join(', ')} in spec.ignoredCephWarnings.`,
  ]).join(' ');
  return { reason: REASONS[subject], message, stalled: objections.some(({ isPermanent }) => isPermanent) };
}
