import { findCondition } from '../../api/condition-updates.ts';
import { waitingGate } from '../../api/gates.ts';
import type { GateStatus } from '../../api/generated/node-maintenance.ts';
import { entryOf } from '../../maintenance/state/node-entries.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { createGateKeeper, type KeeperSession } from './gates/gate-keeper.ts';
import type { GateHooks } from './gates/gate-options.ts';
import type { HookFailure } from './gates/run-hook.ts';
import { createProgressDisplay } from './progress-display.ts';

/** Why the command has stopped following. Only `Deleted` means that the maintenance has ended early. */
export type FollowEnd =
  | { readonly kind: 'Deleted' | 'Interrupted' }
  /** `harm` names the guests that stay away from the node that they are tied to. */
  | { readonly kind: 'Complete'; readonly harm: string | undefined }
  | { readonly kind: 'HookFailed'; readonly failure: HookFailure }
  | { readonly kind: 'Stalled'; readonly message: string };

const POLL_MS = 2_000;

/** Shows a maintenance's progress, and runs the user's hooks at its gates, until it is complete or stalled. */
export async function followMaintenance(
  session: KeeperSession,
  name: string,
  hooks: GateHooks,
): Promise<FollowEnd> {
  const { io, stop } = session;
  const keeper = createGateKeeper(session, hooks);
  const display = createProgressDisplay(io);
  let isUnreachable = false;
  let attended: GateStatus | undefined;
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
        if (failure && attended && hasBootedDuringHook(object, attended))
          return {
            kind: 'Stalled',
            message: `${failure.message} ${attended.node} has booted since: check it.`,
          };
        if (end?.kind === 'Stalled' && failure) return { kind: 'HookFailed', failure };
        if (end) return end;
        attended = waitingGate(object) ?? attended;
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

/** Whether a boot has ended the wait at the gate, so that no answer counts any more, and the node's guests run. */
function hasBootedDuringHook({ status = {} }: StoredMaintenance, { name, node }: GateStatus): boolean {
  return name === 'BeforeReboot' && !status.reboot && entryOf(status, node)?.missedGate === true;
}

function isTrue({ metadata, status }: StoredMaintenance, type: 'Complete' | 'Stalled'): boolean {
  const condition = findCondition(status?.conditions, type);
  return condition?.status === 'True' && condition.observedGeneration === metadata.generation;
}

function endOf(maintenance: StoredMaintenance): FollowEnd | undefined {
  const { conditions, displaced } = maintenance.status ?? {};
  const harm = findCondition(conditions, 'GuestsDisplaced')?.message;
  // The condition for the last node's guests follows one reconcile after `Complete`.
  if (isTrue(maintenance, 'Complete') && (!displaced || harm !== undefined))
    return { kind: 'Complete', harm };
  if (!isTrue(maintenance, 'Stalled')) return undefined;
  return { kind: 'Stalled', message: findCondition(conditions, 'Stalled')?.message ?? '' };
}
