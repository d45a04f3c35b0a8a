import type { X509Certificate } from 'node:crypto';
import { OperatorError } from '../../lib/errors.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { oneLine } from '../../lib/text/untrusted-text.ts';
import { parseProxmoxJson } from '../responses/parse-json.ts';
import type { ProxmoxResponse } from '../responses/reader.ts';
import { ANYTHING, type Infer, integer, matches, object, record, text } from '../responses/schema.ts';
import type { Redaction } from './redaction.ts';

/** The endpoint, method and path of a request. */
export interface RequestLine {
  readonly endpoint: string;
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
}

/** An HTTP response. It need not come from Proxmox VE. */
export interface HttpResponse extends RequestLine {
  readonly status: number;
  readonly reason: string;
  readonly server: string | undefined;
  readonly contentType: string | undefined;
  /** `Date` header in milliseconds since the epoch. */
  readonly date: number | undefined;
  /**
   * The endpoint's certificate. Even if it is untrusted, TLS proves that the endpoint has its private key.
   */
  readonly certificate?: X509Certificate | undefined;
  readonly body: string;
}

const envelopeSchema = object(
  { data: ANYTHING },
  { total: integer(0), changes: ANYTHING, message: text(), errors: record(text()) },
);

/** Far more lines than the network configuration of a node has. It limits the memory of a hostile response. */
const MAX_CHANGED_LINES = 20_000;

export function isSuccess({ status }: HttpResponse): boolean {
  return status >= 200 && status < 300;
}

/** Parses the JSON envelope that wraps every PVE response. Returns undefined for any other body. */
export function envelopeOf(response: HttpResponse): Infer<typeof envelopeSchema> | undefined {
  try {
    const json = parseProxmoxJson(response.body);
    return matches(envelopeSchema, json) ? json : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Whether the response comes from Proxmox VE itself rather than from a reverse proxy. PVE identifies itself
 * in the `Server` header, and its body is normally the JSON envelope or empty. For errors below the API
 * layer, PVE sends plain text without a content type (docs/development/proxmox-api.md §1.6, §2.7, §3.5). A
 * proxy puts its own name into `Server` or sends HTML.
 */
export function isFromProxmox(response: HttpResponse): boolean {
  if (response.server !== undefined && !hasProxmoxServerHeader(response)) return false;
  if (envelopeOf(response)) return true;
  return response.server !== undefined && (response.body === '' || response.contentType === undefined);
}

export function hasProxmoxServerHeader({ server }: HttpResponse): boolean {
  return server?.startsWith('pve-api-daemon') ?? false;
}

/** Whether the response says that pve-cluster is down: on the endpoint, or on the node that it has asked. */
export function isFileSystemDown(response: HttpResponse): boolean {
  if (response.status < 500) return false;
  return [response.reason, envelopeOf(response)?.message ?? response.body].some((each) =>
    /^(?:RPCEnvironment init request|ipcc_send_rec\S*) failed: /.test(each),
  );
}

/** The content of a 2xx response. Throws `UnexpectedAnswer` when it is not from PVE. */
export function contentOf(response: HttpResponse): ProxmoxResponse {
  const envelope = envelopeOf(response);
  if (!envelope) throw notProxmoxError(response, describeBody(response));
  if (response.date === undefined) {
    // Require the header, because it supplies Proxmox's clock. Timestamps of tasks and statistics must be
    // compared with that clock, which may differ from ours.
    throw notProxmoxError(response, 'it has no valid `Date` header');
  }
  const { data, total, changes } = envelope;
  return {
    data,
    proxmoxTime: response.date,
    ...(total === undefined ? {} : { total }),
    ...(typeof changes === 'string' && changes !== '' && { changes: changedLines(response) }),
    ...(response.certificate && { certificate: response.certificate }),
  };
}

/** Parses the body again, because `envelopeOf` replaces line breaks. */
function changedLines({ body }: HttpResponse): readonly string[] {
  const { changes } = fieldsOf(JSON.parse(body));
  return String(changes).trimEnd().split('\n', MAX_CHANGED_LINES).map(oneLine);
}

/**
 * Like `contentOf`, but masks a secret that a user has written into notes. Throws `UnexpectedAnswer` if a secret
 * is anywhere else, because names and IDs end up in messages, and cannot be masked without changing them.
 */
export function contentWithoutSecrets(response: HttpResponse, redaction: Redaction): ProxmoxResponse {
  const content = contentOf(response);
  if (!redaction.containsSecret(response.body)) return content;
  const { method, path, endpoint } = response;
  // A node's system report is one text, which includes the notes of its guests.
  const data = redaction.maskFreeText(content.data, path.endsWith('/report'));
  const changes = content.changes?.map((line) => String(redaction.maskFreeText(line, true)));
  if (!redaction.containsSecret(JSON.stringify(data)))
    return { ...content, data, ...(changes && { changes }) };
  throw new OperatorError(
    'UnexpectedAnswer',
    `The response of ${endpoint} to ${method} ${path} contains the secret of the credentials: remove it from that place in Proxmox VE, and replace it.`,
  );
}

export function notProxmoxError(response: HttpResponse, what: string): OperatorError {
  const { method, path, endpoint, status } = response;
  return new OperatorError(
    'UnexpectedAnswer',
    `The response of ${endpoint} to ${method} ${path} (status ${status}) is not from Proxmox VE: ${what}. ` +
      'Check that the endpoint is a Proxmox VE host and that no proxy or login page is in between.',
  );
}

function isHtml({ body }: HttpResponse): boolean {
  return /^\s*</.test(body);
}

/** Whether the body is plainly not PVE's envelope. It is not parsed for that, because it may be large. */
export function lacksEnvelope(response: HttpResponse): boolean {
  return isHtml(response) || !response.body.includes('"data"');
}

export function describeBody(response: HttpResponse): string {
  if (response.body === '') return 'it is empty';
  if (isHtml(response)) return 'it is HTML';
  return /^\s*[{[]/.test(response.body) ? 'its JSON is broken or has no `data`' : 'it is not JSON';
}
