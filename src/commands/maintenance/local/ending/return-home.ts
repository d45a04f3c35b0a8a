import { findCondition } from '../../../../api/condition-updates.ts';
import type { MaintainedNode } from '../../../../api/generated/node-maintenance.ts';
import { describeWait } from '../../../../api/wait.ts';
import { type Cluster, onlineNodes } from '../../../../balancing/model/cluster.ts';
import { vmidAndName } from '../../../../balancing/model/guest-name.ts';
import { byVmid } from '../../../../balancing/model/order.ts';
import type { PlannedMigration } from '../../../../balancing/model/plan.ts';
import { partition, unique } from '../../../../lib/collections.ts';
import { abbreviateList } from '../../../../lib/text/listing.ts';
import { formatTime } from '../../../../lib/timestamp.ts';
import { absentGuests, homesOf } from '../../../../maintenance/homes/guest-homes.ts';
import { retryFailedGuests } from '../../../../maintenance/moves/failure-wait.ts';
import { returnOnRequest } from '../../../../maintenance/return/requested-return.ts';
import { whyRunWaits } from '../../../../maintenance/return/return-progress.ts';
import { whyHomesNotReady } from '../../../../maintenance/return/return-waits.ts';
import {
  type MaintenanceContext,
  REBOOT_POLL_MS,
  timeoutOf,
  WAITING_POLL_MS,
} from '../../../../maintenance/state/maintenance-context.ts';
import { entryOf, inState, withNode } from '../../../../maintenance/state/node-entries.ts';
import { whyHarmed, whyNotFinished } from '../../../../maintenance/status/harm.ts';
import { describeMigrating } from '../../../../maintenance/status/maintenance-conditions.ts';
import { followMigrations } from '../../../../migrations/follow-migrations.ts';
import { readQuorateInventory } from '../../../../migrations/quorum.ts';
import { movedGuests } from '../../../../migrations/record/companions.ts';
import { isBusy } from '../../../../migrations/run/run.ts';
import { awaitsRetreat } from '../../../../migrations/run/start-retreats.ts';
import { createRetryOrThrow } from '../drive-maintenance.ts';
import type { LocalEngine } from '../local-engine.ts';

/** Moves the guests of an ended maintenance back to their nodes. */

/** Prints a message, unless it has been printed before. */
type Say = (message: string) => void;

/** Returns once no more guests can return, and those that have returned have run for a while. */
export async function returnHome(engine: LocalEngine, say: Say): Promise<void> {
  const { record, context } = engine;
  await retryFailedGuests(context);
  const cluster = await readAfterMode(context);
  const [[first], unavailable] = partition(
    unique(absentGuests(homesOf(record.status), cluster).map(({ home }) => home)),
    (home) => onlineNodes(cluster).some(({ name }) => name === home),
  );
  for (const home of unavailable) say(`${home} is not available, so no guest returns to it.`);
  if (first !== undefined) await returnAll(engine, first, say);
  await repeatUntil(engine, say, async () => {
    const why = await whyNotFinished(context);
    if (why && !why.stalled) say(describeWait(why));
    return why === undefined;
  });
}

/** HA takes up to half a minute to use a node again once its admin has ended the maintenance mode. */
const MODE_END_MS = 60_000;

/** Reads the cluster, and waits briefly for a home whose maintenance mode is no longer requested. */
async function readAfterMode({ migrations, record, clock, signal }: MaintenanceContext): Promise<Cluster> {
  const homes = [...homesOf(record.status).values()].map(({ home }) => home);
  for (const endsAt = clock.monotonic() + MODE_END_MS; ; await clock.sleep(REBOOT_POLL_MS, signal)) {
    const { cluster } = await readQuorateInventory(migrations);
    const isEnding = cluster.nodes.some(
      ({ name, availability, byRequest }) =>
        homes.includes(name) && availability === 'Maintenance' && !byRequest,
    );
    if (!isEnding || clock.monotonic() > endsAt) return cluster;
  }
}

/** Takes the operator's step, but holds no lock. One home is the active node, and the step plans for all homes together. */
async function returnAll(engine: LocalEngine, home: string, say: Say): Promise<void> {
  const { record, context } = engine;
  const since = formatTime(context.clock.now());
  const waiting: MaintainedNode = { ...entryOf(record.status, home), name: home, state: 'Waiting', since };
  await record.store((status) => withNode(status, waiting));
  const entry = () => entryOf(record.status, home) ?? waiting;
  // The step has its own timer, which stands still during a wait. So the command gives up only if that wait stalls.
  const isNotStalled = () => !findCondition(record.status.conditions, 'Stalled');
  let dueAt = Number.NEGATIVE_INFINITY;
  async function step(): Promise<boolean> {
    if (context.clock.monotonic() < dueAt) return false;
    const inventory = await readQuorateInventory(context.migrations);
    const requeueMs = await returnOnRequest(
      context,
      entry(),
      inventory,
      whyHomesNotReady(context, inventory),
    );
    dueAt = context.clock.monotonic() + requeueMs;
    for (const sentence of describeMoves(context.migrations.scratch.run?.planned ?? [])) say(sentence);
    const { state, message } = entry();
    const ready = findCondition(record.status.conditions, 'Ready');
    // The caller reports a stall, and `repeatUntil` the migrations in flight.
    const isWaiting = isNotStalled() && !isBusy(context.migrations);
    const wait = state === 'Returning' ? isWaiting && ready?.message : state === 'Waiting' && message;
    if (wait) say(`Waiting: ${wait}`);
    return state === 'Done';
  }
  await repeatUntil(engine, say, step, isNotStalled);
  const { state, message } = entry();
  if (state === 'Done' && message !== undefined) say(message);
  await record.store((status) => withNode(status, inState(waiting, 'Done', context.clock.now())));
}

function describeMoves(migrations: readonly PlannedMigration[]): readonly string[] {
  return [...Map.groupBy(migrations, ({ target }) => target)].map(([home, some]) => {
    const guests = some.flatMap(movedGuests).sort(byVmid);
    return `Moving back to ${home}: ${abbreviateList(guests.map(vmidAndName))}.`;
  });
}

/** Says what the plan that is being executed does or waits for. */
function describeRun(context: MaintenanceContext): string | undefined {
  const wait = whyRunWaits(context);
  return wait ? `Waiting: ${describeWait(wait)}` : describeMigrating(context.record.status);
}

/**
 * Repeats a step until it returns true, and follows the migrations in flight in between. It gives up at a harmed
 * guest, at an overdue migration, and if nothing migrates after `timeouts.drain`.
 *
 * @param restartsTimeout Whether that time starts again after the step.
 */
async function repeatUntil(
  engine: LocalEngine,
  say: Say,
  step: () => Promise<boolean>,
  restartsTimeout = () => false,
): Promise<void> {
  const { record, context } = engine;
  const { clock, signal, migrations } = context;
  const retryOrThrow = createRetryOrThrow(engine);
  // A return has the same timeout, and gets two more polls to say why its guests stay.
  const timeoutMs = timeoutOf(record.object.spec, 'drain') + 2 * WAITING_POLL_MS;
  let endsAt = clock.monotonic() + timeoutMs;
  for (let isOver = false; ; await clock.sleep(REBOOT_POLL_MS, signal)) {
    const hasSucceeded = await retryOrThrow(async () => {
      await engine.watchGuests();
      await followMigrations(migrations);
      const { migrations: inFlight = [] } = record.status;
      if (inFlight.length > 0) isOver = inFlight.every(({ state }) => state === 'Overdue');
      else if (awaitsRetreat(migrations)) isOver = false;
      else if (whyHarmed(context) || clock.monotonic() > endsAt) isOver = true;
      else if (migrations.scratch.run === undefined) isOver = await step();
    });
    if (isOver) return;
    const progress = hasSucceeded
      ? describeRun(context)
      : findCondition(record.status.conditions, 'Ready')?.message;
    if (progress !== undefined) say(progress);
    if (restartsTimeout()) endsAt = clock.monotonic() + timeoutMs;
  }
}
