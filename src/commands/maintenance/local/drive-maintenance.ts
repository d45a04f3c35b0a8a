import { failedConditions, findCondition, isComplete } from '../../../api/condition-updates.ts';
import { outcomeOfError } from '../../../api/error-outcomes.ts';
import type { RebootIntent } from '../../../api/generated/node-maintenance.ts';
import { describeWait, untilTime } from '../../../api/wait.ts';
import { statusEquals } from '../../../kubernetes/runtime/status-writer.ts';
import { isTransient, messageOf } from '../../../lib/errors.ts';
import { asSentence } from '../../../lib/text/sentence.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { hasOpenReboot } from '../../../maintenance/hold/hold.ts';
import { releaseHold } from '../../../maintenance/hold/hold-parts.ts';
import { recoverFromLock } from '../../../maintenance/hold/reboot-lock.ts';
import { dropPendingMoves } from '../../../maintenance/moves/give-up-timer.ts';
import { recoveryOf, retryIfRequested } from '../../../maintenance/reboot/failed-node.ts';
import { followReboot } from '../../../maintenance/reboot/follow-reboot.ts';
import { followTurn, type TurnFinding } from '../../../maintenance/reboot/follow-turn.ts';
import { takeMaintenanceSteps } from '../../../maintenance/reconcile.ts';
import { guestStartTimeoutMs, rebootTimeoutOf } from '../../../maintenance/state/after-reboot.ts';
import {
  IMMEDIATE_REQUEUE_MS,
  type MaintenanceContext,
  REBOOT_POLL_MS,
  timeoutOf,
} from '../../../maintenance/state/maintenance-context.ts';
import { failedWithGuests, nodeIn, rebootingNode } from '../../../maintenance/state/node-entries.ts';
import { REQUESTS_PER_NODE_HOUR } from '../../../maintenance/state/waiting-pace.ts';
import { followMigrations } from '../../../migrations/follow-migrations.ts';
import { awaitsRetreat } from '../../../migrations/run/start-retreats.ts';
import type { LookScope } from '../../../migrations/watch/watch-guests.ts';
import type { StoredMaintenance } from '../../../resources/kinds.ts';
import type { LocalEngine } from './local-engine.ts';

/** Does for a maintenance in a file what the operator's queues do for a NodeMaintenance. */

export type MaintenanceDriver = ReturnType<typeof createDriver>;

export function createDriver(engine: LocalEngine) {
  const { record, context } = engine;
  const { clock, migrations } = context;
  const retryOrThrow = createRetryOrThrow(engine);
  /** When the next step is due, on the monotonic clock. */
  let dueAt = Number.NEGATIVE_INFINITY;
  /** Whether the last step has left nothing that needs this process. */
  let isAtRest = false;

  /** Looks at these guests, and returns whether that has changed the list of harmed ones. */
  async function hasHarmChanged(guests: LookScope): Promise<boolean> {
    const { harmedGuests } = migrations.guestWatch.lists();
    await engine.watchGuests(guests);
    return !statusEquals(harmedGuests, migrations.guestWatch.lists().harmedGuests);
  }

  async function reconcile(): Promise<void> {
    isAtRest = false;
    const wasComplete = isComplete(record.status);
    // Following a reboot must not depend on a pool that cannot be written while the node is down.
    if (!rebootingNode(record.status)) await engine.markNodes();
    await retryIfRequested(context);
    const requeueMs = await takeMaintenanceSteps(context, REQUESTS_PER_NODE_HOUR.command);
    await engine.markNodes();
    // One more step after the last one reports the guests that stay away from their node.
    const isNewlyComplete = !wasComplete && isComplete(record.status);
    isAtRest = !isNewlyComplete && requeueMs > IMMEDIATE_REQUEUE_MS && !needsFollowing(context);
    dueAt = clock.monotonic() + (isNewlyComplete ? 0 : requeueMs);
  }

  return {
    record,
    /** Makes the next step due at once. */
    wake() {
      dueAt = Number.NEGATIVE_INFINITY;
    },
    /**
     * Does what is due, and returns the maintenance. It is shown as complete or stalled only once this process may
     * exit, and never because of what an earlier process has stored.
     */
    async advance(): Promise<StoredMaintenance> {
      const hasSucceeded = await retryOrThrow(async () => {
        const { reboot } = record.status;
        if ((await hasHarmChanged('Due')) || clock.monotonic() >= dueAt) await reconcile();
        // A harmed guest is read rarely, and the command's next lines must not call a repaired one stopped.
        const hasNews = isAtRest || !statusEquals(reboot, record.status.reboot);
        if (hasNews && migrations.guestWatch.harmWait() && (await hasHarmChanged('All'))) await reconcile();
      });
      return withWholeMessages(hasSucceeded && isAtRest ? record.object : withoutEnd(record.object), engine);
    },
  };
}

interface WindDownResult {
  /** What could not be released, as sentences. */
  readonly failure: string | undefined;
  /** The guests of a node that has not come back. */
  readonly down: Pick<RebootIntent, 'node' | 'guests'> | undefined;
}

/**
 * Waits for the migrations in flight and for a node that reboots, and then releases everything.
 *
 * @param onWait Called with what it waits for.
 */
export async function windDown(
  engine: LocalEngine,
  onWait: (message: string) => void,
): Promise<WindDownResult> {
  const { record, context } = engine;
  const { clock, signal, proxmox, migrations } = context;
  const retryOrThrow = createRetryOrThrow(engine);
  await retryOrThrow(() => recoverFromLock(context));
  let turn: TurnFinding | undefined;
  while (!rebootingNode(record.status)) {
    const isRead = await retryOrThrow(async () => {
      turn = await findBoot(context);
    });
    if (isRead && turn?.kind !== 'ShuttingDown') break;
    if (turn?.kind === 'ShuttingDown') onWait(describeWait(turn.why));
    await clock.sleep(REBOOT_POLL_MS, signal);
  }
  while (needsFollowing(context)) {
    const node = rebootingNode(record.status);
    onWait(
      node
        ? `Waiting until ${node.name} is back from its reboot, and its guests run.`
        : 'Waiting for the migrations in flight.',
    );
    await retryOrThrow(async () => {
      await engine.watchGuests();
      await (node ? followReboot(context, node) : followMigrations(migrations));
    });
    if (needsFollowing(context)) await clock.sleep(REBOOT_POLL_MS, signal);
  }
  await engine.markNodes([]);
  const failure = await releaseHold(context, proxmox, await proxmox.readInventory(signal));
  const { status } = record;
  const unreadable = turn?.kind === 'Unreadable' ? status.turn : undefined;
  return {
    failure: failure && describeWait(failure),
    down: hasOpenReboot(status) ? status.reboot : unreadable,
  };
}

/** Finds a boot whose guests have yet to start: one that somebody else has caused, or the late boot of a failed node. */
async function findBoot(context: MaintenanceContext): Promise<TurnFinding> {
  const { record, proxmox, signal } = context;
  const inventory = await proxmox.readInventory(signal);
  const turn = await followTurn(context, inventory);
  const failed = failedWithGuests(record.status);
  const change = failed && (await recoveryOf(context, failed, inventory));
  if (change) await record.store(change);
  return turn;
}

/** Whether a reboot, a migration or a retreat is under way whose end has to be recorded. An overdue migration may never end. */
function needsFollowing({ record: { status }, migrations }: MaintenanceContext): boolean {
  const isMigrating = status.migrations?.some(({ state }) => state !== 'Overdue') === true;
  return (
    rebootingNode(status) !== undefined ||
    (isMigrating && !nodeIn(status, 'Failed')) ||
    awaitsRetreat(migrations)
  );
}

/**
 * Returns a function that runs some work, and returns whether it has succeeded. A passing error is stored in the
 * conditions. It is thrown once the work has kept failing for `timeouts.reboot`, because the only endpoint may be
 * the node that reboots.
 */
export function createRetryOrThrow({
  record,
  context,
}: LocalEngine): (work: () => Promise<void>) => Promise<boolean> {
  const { clock, signal } = context;
  let failing: { readonly since: number; readonly retryAt: number; readonly endTime: number } | undefined;
  return async (work) => {
    signal.throwIfAborted();
    if (failing && clock.monotonic() < failing.retryAt) return false;
    try {
      await work();
      failing = undefined;
      return true;
    } catch (error) {
      const now = clock.monotonic();
      const timeoutMs = timeoutOf(record.object.spec, 'reboot');
      failing = { since: now, endTime: clock.now() + timeoutMs, ...failing, retryAt: now + REBOOT_POLL_MS };
      const isOverdue = now - failing.since > timeoutMs;
      if (signal.aborted || !isTransient(error) || isOverdue) throw error;
      dropPendingMoves(context, messageOf(error));
      const outcome = outcomeOfError(error);
      const rebooting = rebootingNode(record.status);
      const message = describeWait({
        cause: asSentence(outcome.message),
        until: untilTime(failing.endTime, (time) => `This command tries again until ${time}.`),
        details:
          rebooting?.state === 'Rebooting' ? `The reboot of ${rebooting.name} may be the cause.` : undefined,
      });
      await record.storeConditions(failedConditions({ ...outcome, message }, ['Complete']));
      return false;
    }
  };
}

/** Says when a stalled command ends. The commands in the stall's message need the lock of the state, which it holds. */
function describeExit({ spec, status = {} }: StoredMaintenance): string {
  const { name, state, rebootTime } = rebootingNode(status) ?? {};
  // A node settles without HA's guests, and waits only for those that its reboot has shut down.
  if (state !== 'Settling' || rebootTime === undefined || !status.reboot?.guests?.length)
    return 'This command ends by itself once no migration or reboot is under way: wait for that before you run cslb again.';
  const deadline = formatTime(
    Date.parse(rebootTime) + guestStartTimeoutMs(rebootTimeoutOf(spec, status.reboot)),
  );
  return `This command waits only while it starts the guests that went down with ${name}, until about ${deadline} at the latest. It then exits, unless the cause is gone. Press Ctrl-C before you run cslb again.`;
}

function withWholeMessages(
  maintenance: StoredMaintenance,
  { failureMessages }: LocalEngine,
): StoredMaintenance {
  const history = maintenance.status?.history?.map((entry) => {
    const message = failureMessages.get(entry.id);
    return message === undefined ? entry : { ...entry, message };
  });
  return history ? { ...maintenance, status: { ...maintenance.status, history } } : maintenance;
}

function withoutEnd(maintenance: StoredMaintenance): StoredMaintenance {
  const { status = {} } = maintenance;
  const isStalled = findCondition(status.conditions, 'Stalled')?.status === 'True';
  const conditions = (status.conditions ?? [])
    .filter(({ type }) => type !== 'Complete' && type !== 'Stalled')
    .map((each) =>
      each.type === 'Ready' && isStalled
        ? { ...each, message: `${each.message} ${describeExit(maintenance)}` }
        : each,
    );
  return { ...maintenance, status: { ...status, conditions } };
}
