import type { TextSink } from '../../../src/commands/command.ts';
import { dashboard, type Observation } from '../../../src/commands/terminal/dashboard.ts';
import {
  createLiveScreen,
  type ScreenSize,
  screenSizeOf,
} from '../../../src/commands/terminal/live-screen.ts';
import type { Style } from '../../../src/commands/terminal/style.ts';
import type { Clock } from '../../../src/lib/clock.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { progressMessages } from './progress-messages.ts';

/** Shows the policy's status while it changes. */
export interface Screen {
  show(policy: StoredPolicy, observation: Observation): void;
  /** Stops updating. The last output stays on the terminal. */
  end(): void;
}

const MIN_COLUMNS = 76;
const MIN_ROWS = 18;

/**
 * Creates a screen that redraws in place if the terminal is large enough, and otherwise prints a line per
 * change.
 * @param clock The simulated cluster's clock.
 */
export function createScreen(output: NodeJS.WriteStream, style: Style, clock: Clock): Screen {
  const canRedraw = output.isTTY && process.env.TERM !== 'dumb';
  const { columns, rows } = screenSizeOf(output);
  return canRedraw && columns >= MIN_COLUMNS && rows >= MIN_ROWS
    ? createDashboardScreen(output, style, clock)
    : createPlainScreen(output);
}

function createDashboardScreen(output: NodeJS.WriteStream, style: Style, clock: Clock): Screen {
  const start = performance.now();
  output.write('\n');
  const live = createLiveScreen({ stdout: output, screenSize: () => screenSizeOf(output) });
  return {
    show: (policy, observation) =>
      live.show((size) =>
        screenLines(
          policy,
          observation,
          { elapsedMs: performance.now() - start, now: clock.now() },
          size,
          style,
        ),
      ),
    end: () => live.end(),
  };
}

export interface Moment {
  /** The time since the screen was created. */
  readonly elapsedMs: number;
  /** The current time on the cluster's clock. */
  readonly now: number;
}

/** The dashboard with a title above it. */
export function screenLines(
  policy: StoredPolicy,
  observation: Observation,
  { elapsedMs, now }: Moment,
  { columns, rows }: ScreenSize,
  style: Style,
): readonly string[] {
  const { namespace, name } = policy.metadata;
  const title = `BalancePolicy ${name} in namespace ${namespace}`;
  const elapsed = minutes(elapsedMs);
  const gap = ' '.repeat(Math.max(1, columns - 1 - title.length - elapsed.length));
  const view = { columns, rows: rows - 3, now, style };
  return [`${style('bold', title)}${gap}${elapsed}`, '', ...dashboard(observation, view)];
}

function minutes(milliseconds: number): string {
  const seconds = Math.floor(milliseconds / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}

/** Starts each line with the seconds since the screen was created. */
function createPlainScreen(output: TextSink): Screen {
  const start = performance.now();
  let before: Observation | undefined;
  let ended = false;
  return {
    show(_, observation) {
      if (ended) return;
      const elapsed = `${((performance.now() - start) / 1000).toFixed(1)} s`.padStart(8);
      for (const line of progressMessages(before, observation)) output.write(`${elapsed}  ${line}\n`);
      before = observation;
    },
    end() {
      ended = true;
    },
  };
}
