import type { IncomingMessage, ServerResponse } from 'node:http';
import { deflateSync, gzipSync } from 'node:zlib';

import type { ApiError } from '../endpoints/common/api-error.ts';
import { hasChanges, isPaged } from '../endpoints/common/route.ts';

export interface ApiResponse {
  readonly status: number;
  readonly reason: string;
  readonly contentType: string | undefined;
  readonly body: string | undefined;
}

const JSON_TYPE = 'application/json;charset=UTF-8';
const COMPRESSION_THRESHOLD_BYTES = 1024;

/** The response envelope. `extjs` always uses status 200 and puts errors into the body. */
export type Format = 'json' | 'extjs';

export function success(result: unknown, format: Format): ApiResponse {
  const envelope = { ...contentOf(result), ...(format === 'extjs' ? { success: 1 } : {}) };
  return { status: 200, reason: 'OK', contentType: JSON_TYPE, body: JSON.stringify(envelope) };
}

function contentOf(result: unknown): object {
  if (isPaged(result)) return { data: result.page, ...(result.total > 0 ? { total: result.total } : {}) };
  return hasChanges(result) ? result : { data: result };
}

export function failure(error: ApiError, format: Format): ApiResponse {
  const reason = error.message.split('\n')[0] ?? '';
  const { status } = error;
  if (error.body === 'None') return { status, reason, contentType: undefined, body: undefined };
  if (error.body === 'Text') return { status, reason, contentType: undefined, body: error.message };
  const content = {
    data: null,
    message: error.message,
    ...(error.errors === undefined ? {} : { errors: error.errors }),
  };
  if (format === 'json') return { status, reason, contentType: JSON_TYPE, body: JSON.stringify(content) };
  const body = JSON.stringify({ ...content, success: 0, status: String(status) });
  return { status: 200, reason: 'OK', contentType: JSON_TYPE, body };
}

/**
 * Writes the same headers and body as pveproxy (docs/development/proxmox-api.md §1.6 to §1.8). `now` is the
 * simulated time.
 */
export function send(
  request: IncomingMessage,
  response: ServerResponse,
  apiResponse: ApiResponse,
  options: { readonly now: number; readonly close: boolean },
): void {
  const date = new Date(options.now).toUTCString();
  const plain = apiResponse.body === undefined ? undefined : Buffer.from(apiResponse.body);
  const encoding = plain && apiResponse.status === 200 ? encodingOf(request, plain) : undefined;
  const body = plain && encoding ? compress(encoding, plain) : plain;
  // Suppress Node.js's automatic headers. It would send the real time as `Date`, and add a length header even
  // to a response without a body.
  response.sendDate = false;
  if (!body) {
    response.removeHeader('Content-Length');
    response.removeHeader('Transfer-Encoding');
  }
  const headers = [
    ['Cache-Control', 'max-age=0'],
    ['Connection', options.close ? 'close' : 'Keep-Alive'],
    ['Date', date],
    ['Pragma', 'no-cache'],
    ['Server', 'pve-api-daemon/3.0'],
    ...(body ? [['Content-Length', String(body.length)]] : []),
    ...(encoding ? [['Content-Encoding', encoding]] : []),
    ...(apiResponse.contentType ? [['Content-Type', apiResponse.contentType]] : []),
    ['Expires', date],
  ];
  response.writeHead(apiResponse.status, apiResponse.reason, headers.flat());
  response.end(body);
}

function encodingOf(request: IncomingMessage, body: Buffer): 'gzip' | 'deflate' | undefined {
  if (body.length <= COMPRESSION_THRESHOLD_BYTES) return undefined;
  const accepted = String(request.headers['accept-encoding'] ?? '');
  if (/\bgzip\b/.test(accepted)) return 'gzip';
  return /\bdeflate\b/.test(accepted) ? 'deflate' : undefined;
}

function compress(encoding: 'gzip' | 'deflate', body: Buffer): Buffer {
  return encoding === 'gzip' ? gzipSync(body) : deflateSync(body);
}
