import { type ErrorCode, OperatorError } from '../../lib/errors.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import {
  describeBody,
  envelopeOf,
  type HttpResponse,
  hasProxmoxServerHeader,
  notProxmoxError,
} from './http-response.ts';
import { isTokenId } from './settings.ts';

/** An error response of Proxmox VE itself, with the details by which callers distinguish errors. */
export class ProxmoxError extends OperatorError {
  readonly status: number;
  /** PVE's own error message. */
  readonly text: string;
  /** The parameter errors of a 400 response, by parameter name. */
  readonly fields: Readonly<Record<string, string>>;
  /** The `Date` header in milliseconds since the epoch. Undefined if there was none. */
  readonly proxmoxTime: number | undefined;

  constructor(
    code: ErrorCode,
    message: string,
    details: Pick<ProxmoxError, 'status' | 'text' | 'fields' | 'proxmoxTime'>,
  ) {
    super(code, message);
    this.status = details.status;
    this.text = details.text;
    this.fields = details.fields;
    this.proxmoxTime = details.proxmoxTime;
  }
}

/** Matches the path and privileges in `Permission check failed (/vms/100, VM.Migrate|VM.Audit)`. */
const PERMISSION = /\((\/[^,()]*), ([^()]+)\)/;

/**
 * Returns the error for a non-2xx response. PVE never returns 404, 409 or 429. It returns 500 for every error
 * inside an API method (docs/development/proxmox-api.md §2.7, §2.8, §3, §1.15).
 *
 * The error message quotes the response only if the server identifies itself as Proxmox VE. Otherwise, a user
 * could point a PveCluster at any server that the operator can reach, and read that server's responses in the
 * PveCluster's status.
 *
 * @param user The authenticated user: `user@realm` or `user@realm!token`.
 * @param clean Removes secrets from untrusted text.
 */
export function errorOf(
  response: HttpResponse,
  user: string,
  clean: (text: string) => string,
): OperatorError {
  const { status, endpoint, method, path } = response;
  const envelope = envelopeOf(response);
  // Before pve-http-server 5.2.0, the error message is only in the HTTP status line.
  const text = sanitize(envelope?.message ?? (plainText(response) || response.reason)) || `status ${status}`;
  const fields = Object.fromEntries(
    Object.entries(envelope?.errors ?? {}).map(([field, problem]) => [sanitize(field), sanitize(problem)]),
  );
  function sanitize(untrusted: string): string {
    return clean(untrusted).slice(0, 500);
  }
  const failed = (code: ErrorCode, message: string) =>
    new ProxmoxError(code, message, { status, text, fields, proxmoxTime: response.date });
  const request = `${method} ${path}`;
  const quote = (words: string) =>
    hasProxmoxServerHeader(response)
      ? words
      : `status ${status} from a server that does not identify as Proxmox VE`;

  if (status >= 595 && status <= 599) {
    const why = quote(`${status} ${text}`);
    return failed('NodeUnreachable', `${endpoint} could not pass on ${request}: ${why}.`);
  }
  // PVE itself sends an empty body for some errors. Any other body without the envelope comes from a proxy.
  if (!envelope && response.body !== '' && plainText(response) === '')
    return notProxmoxError(response, describeBody(response));
  switch (status) {
    case 400:
      return failed(
        'InvalidRequest',
        `${endpoint} refused ${request}: ${quote(describeParameterErrors(text, fields))}`,
      );
    case 401:
      return failed(
        'Unauthorized',
        `${endpoint} does not accept ${describeRejectedLogin(user, quote(text))}`,
      );
    case 403:
      return failed('Forbidden', describeForbidden(user, quote(text)));
    case 500:
      return failed('ServerError', `${endpoint} returned an error for ${request}: ${quote(text)}`);
    case 501: {
      const message = `${endpoint} does not know ${request}: ${quote(text)}. Its Proxmox VE may be too old.`;
      return failed('NotImplemented', message);
    }
    default:
      return notProxmoxError(response, `Proxmox VE does not respond with ${status}`);
  }
}

/**
 * Returns the body if it is plain text without a content type, and '' otherwise. Errors from below PVE's API
 * layer have that form (docs/development/proxmox-api.md §3.5).
 */
function plainText(response: HttpResponse): string {
  return response.contentType === undefined && !/^\s*[<{[]/.test(response.body) ? response.body : '';
}

function describeRejectedLogin(user: string, text: string): string {
  return isTokenId(user)
    ? `the API token ${user}: ${asSentence(text)} Check that token and user exist, are enabled and have not expired, and that the secret is right.`
    : `the login of ${user}: ${asSentence(text)} Check that the user exists, is enabled and has not expired, and that the password is right.`;
}

function describeParameterErrors(text: string, fields: Readonly<Record<string, string>>): string {
  const each = Object.entries(fields).map(([field, problem]) => `${field}: ${problem}`);
  return each.length === 0 ? text : each.sort().join('; ');
}

function describeForbidden(user: string, text: string): string {
  const match = PERMISSION.exec(text);
  if (!match) return `${user} may not do this: ${text}.`;
  const [, path, privileges = ''] = match;
  const privilege = privileges.replaceAll('|', ' or ');
  return `${user} lacks ${privilege} on ${path}. ${isTokenId(user) ? 'Grant a role with it to the user and, with privilege separation, to the token.' : 'Grant the user a role with it.'}`;
}
