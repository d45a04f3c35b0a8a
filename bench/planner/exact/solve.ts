import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { SolverResponse, SolverTask } from './solver-worker.ts';

/** Solves a problem in a worker thread, because HiGHS blocks the event loop. */
export async function solve(task: SolverTask): Promise<SolverResponse> {
  const worker = new Worker(new URL('./solver-worker.ts', import.meta.url), { workerData: task });
  try {
    const [answer]: SolverResponse[] = await once(worker, 'message');
    if (answer === undefined) throw new Error('The solver ended without an answer.');
    return answer;
  } finally {
    await worker.terminate();
  }
}
