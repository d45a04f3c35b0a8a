import type { ApiClient } from '../../src/kubernetes/client/api-client.ts';
import {
  type KubernetesObject,
  type NamespacedName,
  objectKey,
} from '../../src/kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../src/kubernetes/client/resource-kind.ts';
import { createReflector } from '../../src/kubernetes/runtime/reflector.ts';
import { systemClock } from '../../src/lib/clock.ts';
import { silentLogger } from '../../src/lib/logger.ts';

/** One object of the API server, followed as `kubectl get --watch` follows it. */
export interface ObjectWatch<T> {
  /** The last known state; undefined until the object is known. */
  current(): T | undefined;
  onChange(handler: (object: T) => void): void;
  /**
   * Resolves with the object as soon as it meets the condition. Rejects with the signal's reason when the
   * signal aborts.
   */
  until(condition: (object: T) => boolean, signal: AbortSignal): Promise<T>;
}

export function watchObject<T extends KubernetesObject>(
  client: ApiClient,
  kind: ResourceKind,
  { namespace, name }: NamespacedName,
  signal: AbortSignal,
): ObjectWatch<T> {
  const reflector = createReflector<T>({
    client,
    kind,
    namespace,
    clock: systemClock,
    logger: silentLogger,
  });
  const handlers = new Set<(object: T) => void>();
  reflector.onChange(({ object }) => {
    if (object.metadata.name !== name) return;
    for (const handler of handlers) handler(object);
  });
  reflector.start(signal);
  const current = () => reflector.get(objectKey({ metadata: { namespace, name } }));

  return {
    current,
    onChange: (handler) => handlers.add(handler),
    until: (condition, waiting) => firstMatch({ handlers, known: current() }, condition, waiting),
  };
}

function firstMatch<T>(
  { handlers, known }: { readonly handlers: Set<(object: T) => void>; readonly known: T | undefined },
  condition: (object: T) => boolean,
  waiting: AbortSignal,
): Promise<T> {
  return new Promise((resolve, reject) => {
    function end(): void {
      handlers.delete(check);
      waiting.removeEventListener('abort', abort);
    }
    function check(object: T): void {
      try {
        if (!condition(object)) return;
        resolve(object);
      } catch (error) {
        reject(error);
      }
      end();
    }
    function abort(): void {
      end();
      reject(waiting.reason);
    }
    handlers.add(check);
    waiting.addEventListener('abort', abort, { once: true });
    if (waiting.aborted) abort();
    else if (known) check(known);
  });
}
