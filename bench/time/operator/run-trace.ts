import type { Clock } from '../../../src/lib/clock.ts';
import { DAY_MS } from '../../../src/lib/duration.ts';
import type { SocketlessCluster } from '../../../test/support/soak/sites/socketless-cluster.ts';
import { createVirtualClock } from '../../../test/support/virtual-time/virtual-clock.ts';
import { stepsOf, type Trace } from '../trace.ts';
import { type Score, startScoring } from './score.ts';
import { STEP_MS, startTraceCluster } from './trace-cluster.ts';

/** Starts to balance a cluster. Returns a function that stops the balancer, and returns its errors. */
export type Balancer = (proxmox: SocketlessCluster, clock: Clock) => () => readonly string[];

/** The balancer starts on a Monday at midnight. */
const START = Date.UTC(2026, 0, 5);

/** Plays a trace on the simulator in virtual time, and lets a balancer work from the end of its history. */
export async function runTrace(
  trace: Trace,
  startBalancer: Balancer,
  onDay: (day: number, days: number) => void = () => undefined,
): Promise<Score> {
  const clock = createVirtualClock(START - trace.historySteps * STEP_MS);
  const end = clock.now() + stepsOf(trace) * STEP_MS;
  const proxmox = await startTraceCluster(trace, clock);
  await clock.advance(START - clock.now());
  proxmox.settle();
  const scoreSoFar = startScoring(proxmox.cluster);
  const stop = startBalancer(proxmox, clock);
  for (let day = 1; clock.now() < end; day += 1) {
    onDay(day, Math.ceil((end - START) / DAY_MS));
    await clock.advance(Math.min(DAY_MS, end - clock.now()));
    proxmox.settle();
  }
  const score = scoreSoFar();
  return { ...score, faults: [...score.faults, ...stop()] };
}
