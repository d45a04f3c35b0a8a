import { parentPort } from 'node:worker_threads';
import type { Cluster } from '../balancing/model/cluster.ts';
import type { BalanceSettings, Plan } from '../balancing/model/plan.ts';
import { makePlan } from '../balancing/planner.ts';
import { cpuTimeLimit, PLANNING_CPU_MS } from './planning-time.ts';

/** A planning request. The thread handles one at a time. */
export interface Task {
  readonly cluster: Cluster;
  readonly settings: BalanceSettings;
}

/** A message from the worker thread to the main thread. The first message is always `Started`. */
export type ThreadMessage =
  | { readonly kind: 'Started' }
  | { readonly kind: 'Planned'; readonly plan: Plan }
  | { readonly kind: 'Failed'; readonly error: unknown };

/** The URL of this file. It is not hard-coded, because the build renames the file. */
export const THREAD_MAIN = import.meta.url;

// Serve requests only in a worker thread. The main thread also imports this file, to get `THREAD_MAIN`.
if (parentPort) serve(parentPort);

function serve(port: NonNullable<typeof parentPort>): void {
  const send = (message: ThreadMessage) => port.postMessage(message);
  port.on('message', ({ cluster, settings }: Task) => {
    try {
      send({ kind: 'Planned', plan: makePlan(cluster, settings, cpuTimeLimit(PLANNING_CPU_MS)) });
    } catch (error) {
      send({ kind: 'Failed', error });
    }
  });
  send({ kind: 'Started' });
}
