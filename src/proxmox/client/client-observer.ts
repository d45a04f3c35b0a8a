import type { ErrorCode } from '../../lib/errors.ts';

/** Observes every request to a cluster's endpoints, and the opening and closing of the client. */
export interface ProxmoxClientObserver {
  opened(endpoints: readonly string[]): void;
  requestEnded(request: EndedRequest): void;
  closed(endpoints: readonly string[]): void;
}

export interface EndedRequest {
  readonly endpoint: string;
  readonly method: 'GET' | 'POST';
  /** Undefined if the request succeeded. */
  readonly failure: ErrorCode | undefined;
  readonly milliseconds: number;
}

/** All codes that a failed request can have. */
export const REQUEST_FAILURES: readonly ErrorCode[] = [
  'Unreachable',
  'CertificateUntrusted',
  'Unauthorized',
  'Forbidden',
  'InvalidRequest',
  'ServerError',
  'NotImplemented',
  'NodeUnreachable',
  'UnexpectedAnswer',
];
