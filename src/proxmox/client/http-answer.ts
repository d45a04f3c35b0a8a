import type { X509Certificate } from 'node:crypto';
import { OperatorError } from '../../lib/errors.ts';
import { printableJson } from '../../lib/foreign-text.ts';
import type { ProxmoxAnswer } from '../answers/reader.ts';
import { ANYTHING, type AnswerOf, integer, matches, object, record, text } from '../answers/schema.ts';

/** The endpoint, method and path of a request. */
export interface RequestLine {
  readonly endpoint: string;
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
}

/** An HTTP response. It need not come from Proxmox VE. */
export interface HttpAnswer extends RequestLine {
  readonly status: number;
  readonly reason: string;
  readonly server: string | undefined;
  readonly contentType: string | undefined;
  /** `Date` header in milliseconds since the epoch. */
  readonly date: number | undefined;
  /** The certificate that the endpoint presented. TLS proves that it holds the key, even if untrusted. */
  readonly certificate?: X509Certificate | undefined;
  readonly body: string;
}

const envelopeSchema = object(
  { data: ANYTHING },
  { total: integer(0), message: text(), errors: record(text()) },
);

export function isSuccess({ status }: HttpAnswer): boolean {
  return status >= 200 && status < 300;
}

/** Parses the JSON envelope that wraps every PVE response. Returns undefined for any other body. */
export function envelopeOf(answer: HttpAnswer): AnswerOf<typeof envelopeSchema> | undefined {
  try {
    const json: unknown = JSON.parse(printableJson(answer.body));
    return matches(envelopeSchema, json) ? json : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Whether Proxmox VE itself sent the response, and not a proxy in front of it. PVE names itself in `Server`.
 * Its body is the JSON envelope, empty, or plain text without a content type for errors below the API layer
 * (docs/development/proxmox-api.md §1.6, §2.7, §3.5). A proxy puts its own name into `Server` or sends HTML.
 */
export function isFromProxmox(answer: HttpAnswer): boolean {
  if (answer.server !== undefined && !namesProxmox(answer)) return false;
  if (envelopeOf(answer)) return true;
  return answer.server !== undefined && (answer.body === '' || answer.contentType === undefined);
}

export function namesProxmox({ server }: HttpAnswer): boolean {
  return server?.startsWith('pve-api-daemon') ?? false;
}

/** The content of a 2xx response. Throws `UnexpectedAnswer` when it is not from PVE. */
export function contentOf(answer: HttpAnswer): ProxmoxAnswer {
  const envelope = envelopeOf(answer);
  if (!envelope) throw notProxmox(answer, bodyKind(answer));
  if (answer.date === undefined) {
    // Tasks and statistics must be compared with Proxmox's clock, and ours may differ.
    throw notProxmox(answer, 'it has no valid `Date` header');
  }
  const { data, total } = envelope;
  return {
    data,
    proxmoxTime: answer.date,
    ...(total === undefined ? {} : { total }),
    ...(answer.certificate && { certificate: answer.certificate }),
  };
}

export function notProxmox(answer: HttpAnswer, what: string): OperatorError {
  const { method, path, endpoint, status } = answer;
  return new OperatorError(
    'UnexpectedAnswer',
    `The response of ${endpoint} to ${method} ${path} (status ${status}) is not from Proxmox VE: ${what}. ` +
      'Check that the endpoint is a Proxmox VE host and that no proxy or login page is in between.',
  );
}

export function bodyKind(answer: HttpAnswer): string {
  if (answer.body === '') return 'it is empty';
  if (/^\s*</.test(answer.body)) return 'it is HTML';
  return /^\s*[{[]/.test(answer.body) ? 'its JSON is broken or has no `data`' : 'it is not JSON';
}
