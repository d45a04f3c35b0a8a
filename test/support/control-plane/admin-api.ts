import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';

/**
 * An administrator's API client for objects of any kind. A call takes a hundredth of kubectl's CPU time, so
 * tests only use kubectl when they test it.
 */
export interface AdminApi {
  /** Sends a request, and resolves for any response status. */
  ask(question: AdminApiRequest): Promise<AdminApiResponse>;
  /** Returns the response body. Throws if the response is an error or has warnings. */
  call<T>(question: AdminApiRequest): Promise<T>;
  /** Throws when there is no such object. */
  read<T>(apiVersion: string, kind: string, namespace: string, name: string): Promise<T>;
  /** Returns the object as the server stored it. */
  create<T>(object: ApiObject): Promise<T>;
  /** A server-side apply. Returns the object as the server stored it, or would store it. */
  apply<T>(object: ApiObject, options: ApplyOptions): Promise<T>;
  /** A finalizer may keep the object for a while. */
  delete(apiVersion: string, kind: string, namespace: string, name: string): Promise<void>;
  /** A new token of a ServiceAccount. `spec` is that of a TokenRequest. */
  tokenFor(namespace: string, serviceAccount: string, spec: object): Promise<string>;
  /** Where objects of a kind are: `/api/v1/namespaces/default/pods`. */
  pathOf(apiVersion: string, kind: string, namespace?: string): Promise<string>;
  close(): void;
}

export interface AdminApiRequest {
  readonly method: string;
  readonly path: string;
  /** JSON, or text that is sent as it is. */
  readonly body?: object | string;
  readonly contentType?: string;
  readonly accept?: string;
}

export interface AdminApiResponse {
  readonly status: number;
  readonly text: string;
  /** Warnings, such as for a deprecated field, which kubectl would print to stderr. */
  readonly warnings: readonly string[];
}

/** The minimum fields needed to create an object. */
export interface ApiObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata?: { readonly name?: string; readonly namespace?: string };
}

export interface ApplyOptions {
  readonly fieldManager: string;
  /** Takes ownership of other managers' fields instead of reporting a conflict. */
  readonly force?: boolean;
  /** Stores nothing. */
  readonly dryRun?: boolean;
}

interface ApiResource {
  readonly name: string;
  readonly kind: string;
  readonly namespaced: boolean;
}

/** Returns an error response's message, as kubectl would print it. */
export function messageOf({ text }: AdminApiResponse): string {
  return text.startsWith('{') ? (JSON.parse(text).message ?? text) : text;
}

/** @param certificateAuthority path of a PEM file that is there once the server is ready */
export function createAdminApi(server: {
  readonly url: string;
  readonly certificateAuthority: string;
  readonly token: string;
}): AdminApi {
  let agent: Agent | undefined;

  async function ask(question: AdminApiRequest): Promise<AdminApiResponse> {
    const { method, path, body, contentType = 'application/json', accept = 'application/json' } = question;
    // A test that blocks the event loop for minutes would reuse a connection that the server has closed.
    agent ??= new Agent({ keepAlive: false, ca: readFileSync(server.certificateAuthority) });
    const outgoing = request(`${server.url}${path}`, {
      method,
      agent,
      headers: { authorization: `Bearer ${server.token}`, 'content-type': contentType, accept },
    });
    outgoing.end(typeof body === 'object' ? JSON.stringify(body) : body);
    const [answer]: IncomingMessage[] = await once(outgoing, 'response');
    if (!answer) throw new Error('A response event came without a response.');
    return {
      status: answer.statusCode ?? 0,
      text: await text(answer),
      warnings: answer.headersDistinct.warning ?? [],
    };
  }

  async function call<T>(question: AdminApiRequest): Promise<T> {
    const answer = await ask(question);
    const { status, warnings } = answer;
    if (status >= 200 && status < 300 && warnings.length === 0) return JSON.parse(answer.text);
    const problem = [...warnings, messageOf(answer)].join('\n');
    throw new Error(`${question.method} ${question.path} is ${status}: ${problem}`);
  }

  async function pathOf(apiVersion: string, kind: string, namespace?: string): Promise<string> {
    const root = `/${apiVersion.includes('/') ? 'apis' : 'api'}/${apiVersion}`;
    const { resources } = await call<{ readonly resources: readonly ApiResource[] }>({
      method: 'GET',
      path: root,
    });
    const found = resources.find((resource) => resource.kind === kind && !resource.name.includes('/'));
    if (!found) throw new Error(`The API server has no kind ${kind} in ${apiVersion}.`);
    const scope = found.namespaced ? `/namespaces/${namespace ?? 'default'}` : '';
    return `${root}${scope}/${found.name}`;
  }

  return {
    ask,
    call,
    pathOf,
    async read(apiVersion, kind, namespace, name) {
      return call({ method: 'GET', path: `${await pathOf(apiVersion, kind, namespace)}/${name}` });
    },
    async create(object) {
      const { apiVersion, kind, metadata } = object;
      return call({
        method: 'POST',
        path: `${await pathOf(apiVersion, kind, metadata?.namespace)}?fieldValidation=Strict`,
        body: object,
      });
    },
    async apply(object, { fieldManager, force = false, dryRun = false }) {
      const { apiVersion, kind, metadata } = object;
      const path = await pathOf(apiVersion, kind, metadata?.namespace);
      const query = new URLSearchParams({ fieldManager, force: String(force), fieldValidation: 'Strict' });
      if (dryRun) query.set('dryRun', 'All');
      return call({
        method: 'PATCH',
        path: `${path}/${metadata?.name}?${query}`,
        contentType: 'application/apply-patch+yaml',
        body: object,
      });
    },
    async delete(apiVersion, kind, namespace, name) {
      await call({ method: 'DELETE', path: `${await pathOf(apiVersion, kind, namespace)}/${name}` });
    },
    async tokenFor(namespace, serviceAccount, spec) {
      const { status } = await call<{ readonly status: { readonly token: string } }>({
        method: 'POST',
        path: `/api/v1/namespaces/${namespace}/serviceaccounts/${serviceAccount}/token`,
        body: {
          apiVersion: 'authentication.k8s.io/v1',
          kind: 'TokenRequest',
          spec: { audiences: [], ...spec },
        },
      });
      return status.token;
    },
    close: () => agent?.destroy(),
  };
}
