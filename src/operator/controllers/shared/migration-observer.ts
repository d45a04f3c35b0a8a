import type { NamespacedName } from '../../../kubernetes/client/kubernetes-object.ts';
import { parseBytes } from '../../../lib/bytes.ts';
import type { OutcomeName } from '../../../migrations/record/migration-record.ts';
import type { PolicyAnnouncer } from '../../../policy/policy-announcer.ts';
import type { Downtime } from '../../../proxmox/tasks/migration-log.ts';

export interface MigrationObserver {
  migrationEnded(migration: EndedMigration): void;
}

export interface EndedMigration {
  readonly namespace: string;
  readonly policy: string;
  readonly outcome: OutcomeName;
  /** The migrated memory size, rounded as in the policy's status. Undefined if unknown. */
  readonly memoryBytes: number | undefined;
  /** The migration task's duration, by Proxmox's clock. Undefined if no task was started. */
  readonly milliseconds: number | undefined;
  readonly downtime?: Downtime;
}

/** Returns an announcer that also passes each finished migration of the policy to the observer. */
export function withObserver(
  announcer: PolicyAnnouncer,
  { namespace, name }: NamespacedName,
  observer: MigrationObserver | undefined,
): PolicyAnnouncer {
  return {
    ...announcer,
    ended(entry, end) {
      const { outcome, endTime, downtime } = end;
      observer?.migrationEnded({
        namespace,
        policy: name,
        outcome,
        memoryBytes: entry.memory === undefined ? undefined : parseBytes(entry.memory),
        milliseconds: entry.startTime === undefined ? undefined : endTime - Date.parse(entry.startTime),
        ...(downtime && { downtime }),
      });
      announcer.ended(entry, end);
    },
  };
}
