import type { OperatorError } from '../lib/errors.ts';
import type { MigrationContext } from './migration-context.ts';
import { settleMigrations } from './outcome/settle-migrations.ts';
import { continueRun } from './run/continue-run.ts';
import { endRunIfStopped, isBusy } from './run/run.ts';
import { startRetreats } from './run/start-retreats.ts';
import { followHarm } from './watch/follow-harm.ts';

/**
 * Records the progress or outcome of each in-flight migration, then starts the next migrations of the current
 * plan. The caller must not plan again while `isBusy` returns true.
 *
 * @param notReady An error that prevents new migrations. It is thrown after the outcomes are recorded.
 */
export async function followMigrations(context: MigrationContext, notReady?: OperatorError): Promise<void> {
  await settleMigrations(context);
  if (notReady) throw notReady;
  await followHarm(context);
  endRunIfStopped(context);
  await startRetreats(context);
  await continueRun(context);
  if (!isBusy(context)) context.scratch.run = undefined;
}
