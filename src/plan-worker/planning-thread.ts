import { getHeapStatistics } from 'node:v8';
import { Worker } from 'node:worker_threads';
import type { Plan } from '../balancing/model/plan.ts';
import { OperatorError } from '../lib/errors.ts';
import type { Task, ThreadMessage } from './thread-main.ts';

/**
 * The worker thread's heap limit. This memory is in addition to the main thread's heap, which is limited to
 * half of the container's memory. Planning for 10,000 guests on 100 nodes needs 40 MiB.
 */
const THREAD_HEAP_MIB = Math.floor(getHeapStatistics().heap_size_limit / 2 / 2 ** 20);

/** A worker thread that makes plans. After a failed plan, start a new thread: the old one may have exited. */
export type PlanningThread = Awaited<ReturnType<typeof startPlanningThread>>;

/** Starts the worker thread. Throws if no thread can be started. */
export async function startPlanningThread(heapMib: number = THREAD_HEAP_MIB) {
  const { THREAD_MAIN } = await import('./thread-main.ts');
  const worker = new Worker(new URL(THREAD_MAIN), {
    name: 'planning',
    resourceLimits: { maxOldGenerationSizeMb: heapMib },
  });
  // The worker must not keep the process alive.
  worker.unref();
  let response = Promise.withResolvers<ThreadMessage>();
  worker.on('message', (message: ThreadMessage) => response.resolve(message));
  worker.on('error', (error) => response.reject(explainError(error, heapMib)));
  let hasEnded = false;
  worker.on('exit', () => {
    hasEnded = true;
    response.reject(threadExitedError());
  });
  await response.promise;
  return {
    /** Makes one plan at a time. Throws `PlanningFailed` if the thread runs out of memory or exits. */
    async compute(task: Task): Promise<Plan> {
      if (hasEnded) throw threadExitedError();
      response = Promise.withResolvers();
      worker.postMessage(task);
      const message = await response.promise;
      if (message.kind === 'Planned') return message.plan;
      throw message.kind === 'Failed' ? message.error : new Error(`The thread said ${message.kind} twice.`);
    },
    end: () => void worker.terminate(),
  };
}

function threadExitedError(): OperatorError {
  return new OperatorError(
    'PlanningFailed',
    'The planning thread exited unexpectedly; planning will be retried.',
  );
}

function explainError(error: unknown, heapMib: number): unknown {
  const isMemory = error instanceof Error && 'code' in error && error.code === 'ERR_WORKER_OUT_OF_MEMORY';
  if (!isMemory) return error;
  const message = `The plan for this cluster takes more than ${heapMib} MiB of memory: raise the memory limit of the operator's container.`;
  return new OperatorError('PlanningFailed', message, { cause: error });
}
