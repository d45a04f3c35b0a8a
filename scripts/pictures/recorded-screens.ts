import { type Observation, observe } from '../../src/commands/terminal/dashboard.ts';
import type { Style } from '../../src/commands/terminal/style.ts';
import type { Clock } from '../../src/lib/clock.ts';
import type { StoredPolicy } from '../../src/resources/kinds.ts';
import type { ObjectWatch } from '../demo/object-watch.ts';
import { screenLines } from '../demo/output/screen.ts';

export interface RecordedScreen {
  readonly lines: readonly string[];
  /** The output of `aside` at the same moment. */
  readonly aside: readonly string[];
}

export interface RecordedScreens {
  /** Returns the most informative screen. Throws if no screen showed two migrations in flight. */
  best(): Promise<RecordedScreen>;
}

const SIZE = { columns: 92, rows: 22 } as const;

/** Records the demo's screen while the policy migrates guests. */
export function recordScreens(
  policy: ObjectWatch<StoredPolicy>,
  clock: Clock,
  style: Style,
  aside: () => Promise<readonly string[]>,
): RecordedScreens {
  const start = performance.now();
  let observation: Observation | undefined;
  let best: { readonly score: number; readonly screen: Promise<RecordedScreen> } | undefined;
  policy.onChange((current) => {
    observation = observe(observation, current.status ?? {}, clock.now());
    const score = scoreOf(current);
    if (score <= (best?.score ?? 0)) return;
    const lines = screenLines(
      current,
      observation,
      { elapsedMs: performance.now() - start, now: clock.now() },
      SIZE,
      style,
    );
    best = { score, screen: aside().then((said) => ({ lines, aside: said })) };
  });
  return {
    best() {
      if (best) return best.screen;
      throw new Error('There was no moment with two migrations in flight: make the pictures again.');
    },
  };
}

/**
 * Prefers two half-filled progress bars with as many finished migrations as fit below them. 0 means
 * unsuitable.
 */
export function scoreOf({ status }: StoredPolicy): number {
  const { migrations = [], history = [] } = status ?? {};
  const shares = migrations.map(({ progress }) => Number.parseInt(progress ?? '0', 10));
  const lively = shares.length === 2 && shares.every((share) => share >= 20 && share <= 85);
  return lively ? 1 + Math.min(history.length, 6) : 0;
}
