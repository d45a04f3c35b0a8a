import { type ErrorCode, messageOf, OperatorError } from '../../lib/errors.ts';
import { parseFields } from '../../lib/fields.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';

/** The API server refused a request or could not be reached. */
export class ApiError extends OperatorError {
  /** The HTTP status. Undefined if no response came. */
  readonly status: number | undefined;
  /** What the API server wrote in its response, if anything. */
  readonly serverMessage: string;

  constructor(
    code: ErrorCode,
    message: string,
    details: { readonly status?: number; readonly serverMessage?: string; readonly cause?: unknown },
  ) {
    super(code, message, details.cause === undefined ? undefined : { cause: details.cause });
    this.status = details.status;
    this.serverMessage = details.serverMessage ?? '';
  }
}

/** Names a request in messages: `PATCH /apis/…/balancepolicies/lab/status`. */
export interface RequestSummary {
  readonly method: string;
  readonly path: string;
}

const MAX_MESSAGE_LENGTH = 2_000;

/**
 * Returns the error for a non-2xx response. If the body is a `Status` object, the error quotes its `message`.
 * Otherwise the error quotes the body itself.
 */
export function statusError(request: RequestSummary, status: number, body: string): ApiError {
  const isWrite = request.method !== 'GET';
  // If a read returns 404, suggest that the CRD is missing. A missing object never surfaces as this error,
  // because `ApiClient.get` returns undefined in that case.
  const hint = status === 404 && !isWrite ? '; is its CustomResourceDefinition installed?' : '';
  const serverMessage = statusMessage(body);
  const message = `${describe(request)} returned HTTP ${status}: ${serverMessage}${hint}`;
  return new ApiError(codeOfStatus(status, isWrite), message, { status, serverMessage });
}

/** The error for a request that got no response, or only part of one. */
export function transportError(request: RequestSummary, error: unknown): ApiError {
  const message = `${describe(request)} got no response: ${messageOf(rootCause(error))}`;
  return new ApiError('ApiServerUnavailable', message, { cause: error });
}

/** The error for a 2xx response with the wrong content, such as a proxy's login page. */
export function contentError(
  { request, status }: { readonly request: RequestSummary; readonly status: number },
  what: string,
): ApiError {
  const message = `${describe(request)} returned HTTP ${status} with ${what}`;
  return new ApiError('ApiServerUnavailable', message, { status });
}

function codeOfStatus(status: number, isWrite: boolean): ErrorCode {
  if (status === 409) return 'Conflict';
  if (status === 404 && isWrite) return 'ObjectGone';
  if (status === 408 || status === 429 || status >= 500) return 'ApiServerUnavailable';
  return 'ApiServerRefused';
}

function describe({ method, path }: RequestSummary): string {
  return `${method} ${path}`;
}

function statusMessage(body: string): string {
  const { message } = parseFields(body);
  const text = withoutBackticks(typeof message === 'string' ? message : body.trim());
  if (text === '') return 'no message';
  return text.length > MAX_MESSAGE_LENGTH ? `${text.slice(0, MAX_MESSAGE_LENGTH)}…` : text;
}

// Returns the innermost cause, because a network error may be wrapped in a generic one.
function rootCause(error: unknown): unknown {
  let cause = error;
  while (cause instanceof Error && cause.cause !== undefined) cause = cause.cause;
  return cause;
}
