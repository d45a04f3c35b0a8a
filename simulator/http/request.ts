import type { IncomingMessage } from 'node:http';
import { ApiError } from '../endpoints/common/api-error.ts';
import type { Format } from './response.ts';

/** What the API reads of a request. An `IncomingMessage` is one, and so is a request that has no socket. */
export interface HttpRequest
  extends Pick<IncomingMessage, 'method' | 'url' | 'headers'>,
    AsyncIterable<Uint8Array> {}

const METHODS = ['GET', 'POST', 'PUT', 'DELETE'];
const MAX_BODY_BYTES = 512 * 1024;

/**
 * Rejects the requests that PVE rejects before authentication (docs/development/proxmox-api.md §1.2, §1.3).
 */
export function checkHead(request: HttpRequest): void {
  const method = request.method ?? '';
  if (!METHODS.includes(method))
    throw new ApiError(501, `method '${method}' not available`, { body: 'None' });
  if (/chunked/i.test(request.headers['transfer-encoding'] ?? '')) {
    throw new ApiError(501, 'chunked transfer encoding not supported', { body: 'Text' });
  }
}

/** Splits the URL into format, path and query. Throws when it is not below `/api2/json` or `/api2/extjs`. */
export function splitTarget(request: HttpRequest): {
  readonly format: Format;
  readonly path: string;
  readonly query: URLSearchParams;
} {
  const [target = '', query = ''] = splitOnce(request.url ?? '', '?');
  const match = /^\/api2\/([^/]+)(\/.*)?$/.exec(target);
  if (!match) throw new ApiError(500, `no such file '${target}'`, { body: 'Text' });
  const path = match[2] ?? '/';
  const format = match[1];
  if (format !== 'json' && format !== 'extjs') {
    throw new ApiError(501, `no such uri '${target}'`, { body: 'Text' });
  }
  return { format, path, query: new URLSearchParams(query) };
}

/** Reads the query and body parameters. Throws if the body is unexpected, too large or malformed. */
export async function readParameters(
  request: HttpRequest,
  query: URLSearchParams,
): Promise<Readonly<Record<string, unknown>>> {
  const fromQuery = collect(query);
  const length = Number(request.headers['content-length'] ?? 0);
  if (length === 0) return fromQuery;
  if (request.method !== 'POST' && request.method !== 'PUT') {
    throw new ApiError(501, `Unexpected content for method '${request.method}'`, { body: 'Text' });
  }
  if (length > MAX_BODY_BYTES) throw new ApiError(501, 'for data too large', { body: 'Text' });
  const type = request.headers['content-type'] ?? '';
  const isForm = /^application\/x-www-form-urlencoded\b/i.test(type);
  if (!isForm && !/^application\/json\b/i.test(type)) {
    throw new ApiError(506, `upload 'Content-Type '${type}' not implemented`, { body: 'Text' });
  }
  const body = await readBody(request);
  return { ...fromQuery, ...(isForm ? collect(new URLSearchParams(body)) : parseJson(body)) };
}

// Converts parameters to an object. A repeated parameter becomes an array, which validation later rejects.
function collect(parameters: URLSearchParams): Record<string, unknown> {
  return Object.fromEntries(
    [...new Set(parameters.keys())].map((name) => {
      const values = parameters.getAll(name);
      return [name, values.length > 1 ? values : values[0]];
    }),
  );
}

async function readBody(request: HttpRequest): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks).toString('utf8');
}

function parseJson(body: string): Record<string, unknown> {
  let value: unknown;
  try {
    value = JSON.parse(body);
  } catch {
    throw new ApiError(500, 'malformed JSON string in request body\n');
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new ApiError(500, 'JSON request body must be an object\n');
  }
  return { ...value };
}

function splitOnce(text: string, separator: string): string[] {
  const index = text.indexOf(separator);
  return index < 0 ? [text] : [text.slice(0, index), text.slice(index + 1)];
}
