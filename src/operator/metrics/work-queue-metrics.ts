import { Counter, Histogram, type Registry } from 'prom-client';
import { parseKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { WorkQueueObserver } from '../../kubernetes/runtime/work-queue.ts';
import type { Clock } from '../../lib/clock.ts';
import { sum } from '../../lib/collections.ts';
import { registerGauges } from './read-gauge.ts';

/** Powers of ten from 10 ns to 1000 s, the same as in controller-runtime. */
const BUCKETS = Array.from({ length: 12 }, (_, power) => 10 ** (power - 8));
const LABELS = ['name', 'controller'] as const;

/**
 * Registers the work queue metrics, named as in client-go and controller-runtime. Returns a function that
 * creates the observer for a named queue.
 */
export function registerWorkQueueMetrics(
  registry: Registry,
  names: readonly string[],
  clock: Clock,
): (name: string) => WorkQueueObserver {
  const common = { labelNames: LABELS, registers: [registry] };
  const adds = new Counter({
    ...common,
    name: 'workqueue_adds_total',
    help: 'How many times an object was added to the queue.',
  });
  const retries = new Counter({
    ...common,
    name: 'workqueue_retries_total',
    help: 'How many times an object was requeued after a failure.',
  });
  const waited = new Histogram({
    ...common,
    name: 'workqueue_queue_duration_seconds',
    help: 'How long objects waited in the queue, in seconds.',
    buckets: BUCKETS,
  });
  const worked = new Histogram({
    ...common,
    name: 'workqueue_work_duration_seconds',
    help: 'How long it took to reconcile an object from the queue, in seconds.',
    buckets: BUCKETS,
  });
  const queues = new Map(names.map((name) => [name, newQueue(name)]));
  for (const { labels } of queues.values()) {
    adds.inc(labels, 0);
    retries.inc(labels, 0);
    waited.zero(labels);
    worked.zero(labels);
  }
  const secondsSince = (time = clock.monotonic()) => (clock.monotonic() - time) / 1_000;
  /** Returns a gauge reader that aggregates the ages of the running reconciles. */
  const running = (aggregate: (ages: readonly number[]) => number) => () =>
    [...queues.values()].map(({ labels, taken }) => ({
      labels,
      value: aggregate([...taken.values()].map((since) => secondsSince(since))),
    }));
  registerGauges(registry, {
    workqueue_depth: {
      help: 'How many objects wait in the queue.',
      labels: LABELS,
      read: () => [...queues.values()].map(({ labels, added }) => ({ labels, value: added.size })),
    },
    workqueue_unfinished_work_seconds: {
      help: 'The total age of all running reconciles, in seconds.',
      labels: LABELS,
      read: running(sum),
    },
    workqueue_longest_running_processor_seconds: {
      help: 'The age of the oldest running reconcile, in seconds.',
      labels: LABELS,
      read: running((ages) => Math.max(0, ...ages)),
    },
    // This gauge shows when a namespace's objects wait because the namespace has used up its quota of
    // workers.
    pve_cslb_queue_oldest_seconds: {
      help: 'The longest time that an object of the namespace has waited for its turn so far, in seconds. Absent when none waits.',
      labels: ['controller', 'namespace'],
      read: () =>
        [...queues].flatMap(([controller, { added }]) => {
          const waiting = Map.groupBy(added, ([key]) => parseKey(key).namespace);
          return [...waiting].map(([namespace, [first]]) => ({
            labels: { controller, namespace },
            value: secondsSince(first?.[1]),
          }));
        }),
    },
  });

  return (name) => {
    const { labels, added, taken } = queues.get(name) ?? newQueue(name);
    return {
      added(key) {
        added.set(key, clock.monotonic());
        adds.inc(labels);
      },
      taken(key) {
        waited.observe(labels, secondsSince(added.get(key)));
        added.delete(key);
        taken.set(key, clock.monotonic());
      },
      done(key) {
        worked.observe(labels, secondsSince(taken.get(key)));
        taken.delete(key);
      },
      retried: () => retries.inc(labels),
    };
  };
}

/**
 * Creates the state of one queue. `added` and `taken` map each object key to the monotonic time at which it
 * was enqueued or dequeued, oldest first.
 */
function newQueue(name: string) {
  const labels = { name, controller: name };
  return { labels, added: new Map<string, number>(), taken: new Map<string, number>() };
}
