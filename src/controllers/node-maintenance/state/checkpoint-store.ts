import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import {
  type KubernetesObject,
  type NamespacedName,
  objectKey,
  parseKey,
} from '../../../kubernetes/client/kubernetes-object.ts';
import { isOperatorError, OperatorError } from '../../../lib/errors.ts';
import { type Fields, fieldsOf } from '../../../lib/fields.ts';
import type { Logger } from '../../../lib/logger.ts';
import { CONFIG_MAPS, type StoredMaintenance } from '../../../resources/kinds.ts';
import { type Checkpoint, parseCheckpoint } from './checkpoint.ts';

/**
 * Keeps the checkpoints of maintenances in memory, and copies them to a ConfigMap in the operator's
 * namespace. The ConfigMap has the key `UID.json` for each checkpoint, and `UID.txt` for its problem. A failed
 * request is logged and repeated by `sync`. It never blocks a maintenance, because roles that users have
 * written for earlier releases lack the permission.
 */

export interface CheckpointOptions {
  readonly client: Pick<ApiClient, 'get' | 'patch'>;
  /** The ConfigMap that stores the checkpoints. Without it, they are lost when the operator restarts. */
  readonly checkpointConfigMap?: NamespacedName | undefined;
  readonly logger: Logger;
}

/** The size limit for one namespace's checkpoints, so that no tenant fills the ConfigMap's 1 MiB. */
const MAX_NAMESPACE_BYTES = 128 * 1024;

export type CheckpointStore = ReturnType<typeof createCheckpointStore>;

export function createCheckpointStore({ client, checkpointConfigMap: configMap, logger }: CheckpointOptions) {
  /** The checkpoints by the maintenance's `namespace/name`. */
  const checkpoints = new Map<string, Checkpoint>();
  /** The entries that the ConfigMap has. A value is undefined if its last write got no response. */
  const written = new Map<string, string | undefined>();
  const loadHandlers: ((key: string) => void)[] = [];
  let isLoaded = false;
  let lastWarning: string | undefined;
  let lastRequest: Promise<unknown> = Promise.resolve();

  /** Runs requests one at a time. Returns undefined if there is no ConfigMap or the request fails. */
  async function request<T>(signal: AbortSignal, send: (name: NamespacedName) => Promise<T>) {
    if (!configMap) return undefined;
    const result = lastRequest.then(() => send(configMap));
    lastRequest = result.catch(() => undefined);
    try {
      return await result;
    } catch (error) {
      if (signal.aborted || !isOperatorError(error)) throw error;
      warn(error.message);
      return undefined;
    }
  }

  function warn(detail: string): void {
    if (detail !== lastWarning)
      logger.warn({ detail }, 'Checkpoints of maintenances may not survive a restart');
    lastWarning = detail;
  }

  async function readData({ namespace, name }: NamespacedName, signal: AbortSignal): Promise<Fields> {
    const object = await client.get<KubernetesObject & Fields>(CONFIG_MAPS, namespace, name, signal);
    if (object) return fieldsOf(object.data);
    const command = `kubectl create configmap ${name} --namespace ${namespace}`;
    throw new OperatorError('ObjectGone', `The ConfigMap does not exist: run \`${command}\`.`);
  }

  async function load(name: NamespacedName, signal: AbortSignal): Promise<void> {
    if (isLoaded) return;
    const data = await readData(name, signal);
    isLoaded = true;
    for (const entry of Object.keys(data).filter((each) => each.endsWith('.json'))) {
      const maintenance = parseCheckpoint(String(data[entry]));
      if (!maintenance || entry !== entryNames(maintenance).json) {
        warn(`The key ${entry} of the ConfigMap ${name.name} is not a checkpoint, and is left as it is.`);
        continue;
      }
      const problem = data[entryNames(maintenance).text];
      const checkpoint = { maintenance, problem: typeof problem === 'string' ? problem : undefined };
      for (const [each, value] of entriesOf(checkpoint)) written.set(each, value);
      const key = objectKey(maintenance);
      if (!checkpoints.has(key)) checkpoints.set(key, checkpoint);
      for (const handler of loadHandlers) handler(key);
    }
  }

  async function flush(name: NamespacedName, signal: AbortSignal): Promise<void> {
    const wanted = new Map([...checkpoints.values()].flatMap(entriesOf));
    const changed = [...new Set([...wanted.keys(), ...written.keys()])].filter(
      (entry) => !wanted.has(entry) || wanted.get(entry) !== written.get(entry),
    );
    if (changed.length === 0) return;
    const data = Object.fromEntries(changed.map((entry) => [entry, wanted.get(entry) ?? null]));
    try {
      await client.patch(CONFIG_MAPS, name, { data }, signal);
    } catch (error) {
      const wasRejected = isOperatorError(error, 'ApiServerRefused', 'ObjectGone');
      if (!wasRejected) for (const entry of changed) written.set(entry, undefined);
      throw error;
    }
    lastWarning = undefined;
    for (const entry of changed) {
      if (wanted.has(entry)) written.set(entry, wanted.get(entry));
      else written.delete(entry);
    }
  }

  function fits(key: string, checkpoint: Checkpoint): boolean {
    const { namespace } = parseKey(key);
    const others = [...checkpoints].filter(
      ([each]) => each !== key && parseKey(each).namespace === namespace,
    );
    const text = JSON.stringify([checkpoint, ...others.map(([, each]) => each)].map(entriesOf));
    if (Buffer.byteLength(text) <= MAX_NAMESPACE_BYTES) return true;
    warn(`The checkpoints of the namespace '${namespace}' exceed ${MAX_NAMESPACE_BYTES / 1024} KiB.`);
    return false;
  }

  return {
    get: (key: string) => checkpoints.get(key),
    list: (): readonly Checkpoint[] => [...checkpoints.values()],

    /** Calls `handler` with the key of each checkpoint that has been, or is later, read from the ConfigMap. */
    onLoad(handler: (key: string) => void): void {
      loadHandlers.push(handler);
      for (const key of checkpoints.keys()) handler(key);
    },

    /** Reads the ConfigMap unless that has succeeded before, and repeats failed writes. */
    async sync(signal: AbortSignal): Promise<void> {
      await request(signal, async (name) => {
        await load(name, signal);
        await flush(name, signal);
      });
    },

    /** Stores a checkpoint, or removes it if `checkpoint` is undefined. Writes only if it has changed. */
    async save(key: string, checkpoint: Checkpoint | undefined, signal: AbortSignal): Promise<void> {
      const [before, after] = [checkpoints.get(key), checkpoint].map(
        (each) => each && entriesOf(each).join(),
      );
      if (before === after) return;
      if (checkpoint && fits(key, checkpoint)) checkpoints.set(key, checkpoint);
      else checkpoints.delete(key);
      await request(signal, (name) => flush(name, signal));
    },

    /** Whether a user has removed the checkpoint from the ConfigMap. False if that cannot be read. */
    async isDismissed({ maintenance }: Checkpoint, signal: AbortSignal): Promise<boolean> {
      const { json } = entryNames(maintenance);
      const isRemoved = async (name: NamespacedName) =>
        written.get(json) !== undefined && !(json in (await readData(name, signal)));
      return (await request(signal, isRemoved)) ?? false;
    },

    /** Explains how to end the report of a checkpoint's problem. */
    howToDismiss(maintenance: StoredMaintenance): string {
      const { json } = entryNames(maintenance);
      if (!configMap || !written.has(json)) return 'A restart of the operator ends this report.';
      const patch = JSON.stringify({ data: { [json]: null } });
      return `To end this report: \`kubectl patch -n ${configMap.namespace} configmap ${configMap.name} --type merge -p '${patch}'\`.`;
    },
  };
}

function entryNames({ metadata: { uid } }: StoredMaintenance) {
  return { json: `${uid}.json`, text: `${uid}.txt` };
}

/** Returns a checkpoint's ConfigMap entries. The problem is plain text, so that its commands can be pasted. */
function entriesOf({ maintenance, problem }: Checkpoint): readonly (readonly [string, string])[] {
  const { json, text } = entryNames(maintenance);
  return [[json, JSON.stringify(maintenance)], ...(problem === undefined ? [] : [[text, problem] as const])];
}
