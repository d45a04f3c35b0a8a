import type { ErrorOutcome } from '../../api/error-outcomes.ts';
import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import type { EventRecorder } from '../../kubernetes/events/event-recorder.ts';
import type { Logger } from '../../lib/logger.ts';
import type { MigrationAnnouncer } from '../../migrations/migration-context.ts';
import { createPolicyAnnouncer, type PolicyAnnouncer } from '../../policy/policy-announcer.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import type { WaitReason } from './obstacles.ts';

/** Reports a maintenance's progress as Events and log lines. */
export interface MaintenanceAnnouncer extends MigrationAnnouncer, Pick<PolicyAnnouncer, 'unhonouredTags'> {
  /** Reports that a node has reached a state. */
  reached(node: string, state: MaintainedNode['state'], message: string): void;
  /** Reports a new or changed reason to wait. */
  waiting(why: WaitReason): void;
  /** Reports that guests stay away from the node that they are tied to. */
  displaced(message: string): void;
  failed(outcome: ErrorOutcome): void;
}

export function createMaintenanceAnnouncer(
  maintenance: StoredMaintenance,
  events: EventRecorder,
  logger: Logger,
): MaintenanceAnnouncer {
  return {
    ...createPolicyAnnouncer((event) => events.record(maintenance, event), logger),
    reached(node, state, message) {
      const type = state === 'Failed' ? 'Warning' : 'Normal';
      events.record(maintenance, { type, reason: `Node${state}`, action: 'Maintain', message });
      logger[state === 'Failed' ? 'warn' : 'info']({ node, state, detail: message }, 'Node changed state');
    },
    waiting({ reason, message, stalled }) {
      events.record(maintenance, {
        type: stalled ? 'Warning' : 'Normal',
        reason,
        action: 'Maintain',
        message,
      });
      logger[stalled ? 'warn' : 'info']({ reason, detail: message }, 'Maintenance is waiting');
    },
    displaced(message) {
      events.record(maintenance, { type: 'Warning', reason: 'TieBroken', action: 'Maintain', message });
      logger.warn({ detail: message }, 'Guests stay away from the node that they are tied to');
    },
    failed({ event, reason, message }) {
      if (event) events.record(maintenance, { type: 'Warning', reason, action: 'Maintain', message });
    },
  };
}
