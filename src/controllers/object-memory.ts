import { createMigrationMemory } from '../migrations/migration-memory.ts';
import type { PolicyMemory } from './balance-policy/evaluation-context.ts';
import { createReportMemory, type ReportMemory } from './guest-report/report-writer.ts';

/** What the operator remembers of a policy or a maintenance between reconciles. All of it may be lost at any moment. */
export interface ObjectMemory extends PolicyMemory {
  /** Reason and message of the last failure that an Event told of. */
  announcedFailure: string | undefined;
  readonly reports: ReportMemory;
}

export function createObjectMemory(): ObjectMemory {
  return {
    ...createMigrationMemory(),
    announcedFailure: undefined,
    reports: createReportMemory(),
  };
}

export type ObjectMemories = ReturnType<typeof createObjectMemories>;

export function createObjectMemories() {
  const memories = new Map<string, { readonly uid: string; readonly memory: ObjectMemory }>();
  return {
    /** The memory of the peer with this key and uid; a new one when another object had the name before. */
    of(key: string, uid: string): ObjectMemory {
      const known = memories.get(key);
      if (known?.uid === uid) return known.memory;
      const memory = createObjectMemory();
      memories.set(key, { uid, memory });
      return memory;
    },
    /** When its last migration ended, if anything is remembered of it. */
    lastEnd: (key: string) => memories.get(key)?.memory.lastEnd,
    forget(key: string): void {
      memories.delete(key);
    },
  };
}
