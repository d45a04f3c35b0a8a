import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator, SimulatorOptions } from '../../../simulator/simulator.ts';
import { createVirtualClock, type VirtualClock } from '../virtual-time/virtual-clock.ts';
import { startDirectSimulator } from './direct-reads.ts';
import { labScenario } from './scenarios.ts';

/** Starts simulators on a per-test virtual clock, and stops them after each test. */
export interface RunningSimulators {
  readonly clock: VirtualClock;
  start(changes?: Partial<ScenarioDocument>, options?: Partial<SimulatorOptions>): Promise<Simulator>;
}

export function runningSimulators(): RunningSimulators {
  let clock = createVirtualClock();
  const running: Simulator[] = [];
  beforeEach(() => {
    clock = createVirtualClock();
  });
  afterEach(async () => {
    for (const simulator of running.splice(0)) await simulator.stop();
  });
  return {
    get clock() {
      return clock;
    },
    async start(changes = {}, options = {}) {
      const scenario = labScenario(changes);
      const simulator = await startDirectSimulator({ scenario, clock, unauthorizedDelayMs: 0, ...options });
      running.push(simulator);
      return simulator;
    },
  };
}
