import type { ApiClient } from '../../../src/kubernetes/client/api-client.ts';
import { OperatorError } from '../../../src/lib/errors.ts';
import { fieldsOf } from '../../../src/lib/fields.ts';
import type { ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { apiError } from '../kubernetes/fake-api-client.ts';
import type { PolicyWorld } from '../policies/policy-world.ts';

/** Makes single reads of a world fail, go stale or come back partial. */

export interface Read {
  /** `readShutdownImpact`, or `list Node` for Kubernetes. */
  readonly name: string;
  readonly isKubernetes: boolean;
  /** Equal for calls with the same arguments. */
  readonly key: string;
}

export type Interceptor = (read: Read, response: unknown) => unknown;

const NO_READS = ['startMigration', 'rebootNode', 'startGuests', 'takeRebootLock', 'releaseRebootLock'];

/** Passes every successful read through the interceptor. New reads of the port are included automatically. */
export function interceptReads({ proxmox, api }: PolicyWorld, intercept: Interceptor): void {
  function wrap(target: object, method: string): void {
    const original = Reflect.get(target, method);
    Reflect.set(target, method, (...call: unknown[]) => {
      const result: unknown = original(...call);
      if (!(result instanceof Promise)) return result;
      const isKubernetes = target === api;
      const name = isKubernetes ? `${method} ${fieldsOf(call[0]).kind}` : method;
      return result.then((response) =>
        intercept({ name, isKubernetes, key: JSON.stringify(call) }, response),
      );
    });
  }
  for (const [method, member] of Object.entries(proxmox))
    if (typeof member === 'function' && !NO_READS.includes(method)) wrap(proxmox, method);
  for (const method of ['get', 'list']) wrap(api, method);
}

/** The read, its true response, and its earlier responses from oldest to newest. */
type Fault = (read: Read, response: never, earlier: readonly unknown[]) => unknown;
type ResponseOf<K extends 'readInventory' | 'readShutdownImpact'> = Awaited<ReturnType<ProxmoxCluster[K]>>;

const failWith =
  (code: 'Unreachable' | 'ServerError', status: number): Fault =>
  ({ name, isKubernetes }) => {
    throw isKubernetes ? apiError(status) : new OperatorError(code, `${name} failed`);
  };

const COMMON: Readonly<Record<string, Fault>> = {
  'is unavailable': failWith('Unreachable', 503),
  'is rejected': failWith('ServerError', 403),
  // A response with a timestamp may be of any age. The others lag by one read only, because no client could
  // detect their age.
  'is stale': (_, response, earlier) => {
    if (earlier.length === 0) return response;
    return 'proxmoxTime' in fieldsOf(response) ? earlier[0] : earlier.at(-1);
  },
};

function withCluster(
  change: (cluster: ResponseOf<'readInventory'>['cluster']) => Partial<typeof cluster>,
): Fault {
  return (_, inventory: ResponseOf<'readInventory'>) => ({
    ...inventory,
    cluster: { ...inventory.cluster, ...change(inventory.cluster) },
  });
}

const UNREADABLE = { kind: 'Unreadable', detail: 'timeout' } as const;

const PARTIAL: Readonly<Record<string, Readonly<Record<string, Fault>>>> = {
  readInventory: {
    'lacks the pools': (_, inventory: object) => ({ ...inventory, pools: [] }),
    'lacks the stopped guests': withCluster(({ guests }) => ({
      guests: guests.filter(({ status }) => status !== 'stopped'),
    })),
    'lacks the state of guests': withCluster(({ guests }) => ({
      guests: [],
      unreadable: guests.map(({ vmid, node }) => ({ vmid, node, detail: 'no statistics' })),
    })),
    'lacks the state of nodes': withCluster(({ nodes }) => ({
      nodes: nodes.map(({ name }) => ({
        name,
        uptimeSeconds: 0,
        availability: 'Unknown',
        detail: 'timeout',
      })),
    })),
  },
  readShutdownImpact: {
    'lacks Ceph': (_, stake: ResponseOf<'readShutdownImpact'>) => ({ ...stake, ceph: UNREADABLE }),
    'lacks the votes': (_, stake: ResponseOf<'readShutdownImpact'>) => ({ ...stake, quorum: UNREADABLE }),
  },
  readSystemUuid: { 'lacks the UUID': () => undefined },
  readVirtualMachines: { 'lacks the guests': () => [] },
};

const PARTIAL_LIST: Readonly<Record<string, Fault>> = {
  'ends after an empty first page': ({ key }, page: Awaited<ReturnType<ApiClient['list']>>) => {
    if (key.includes('"continue"')) throw apiError(410);
    return { ...page, items: [], continue: '0' };
  },
};

/** The faults that a read can have, by their description. */
export function faultsOf(name: string): Readonly<Record<string, Fault>> {
  return { ...COMMON, ...PARTIAL[name], ...(name.startsWith('list ') && PARTIAL_LIST) };
}
