import type { BalancePolicyStatus } from '../../api/generated/balance-policy.ts';
import { decisionOf, isDraft } from '../../api/suspension.ts';
import type { EventRecorder } from '../../kubernetes/events/event-recorder.ts';
import type { Logger } from '../../lib/logger.ts';
import type { StoredMaintenance, StoredPolicy } from '../../resources/kinds.ts';

/** Each decision of a user, with its Event's action and its log message. */
const DECISIONS = {
  Stopped: { action: 'Stop', logMessage: 'Stopped by a user' },
  Suspended: { action: 'Suspend', logMessage: 'Suspended by a user' },
  Resumed: { action: 'Resume', logMessage: 'Resumed by a user' },
  Approved: { action: 'Approve', logMessage: 'Approved by a user' },
} as const;

type Decided = Pick<BalancePolicyStatus, 'suspension' | 'acceptedApproval'>;

/**
 * Records one Event and one log line for each decision that a status write has confirmed. The stored status says
 * what was reported, so a restart repeats nothing.
 */
export function announceDecisions(
  before: Decided,
  object: StoredPolicy | StoredMaintenance,
  events: Pick<EventRecorder, 'record'>,
  logger: Logger,
): void {
  if (isDraft(object)) return;
  const announce = (reason: keyof typeof DECISIONS, message: string) => {
    const { action, logMessage } = DECISIONS[reason];
    events.record(object, { type: 'Normal', reason, action, message });
    logger.info({ reason, detail: message }, logMessage);
  };
  const { suspension, acceptedApproval }: Decided = object.status ?? {};
  const earlier = before.suspension && decisionOf(before.suspension);
  if (suspension && decisionOf(suspension) !== earlier) announce(decisionOf(suspension), suspension.message);
  if (!suspension && before.suspension)
    announce('Resumed', `Resumed. The pause had begun at ${before.suspension.since}.`);
  if (acceptedApproval !== undefined && acceptedApproval !== before.acceptedApproval)
    announce('Approved', `Plan ${acceptedApproval} is approved.`);
}
