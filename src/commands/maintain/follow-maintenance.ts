import { findCondition } from '../../api/condition-updates.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { createGateKeeper } from './gates/gate-keeper.ts';
import type { GateSteps } from './gates/gate-options.ts';
import type { StepFailure } from './gates/take-step.ts';
import type { MaintenanceSession } from './maintenance-home.ts';
import { createProgressDisplay } from './progress-display.ts';

/** Why the command has stopped watching. Only `Deleted` means that the maintenance has ended early. */
export type WatchEnd =
  | { readonly kind: 'Deleted' | 'Interrupted' }
  /** `harm` names the guests that stay away from the node that they are tied to. */
  | { readonly kind: 'Complete'; readonly harm: string | undefined }
  | { readonly kind: 'StepFailed'; readonly failure: StepFailure }
  | { readonly kind: 'Stalled'; readonly message: string };

const POLL_MS = 2_000;

/** Shows a maintenance's progress, and takes the user's steps at its gates, until it is complete or stalled. */
export async function followMaintenance(
  session: MaintenanceSession,
  name: string,
  steps: GateSteps,
): Promise<WatchEnd> {
  const { io, stop } = session;
  const keeper = createGateKeeper(session, steps);
  const display = createProgressDisplay(io);
  let isUnreachable = false;
  try {
    for (;;) {
      const object = await session.home.read(name);
      if (object === 'Unreachable' && !isUnreachable)
        display.line('Kubernetes does not answer. Trying again.');
      isUnreachable = object === 'Unreachable';
      if (object === undefined) return { kind: 'Deleted' };
      if (object !== 'Unreachable' && !(await keeper.retries(object))) {
        display.update(object);
        const end = endOf(object);
        const failure = keeper.failure();
        if (end?.kind === 'Stalled' && failure) return { kind: 'StepFailed', failure };
        if (end) return end;
        await keeper.attend(object, display.standBack);
      }
      await io.clock.sleep(POLL_MS, stop);
    }
  } catch (error) {
    if (stop.aborted) return { kind: 'Interrupted' };
    throw error;
  } finally {
    display.end();
  }
}

function isTrue({ metadata, status }: StoredMaintenance, type: 'Complete' | 'Stalled'): boolean {
  const condition = findCondition(status?.conditions, type);
  return condition?.status === 'True' && condition.observedGeneration === metadata.generation;
}

function endOf(maintenance: StoredMaintenance): WatchEnd | undefined {
  const { conditions, displaced } = maintenance.status ?? {};
  const harm = findCondition(conditions, 'GuestsDisplaced')?.message;
  // The condition for the last node's guests follows one reconcile after `Complete`.
  if (isTrue(maintenance, 'Complete') && (!displaced || harm !== undefined))
    return { kind: 'Complete', harm };
  if (!isTrue(maintenance, 'Stalled')) return undefined;
  return { kind: 'Stalled', message: findCondition(conditions, 'Stalled')?.message ?? '' };
}
