import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator, SimulatorOptions } from '../../../simulator/simulator.ts';
import { startDirectSimulator } from '../simulator/direct-reads.ts';
import { type OperatorRun, type OperatorRunOptions, startOperatorRun } from './operator-run.ts';
import { createTraffic } from './traffic.ts';
import { createVirtualClock } from './virtual-clock.ts';

export type OperatorWorld = Awaited<ReturnType<typeof openOperatorWorld>>;

interface OperatorWorldOptions {
  readonly scenario: ScenarioDocument;
  /** When the virtual clock starts, in milliseconds since the epoch. */
  readonly startTime?: number;
  /** Starts each simulator. By default, reads skip the socket. */
  readonly simulate?: (options: SimulatorOptions) => Promise<Simulator>;
}

export const MONDAY_NOON = Date.UTC(2026, 0, 5, 12);
const MAX_STOP_MS = 600_000;

/** Runs simulated clusters and whole operators on one virtual clock. A preset adds the API server and its objects. */
export async function openOperatorWorld(options: OperatorWorldOptions) {
  const { scenario, startTime, simulate = startDirectSimulator } = options;
  const clock = createVirtualClock(startTime);
  const traffic = createTraffic();
  const simulators: Simulator[] = [];
  let runs: readonly OperatorRun[] = [];
  const running = () => runs.filter((run) => run.ended() === undefined);

  async function addSimulator(changes: Partial<SimulatorOptions> = {}): Promise<Simulator> {
    const simulator = await simulate({ scenario, clock: traffic.serverClock(clock), ...changes });
    simulators.push(simulator);
    return simulator;
  }

  /**
   * Advances time from one timer to the next, but only while no request is in flight. Stops at `done` or after
   * `milliseconds`, and returns whether `done` was reached.
   */
  async function pass(milliseconds: number, done = () => false): Promise<boolean> {
    const end = clock.now() + milliseconds;
    for (;;) {
      await traffic.quiet();
      if (done()) return true;
      const due = clock.nextDue();
      if (due === undefined || due > end) break;
      // Round up, so that a fraction of a millisecond does not keep the timer from firing.
      await clock.advance(Math.max(0, Math.ceil(due - clock.now())));
    }
    await clock.advance(Math.max(0, end - clock.now()));
    await traffic.quiet();
    return done();
  }

  return {
    clock,
    traffic,
    simulator: await addSimulator(),
    /** All clusters, in order of creation. */
    simulators,
    addSimulator,
    pass,
    addOperator(settings: Omit<OperatorRunOptions, 'clock' | 'traffic'>): OperatorRun {
      const run = startOperatorRun({ ...settings, clock, traffic });
      runs = [...running(), run];
      return run;
    },
    async close(): Promise<void> {
      for (const run of running()) run.stop();
      await pass(MAX_STOP_MS, () => running().length === 0);
      for (const simulator of simulators) await simulator.stop();
    },
  };
}
