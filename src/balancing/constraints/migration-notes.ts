import { asSentence } from '../../lib/text/sentence.ts';
import type { PlannedMigration } from '../model/plan.ts';

/** Appends sentences to a migration's `purpose` and `reason`. The reason is a phrase, so it gets a period first. */
export function withNotes(migration: PlannedMigration, notes: readonly string[]): PlannedMigration {
  if (notes.length === 0) return migration;
  const { purpose, reason } = migration;
  return {
    ...migration,
    ...(purpose && { purpose: [purpose, ...notes].join(' ') }),
    reason: [asSentence(reason), ...notes].join(' '),
  };
}
