import type { OperatorError } from '../lib/errors.ts';
import type { MigrationContext } from './migration-context.ts';
import { settleMigrations } from './outcome/settle-migrations.ts';
import { watchContainers } from './outcome/watch-containers.ts';
import { continueRun } from './run/continue-run.ts';
import { endRunIfStopped, isBusy } from './run/run.ts';

/**
 * Records the progress or outcome of each in-flight migration, then starts the next migrations of the current
 * plan. The caller must not plan again while `isBusy` returns true.
 *
 * @param notReady An error that prevents new migrations. It is thrown after the outcomes are recorded.
 * @returns The milliseconds until the next poll of containers whose migration failed. Undefined if no
 *   container is being watched.
 */
export async function followMigrations(
  context: MigrationContext,
  notReady?: OperatorError,
): Promise<number | undefined> {
  await settleMigrations(context);
  if (notReady) throw notReady;
  const nextPollMs = await watchContainers(context);
  endRunIfStopped(context);
  await continueRun(context);
  if (!isBusy(context)) context.memory.run = undefined;
  return nextPollMs;
}
