import { once } from 'node:events';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, type RequestOptions, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

/** What the programs on the nodes know of the simulated cluster. */
export interface SimulatedNodes {
  readonly urls: Readonly<Record<string, string>>;
  readonly addresses: Readonly<Record<string, string>>;
  readonly ca: string;
  /** The password of root@pam. */
  readonly password: string;
}

type Texts = Readonly<Record<string, string>>;

interface Answer {
  readonly status: number;
  readonly data: unknown;
  readonly message: string;
  readonly errors: Texts;
}

const LOGIN = '/access/ticket';
/** Requests that are safe to repeat share connections, because a TLS handshake costs more than the rest of a call. */
const KEPT = new Agent({ keepAlive: true });

/** @param folder The directory with the nodes' programs and their files. */
export function readNodes(folder: string): SimulatedNodes {
  return JSON.parse(readFileSync(join(folder, 'nodes.json'), 'utf8'));
}

/** Logs in to a node as root@pam, and returns a function that calls the node's API. */
export async function logIn(folder: string, node: string) {
  const { urls, ca, password } = readNodes(folder);

  async function ask(method: string, path: string, parameters: Texts, headers: Texts): Promise<Answer> {
    const form = new URLSearchParams(parameters).toString();
    const encoded = path.split('/').map(encodeURIComponent).join('/');
    const hasBody = method === 'POST' || method === 'PUT';
    const query = !hasBody && form !== '' ? `?${form}` : '';
    const options = {
      method,
      ca,
      agent: method === 'GET' || path === LOGIN ? KEPT : false,
      headers: {
        ...headers,
        ...(hasBody ? { 'content-type': 'application/x-www-form-urlencoded' } : {}),
      },
    };
    const response = await send(`${urls[node]}/api2/json${encoded}${query}`, options, hasBody ? form : '');
    const {
      data = null,
      message = response.statusMessage,
      errors = {},
    } = JSON.parse((await text(response)) || '{}');
    // Store the simulated time for the fake `date`.
    const clock = join(folder, `clock-${process.pid}`);
    writeFileSync(clock, String(Date.parse(response.headers.date ?? '') / 1_000));
    renameSync(clock, join(folder, 'clock'));
    return { status: response.statusCode ?? 0, data, message: String(message).trim(), errors };
  }

  const { data } = await ask('POST', LOGIN, { username: 'root@pam', password }, {});
  const { ticket = '', CSRFPreventionToken: token = '' } = data as Texts;
  const session = { cookie: `PVEAuthCookie=${encodeURIComponent(ticket)}`, csrfpreventiontoken: token };
  return (method: string, path: string, parameters: Texts = {}) => ask(method, path, parameters, session);
}

async function send(url: string, options: RequestOptions, body: string): Promise<IncomingMessage> {
  const outgoing = request(url, options).end(body);
  try {
    const [response] = await once(outgoing, 'response');
    return response;
  } catch (error) {
    // The node has closed an idle connection just as it was reused.
    if (outgoing.reusedSocket) return await send(url, options, body);
    throw error;
  }
}
