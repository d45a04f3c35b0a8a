import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import type { ControllerObserver, EndedReconcile } from '../../kubernetes/runtime/controller.ts';
import { type Logger, withBugListener } from '../../lib/logger.ts';

/** The duration buckets of controller-runtime, in seconds. */
const BUCKETS = [
  0.005, 0.01, 0.025, 0.05, 0.1, 0.15, 0.2, 0.25, 0.3, 0.35, 0.4, 0.45, 0.5, 0.6, 0.7, 0.8, 0.9, 1, 1.25, 1.5,
  1.75, 2, 2.5, 3, 3.5, 4, 4.5, 5, 6, 7, 8, 9, 10, 15, 20, 25, 30, 40, 50, 60,
];
const RESULTS = ['success', 'error', 'requeue', 'requeue_after'] as const;

/** The failure counters by name, each with its help text and a predicate for the reconciles it counts. */
const FAILURES: Readonly<
  Record<string, readonly [help: string, counts: (ended: EndedReconcile) => boolean]>
> = {
  controller_runtime_reconcile_errors_total: [
    'How many reconciles have failed. Conflicting writes and stops do not count.',
    (ended) => resultOf(ended) === 'error',
  ],
  controller_runtime_terminal_reconcile_errors_total: [
    'How many reconciles have failed for a reason that only a person can fix.',
    ({ failure }) => failure === 'Stalled',
  ],
  controller_runtime_reconcile_timeouts_total: [
    'How many reconciles the operator has aborted because they took too long, for example on a very slow cluster.',
    ({ timedOut }) => timedOut,
  ],
};

/**
 * Registers the reconcile metrics, named as in controller-runtime.
 *
 * @param timedControllers The controllers that also get a histogram of durations, which takes 43 series each.
 */
export function registerReconcileMetrics(
  registry: Registry,
  controllers: readonly string[],
  timedControllers: readonly string[],
  workers: number,
): ControllerObserver {
  const common = { labelNames: ['controller'] as const, registers: [registry] };
  const total = new Counter({
    name: 'controller_runtime_reconcile_total',
    help: 'How many reconciles have ended, by result.',
    labelNames: ['controller', 'result'],
    registers: [registry],
  });
  const failures = Object.entries(FAILURES).map(([name, [help, counts]]) => ({
    counter: new Counter({ ...common, name, help }),
    counts,
  }));
  const active = new Gauge({
    ...common,
    name: 'controller_runtime_active_workers',
    help: 'How many reconciles are running.',
  });
  const maxConcurrent = new Gauge({
    ...common,
    name: 'controller_runtime_max_concurrent_reconciles',
    help: 'How many reconciles may run concurrently.',
  });
  const duration = new Histogram({
    ...common,
    name: 'controller_runtime_reconcile_time_seconds',
    help: 'How long reconciles took, in seconds.',
    buckets: BUCKETS,
  });
  for (const controller of controllers) {
    for (const result of RESULTS) total.inc({ controller, result }, 0);
    for (const { counter } of failures) counter.inc({ controller }, 0);
    active.set({ controller }, 0);
    maxConcurrent.set({ controller }, workers);
  }
  for (const controller of timedControllers) duration.zero({ controller });

  return {
    reconcileStarted: ({ controller }) => active.inc({ controller }),
    reconcileEnded(ended) {
      const { controller, milliseconds } = ended;
      active.dec({ controller });
      if (timedControllers.includes(controller)) duration.observe({ controller }, milliseconds / 1_000);
      total.inc({ controller, result: resultOf(ended) });
      for (const { counter, counts } of failures) if (counts(ended)) counter.inc({ controller });
    },
  };
}

/** Registers the counter of bugs. Returns a function that makes a logger count each bug that it logs. */
export function registerBugCounter(registry: Registry, controllers: readonly string[]) {
  const counter = new Counter({
    name: 'controller_runtime_reconcile_panics_total',
    help: 'How many unexpected errors, which are bugs, were logged. Those of background work count for balancepolicy.',
    labelNames: ['controller'],
    registers: [registry],
  });
  for (const controller of controllers) counter.inc({ controller }, 0);
  const count = ({ controller = 'balancepolicy' }: { controller?: string }) => counter.inc({ controller });
  return (logger: Logger) => withBugListener(logger, count);
}

function resultOf({ result, failure }: EndedReconcile): (typeof RESULTS)[number] {
  // Count expected failures as requeues: another client wrote first, or the operator is shutting down.
  if (failure === 'Conflict' || failure === 'CutShort') return 'requeue';
  if (failure !== undefined) return 'error';
  return result === 'Done' ? 'success' : 'requeue_after';
}
