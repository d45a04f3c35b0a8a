/** An error response. `message` is the body's text, and its first line is also the HTTP reason phrase. */
export class ApiError extends Error {
  override readonly name = 'ApiError';
  readonly status: number;
  /**
   * The body's format. `Text` is plain text without a Content-Type, which PVE's HTTP server sends if it
   * rejects a request before calling an API method.
   */
  readonly body: 'Json' | 'Text' | 'None';
  readonly errors: Readonly<Record<string, string>> | undefined;
  /** How long the response is delayed, in simulated time. */
  readonly delayMs: number;

  constructor(
    status: number,
    message: string,
    options: {
      readonly body?: 'Json' | 'Text' | 'None';
      readonly errors?: Readonly<Record<string, string>>;
      readonly delayMs?: number;
    } = {},
  ) {
    super(message);
    this.status = status;
    this.body = options.body ?? 'Json';
    this.errors = options.errors;
    this.delayMs = options.delayMs ?? 0;
  }
}

export function parameterError(errors: Readonly<Record<string, string>>): ApiError {
  return new ApiError(400, 'Parameter verification failed.\n', { errors });
}

export function permissionError(path: string, anyOf: readonly string[]): ApiError {
  return new ApiError(403, `Permission check failed (${path}, ${anyOf.join('|')})\n`);
}

/**
 * Returns the 500 that PVE sends when an API method fails with the message `text`
 * (docs/development/proxmox-api.md §3.3).
 */
export function serverError(text: string): ApiError {
  return new ApiError(500, `${text}\n`);
}
