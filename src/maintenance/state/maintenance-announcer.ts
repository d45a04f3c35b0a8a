import type { ErrorOutcome } from '../../api/error-outcomes.ts';
import type { MaintainedNode } from '../../api/generated/node-maintenance.ts';
import type { EventRecorder } from '../../kubernetes/events/event-recorder.ts';
import type { Logger } from '../../lib/logger.ts';
import { createPolicyAnnouncer } from '../../policy/policy-announcer.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { pluginCommand } from '../../resources/suspension-status.ts';
import type { WaitReason } from './obstacles.ts';

export type MaintenanceAnnouncer = ReturnType<typeof createMaintenanceAnnouncer>;

/** Reports a maintenance's progress as Events and log lines. */
export function createMaintenanceAnnouncer(
  maintenance: StoredMaintenance,
  events: EventRecorder,
  logger: Logger,
) {
  const record = (type: 'Normal' | 'Warning', reason: string, message: string) =>
    events.record(maintenance, { type, reason, action: 'Maintain', message });
  return {
    ...createPolicyAnnouncer((event) => events.record(maintenance, event), logger),
    /** Reports that a node has reached a state. */
    reached(node: string, state: MaintainedNode['state'], message: string) {
      record(state === 'Failed' ? 'Warning' : 'Normal', `Node${state}`, message);
      logger[state === 'Failed' ? 'warn' : 'info']({ node, state, detail: message }, 'Node changed state');
    },
    /** Reports a new or changed reason to wait. */
    waiting({ reason, message, stalled }: WaitReason) {
      record(stalled ? 'Warning' : 'Normal', reason, message);
      logger[stalled ? 'warn' : 'info']({ reason, detail: message }, 'Maintenance is waiting');
    },
    /** @param isAgain Whether someone has uncordoned the Kubernetes node during its drain. */
    cordoned(node: string, isAgain: boolean) {
      const message = isAgain
        ? `The Kubernetes node ${node} was uncordoned during its drain, and is cordoned again. To stop the drain: \`${pluginCommand('suspend', maintenance)}\`.`
        : `The Kubernetes node ${node} is cordoned.`;
      record(isAgain ? 'Warning' : 'Normal', 'NodeCordoned', message);
      logger.info({ node, detail: message }, 'Cordoned Kubernetes node');
    },
    displaced(message: string) {
      record('Warning', 'TieBroken', message);
      logger.warn({ detail: message }, 'Guests stay away from the node that they are tied to');
    },
    failed({ event, reason, message }: ErrorOutcome) {
      if (event) record('Warning', reason, message);
    },
  };
}
