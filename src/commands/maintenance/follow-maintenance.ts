import { findCondition } from '../../api/condition-updates.ts';
import { waitingGate } from '../../api/gates.ts';
import type { GateStatus } from '../../api/generated/node-maintenance.ts';
import { endsDrain, rebootsNodes } from '../../api/maintenance-actions.ts';
import { partition } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { MAX_PAUSE_MS } from '../../maintenance/gates/gate-outcome.ts';
import { entryOf, nodeIn } from '../../maintenance/state/node-entries.ts';
import { describeDisplaced } from '../../migrations/record/displaced.ts';
import { nodesWithoutSteps } from '../../presentation/maintenance-progress.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import type { GateHooks } from './gates/gate-options.ts';
import { createHookRunner, type HookSession } from './gates/hook-runner.ts';
import type { HookFailure } from './gates/run-hook.ts';
import { createProgressDisplay } from './progress-display.ts';

/** Why the command has stopped following. Only `Deleted` means that the maintenance has ended early. */
export type FollowEnd =
  | { readonly kind: 'Deleted' | 'Interrupted' }
  | {
      readonly kind: 'Complete';
      /** Names the guests that stay away from the node that they are tied to, or beside another control-plane VM. */
      readonly harm: string | undefined;
      /** Names the guests that went down with the node, and that the maintenance has not started. */
      readonly interrupted: string | undefined;
      /** Says why the drained node should not be powered off. */
      readonly powerOffWarning: string | undefined;
      /** The nodes that booted before the user's first hook had succeeded for them. */
      readonly unpatched: readonly string[];
    }
  | { readonly kind: 'HookFailed'; readonly failure: HookFailure }
  | { readonly kind: 'Stalled'; readonly message: string };

const POLL_MS = 2_000;
const SILENT_WAIT_MS = 10_000;
const AWAITS_OPERATOR =
  'Waiting for the operator to begin the return. If that lasts, check it with `kubectl cslb status`.';

/** Shows a maintenance's progress, and runs the user's hooks at its gates, until it is complete or stalled. */
export async function followMaintenance(
  session: HookSession,
  name: string,
  hooks: GateHooks,
): Promise<FollowEnd> {
  const { io, stop } = session;
  const hookRunner = createHookRunner(session, hooks);
  const display = createProgressDisplay(io);
  let isUnreachable = false;
  let handledGate: GateStatus | undefined;
  const startTime = io.clock.now();
  let lastLook = startTime;
  let isReboot = false;
  try {
    for (;;) {
      // A laptop may sleep for days, and a shell may keep the process stopped.
      if (isReboot && io.clock.now() - lastLook > MAX_PAUSE_MS) {
        display.line(
          `This command has stood still since ${formatTime(lastLook)}, which is too long to go on.`,
        );
        return { kind: 'Interrupted' };
      }
      lastLook = io.clock.now();
      const object = await session.backend.read(name);
      if (object === 'Unreachable' && !isUnreachable)
        display.line('Kubernetes does not answer. Trying again.');
      isUnreachable = object === 'Unreachable';
      if (object === undefined) return { kind: 'Deleted' };
      if (object !== 'Unreachable' && !(await hookRunner.retries(object))) {
        isReboot = rebootsNodes(object.spec.action);
        showProgress(display, object, io.clock.now() - startTime);
        const end = endWithHooks(object, hookRunner.failure(), handledGate);
        if (end) return end;
        handledGate = waitingGate(object) ?? handledGate;
        await hookRunner.handleGate(object, display.standBack);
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

/** Shows nothing of a drain's status while the operator has yet to see that its action is `Return`. */
function showProgress(
  display: ReturnType<typeof createProgressDisplay>,
  maintenance: StoredMaintenance,
  followedMs: number,
): void {
  const { spec, status = {} } = maintenance;
  const hasStatusOfDrain = endsDrain(spec.action) && nodeIn(status, 'Drained') !== undefined;
  if (!hasStatusOfDrain) display.update(maintenance);
  else if (followedMs > SILENT_WAIT_MS) display.once('operator', AWAITS_OPERATOR);
}

/** Like `endOf`, but a hook that has failed at `handledGate` explains the end. */
function endWithHooks(
  maintenance: StoredMaintenance,
  failure: HookFailure | undefined,
  handledGate: GateStatus | undefined,
): FollowEnd | undefined {
  const end = endOf(maintenance);
  if (!failure) return end;
  if (handledGate && hasBootedDuringHook(maintenance, handledGate))
    return { kind: 'Stalled', message: `${failure.message} ${handledGate.node} has booted since: check it.` };
  return end?.kind === 'Stalled' ? { kind: 'HookFailed', failure } : end;
}

/** Whether a boot has ended the wait at the gate, so that no answer counts any more, and the node's guests run. */
function hasBootedDuringHook({ status = {} }: StoredMaintenance, { name, node }: GateStatus): boolean {
  return name === 'BeforeReboot' && !status.reboot && entryOf(status, node)?.missedGate === true;
}

function isTrueForCurrentSpec(
  { metadata, status }: StoredMaintenance,
  type: 'Complete' | 'Stalled',
): boolean {
  const condition = findCondition(status?.conditions, type);
  return condition?.status === 'True' && condition.observedGeneration === metadata.generation;
}

function endOf(maintenance: StoredMaintenance): FollowEnd | undefined {
  const { spec, status = {} } = maintenance;
  const { conditions, displaced = [] } = status;
  const [accepted, unaccepted] = partition(displaced, ({ ties }) =>
    ties.every((kind) => spec.migration?.ignoreTies?.includes(kind)),
  );
  const unpatched = spec.gates?.includes('BeforeReboot') ? nodesWithoutSteps(status) : [];
  const away = findCondition(conditions, 'GuestsDisplaced');
  const reported = away?.reason === 'TieBroken' ? `ties are broken. ${away.message}` : away?.message;
  const reminder = accepted.length > 0 && `${describeDisplaced(accepted, status.history ?? [])}.`;
  const harm = present([reported, reminder]).join(' ') || undefined;
  const interrupted = findCondition(conditions, 'GuestsInterrupted')?.message;
  const drained = nodeIn(status, 'Drained');
  const powerOffWarning = drained?.reason === 'Drained' ? undefined : drained?.message;
  // The condition for the last node's guests follows one reconcile after `Complete`.
  if (isTrueForCurrentSpec(maintenance, 'Complete') && (unaccepted.length === 0 || reported !== undefined))
    return { kind: 'Complete', harm, interrupted, powerOffWarning, unpatched };
  if (!isTrueForCurrentSpec(maintenance, 'Stalled')) return undefined;
  return { kind: 'Stalled', message: findCondition(conditions, 'Stalled')?.message ?? '' };
}
