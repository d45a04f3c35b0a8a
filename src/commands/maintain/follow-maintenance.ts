import { findCondition } from '../../api/condition-updates.ts';
import type { HistoryEntry } from '../../api/generated/balance-policy.ts';
import { present } from '../../lib/text/listing.ts';
import { viewMaintenance } from '../../presentation/view-maintenance.ts';
import type { StoredMaintenance } from '../../resources/kinds.ts';
import { canRedraw, createLiveScreen } from '../terminal/live-screen.ts';
import { printable, wrapWithPrefix } from '../terminal/table.ts';
import { createGateKeeper } from './gates/gate-keeper.ts';
import type { GateSteps } from './gates/gate-options.ts';
import type { StepFailure } from './gates/take-step.ts';
import type { MaintenanceSession } from './maintenance-home.ts';

/** Why the command has stopped watching. Only `Deleted` means that the maintenance has ended early. */
export type WatchEnd =
  | { readonly kind: 'Deleted' | 'Interrupted' }
  /** `harm` names the guests that stay away from the node that they are tied to. */
  | { readonly kind: 'Complete'; readonly harm: string | undefined }
  | { readonly kind: 'StepFailed'; readonly failure: StepFailure }
  | { readonly kind: 'Stalled'; readonly message: string };

const POLL_MS = 2_000;
const WIDTH = 79;

/** Prints a line for everything that happens to a maintenance. A terminal also shows the migrations in flight. */
export async function followMaintenance(
  session: MaintenanceSession,
  name: string,
  steps: GateSteps,
): Promise<WatchEnd> {
  const { io, stop } = session;
  const keeper = createGateKeeper(session, steps);
  const screen = canRedraw(io) ? createLiveScreen(io) : undefined;
  const sink = screen?.above(io.stdout) ?? io.stdout;
  const shown = new Map<string, string>();
  const print = (subject: string, text: string) => {
    if (shown.get(subject) === text) return;
    shown.set(subject, text);
    const time = new Date(io.clock.now()).toTimeString().slice(0, 8);
    if (text !== '') sink.write(`${wrapWithPrefix(`${time} `, printable(text), WIDTH).join('\n')}\n`);
  };
  try {
    for (;;) {
      const object = await session.home.read(name);
      print('server', object === 'Unreachable' ? 'Kubernetes does not answer. Trying again.' : '');
      if (object === undefined) return { kind: 'Deleted' };
      if (object !== 'Unreachable' && !(await keeper.retries(object))) {
        for (const [subject, text] of eventsOf(object)) print(subject, text);
        screen?.show(() => inFlightLines(object));
        const end = endOf(object);
        const failure = keeper.failure();
        if (end?.kind === 'Stalled' && failure) return { kind: 'StepFailed', failure };
        if (end) return end;
        await keeper.attend(object, (step) => (screen ? screen.standBack(step) : step()));
      }
      await io.clock.sleep(POLL_MS, stop);
    }
  } catch (error) {
    if (stop.aborted) return { kind: 'Interrupted' };
    throw error;
  } finally {
    screen?.end(() => []);
  }
}

/** Returns the current text for each subject. It is empty if there is nothing to say. */
function eventsOf(maintenance: StoredMaintenance): readonly (readonly [string, string])[] {
  const { history = [], conditions, nodes = [], node } = maintenance.status ?? {};
  const ready = findCondition(conditions, 'Ready');
  const view = viewMaintenance(maintenance);
  const isStarted = (name: string) => nodes.some((each) => each.name === name && each.state !== 'Waiting');
  const waits = (ready?.status === 'False' && !isTrue(maintenance, 'Stalled')) || view.suspended;
  return [
    ...history.toReversed().map((entry) => [entry.id, describeMigration(entry)] as const),
    // The node in progress comes last, because the one before it has finished first.
    ...view.nodes
      .filter(({ name }) => isStarted(name))
      .toSorted((one, other) => Number(one.name === node) - Number(other.name === node))
      .map(
        ({ name, state, message, isFailed }) =>
          [`node ${name}`, present([`${name} ${state}.`, !isFailed && message]).join(' ')] as const,
      ),
    ['wait', waits ? `Waiting: ${view.message}` : ''],
  ];
}

function describeMigration({ vmid, name, target, outcome, downtime, message }: HistoryEntry): string {
  if (outcome !== 'Succeeded')
    return present([
      `The migration of ${vmid} ${name} to ${target} did not succeed (${outcome}).`,
      message,
    ]).join(' ');
  return `${vmid} ${name} has moved to ${target}${downtime === undefined ? '' : `, downtime ${downtime}`}.`;
}

function inFlightLines({ status }: StoredMaintenance): readonly string[] {
  return (status?.migrations ?? []).map(({ vmid, name, target, state, progress }) =>
    printable(`         ${vmid} ${printable(name, 30)} → ${target}: ${progress ?? state}`, WIDTH),
  );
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
