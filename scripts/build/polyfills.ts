// Adds the functions that the program and its packages need and Node 20 lacks. esbuild injects this file
// into every entry point, including the worker thread's.

function provide(target: object, name: string, value: unknown): void {
  if (!(name in target)) Object.defineProperty(target, name, { value, writable: true, configurable: true });
}

function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T, index: number) => K): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  let index = 0;
  for (const item of items) {
    const key = keyOf(item, index++);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

provide(Map, 'groupBy', groupBy);

provide(Object, 'groupBy', <T>(items: Iterable<T>, keyOf: (item: T, index: number) => string) =>
  Object.setPrototypeOf(Object.fromEntries(groupBy(items, keyOf)), null),
);

provide(Promise, 'withResolvers', () => {
  let resolvers = {};
  const promise = new Promise((resolve, reject) => {
    resolvers = { resolve, reject };
  });
  return { promise, ...resolvers };
});

// The process's CPU time includes the thread's, so a plan never exceeds its CPU limit.
provide(process, 'threadCpuUsage', process.cpuUsage);

// undici marks its Headers objects as uncloneable, and the program never clones one. The call is optional
// because an unsupported Node has to get as far as the version check.
provide(process.getBuiltinModule?.('node:worker_threads') ?? {}, 'markAsUncloneable', () => undefined);

// Concurrent requests share one AbortSignal. Node 20 prints a leak warning at its eleventh listener, whereas
// later versions have no limit for signals.
if (process.versions.node.startsWith('20.')) process.getBuiltinModule?.('node:events').setMaxListeners(0);
