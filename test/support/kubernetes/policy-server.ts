import type { IncomingMessage, ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { objectKey } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { Lease } from '../../../src/kubernetes/leader/lease.ts';
import type {
  StoredCluster,
  StoredMaintenance,
  StoredPolicy,
  StoredReport,
} from '../../../src/resources/kinds.ts';
import { merged } from './fake-api-client.ts';
import { type Answer, failure, serveOnLoopback } from './fake-api-server.ts';

export type Stored = StoredPolicy | StoredCluster | StoredMaintenance | StoredReport | Lease;

/**
 * A fake API server on loopback for our kinds and Leases: lists, watches, merge patches and access reviews.
 */
export interface PolicyServer {
  /** A kubeconfig whose context has the namespace `proxmox`. */
  readonly kubeconfig: string;
  /** `PATCH proxmox/lab`, or `PATCH nodemaintenances/proxmox/kernel`, in order. */
  readonly changes: string[];
  put(...objects: readonly Stored[]): void;
  read(key: string): StoredPolicy | undefined;
  readMaintenance(key: string): StoredMaintenance | undefined;
  /** Responds with 403 to matching requests: `GET all`, `GET proxmox`, `PATCH proxmox/lab`. */
  forbid(pattern: RegExp): void;
  /** Throttles the next matching requests, and either asks for an immediate retry or gives no retry time. */
  overload(pattern: RegExp, requests: number, says: 'again at once' | 'nothing'): void;
  /** Ends every overload. */
  recover(): void;
  close(): Promise<void>;
}

const KINDS: Readonly<Record<string, string>> = {
  balancepolicies: 'BalancePolicy',
  nodemaintenances: 'NodeMaintenance',
  guestreports: 'GuestReport',
  pveclusters: 'PveCluster',
  leases: 'Lease',
};

const PATH =
  /^\/apis\/(?:pve-cslb\.io\/v1alpha1|coordination\.k8s\.io\/v1)(?:\/namespaces\/([^/]+))?\/([a-z]+)(?:\/([^/]+))?$/;

export async function startPolicyServer(): Promise<PolicyServer> {
  const stored = new Map<string, Stored>();
  const changes: string[] = [];
  const forbidden: RegExp[] = [];
  const overloads: { readonly pattern: RegExp; requests: number; readonly status: number }[] = [];

  const watches = new Map<ServerResponse, (object: Stored) => boolean>();
  const isForbidden = (call: string) => forbidden.some((pattern) => pattern.test(call));
  let version = 0;

  function store(key: string, given: Stored): void {
    version += 1;
    const object = { ...given, metadata: { ...given.metadata, resourceVersion: String(version) } };
    stored.set(key, object);
    for (const [response, matches] of watches) if (matches(object)) response.write(watchEvent(object));
  }

  /** Returns the status and the body, or undefined after starting a watch. */
  async function answer(request: IncomingMessage, response: ServerResponse): Promise<Answer | undefined> {
    const { pathname, searchParams } = new URL(request.url ?? '/', 'http://127.0.0.1');
    if (pathname.endsWith('/selfsubjectaccessreviews')) {
      const { verb, resource, namespace } = JSON.parse(await text(request)).spec.resourceAttributes;
      const call = `${verb === 'list' ? 'GET' : 'PATCH'} ${prefixOf(resource)}${namespace || 'all'}`;
      return [201, { status: { allowed: !isForbidden(call) } }];
    }
    const [, namespace, plural, name] = PATH.exec(pathname) ?? [];
    const key = prefixOf(plural) + (name === undefined ? (namespace ?? 'all') : `${namespace}/${name}`);
    const call = `${request.method} ${key}`;
    if (isForbidden(call)) return failure(403, `${call} is forbidden`);
    const overload = overloads.find(({ pattern, requests }) => requests > 0 && pattern.test(call));
    if (overload) {
      overload.requests -= 1;
      return failure(overload.status, 'too many requests');
    }
    if (request.method === 'GET' && name === undefined) {
      const [label = '', value] = searchParams.get('labelSelector')?.split('=') ?? [];
      // A fixture without the label matches every selector.
      const matches = ({ kind, metadata }: Stored) =>
        (metadata.labels?.[label] ?? value) === value &&
        kind === KINDS[plural ?? ''] &&
        (namespace === undefined || metadata.namespace === namespace);
      const items = [...stored.values()].filter(matches);
      if (!searchParams.has('watch')) return [200, { metadata: { resourceVersion: String(version) }, items }];
      response.writeHead(200, { 'Content-Type': 'application/json' }).write(items.map(watchEvent).join(''));
      watches.set(response, matches);
      response.on('close', () => watches.delete(response));
      return undefined;
    }
    const object = stored.get(key);
    if (request.method !== 'PATCH' || !object) return failure(404, `${call}: not found`);
    changes.push(call);
    const changed = merged(object, JSON.parse(await text(request)));
    store(key, changed);
    return [200, changed];
  }

  return {
    ...(await serveOnLoopback(answer)),
    changes,
    put(...added) {
      for (const object of added) {
        const plural = Object.keys(KINDS).find((each) => KINDS[each] === object.kind);
        store(prefixOf(plural) + objectKey(object), object);
      }
    },
    read: (key) => stored.get(key) as StoredPolicy | undefined,
    readMaintenance: (key) => stored.get(`nodemaintenances/${key}`) as StoredMaintenance | undefined,
    forbid: (pattern) => void forbidden.push(pattern),
    overload(pattern, requests, says) {
      overloads.push({ pattern, requests, status: says === 'nothing' ? 503 : 429 });
    },
    recover: () => void overloads.splice(0),
  };
}

function prefixOf(plural: string | undefined): string {
  return plural === 'balancepolicies' ? '' : `${plural}/`;
}

function watchEvent(object: Stored): string {
  return `${JSON.stringify({ type: 'MODIFIED', object })}\n`;
}
