import { type Dispatcher, request as send } from 'undici';
import { orAborted, whenAborted, withTimeLimit } from '../lib/abort.ts';
import type { Clock } from '../lib/clock.ts';
import { messageOf } from '../lib/errors.ts';
import type { Logger } from '../lib/logger.ts';
import { ApiError, errorOfAnswer, errorOfFault, type RequestSummary } from './api-error.ts';
import type { KubeConnection } from './kubeconfig/kube-connection.ts';

const JSON_TYPE = 'application/json';

export interface ApiRequest extends RequestSummary {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly query?: Readonly<Record<string, string | number | undefined>>;
  readonly accept?: string;
  readonly contentType?: string;
  readonly body?: object;
}

export interface ApiAnswer {
  readonly request: ApiRequest;
  readonly status: number;
  readonly text: string;
}

export interface ApiClientObserver {
  /** Reports a request and its time to first byte. `status` is undefined if there was no response. */
  requestEnded(request: {
    readonly method: string;
    readonly status: number | undefined;
    readonly milliseconds: number;
  }): void;
}

export interface ApiClientOptions {
  readonly kubeConfig: KubeConnection;
  readonly userAgent: string;
  readonly requestTimeoutMs: number;
  /** The timeout of a credential plugin. Defaults to the request timeout. */
  readonly credentialsTimeoutMs?: number;
  /** The maximum number of retries if an overloaded API server sends `Retry-After`. Defaults to 0. */
  readonly retries?: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly observer?: ApiClientObserver;
  /** Reads a response's body, and may reject it. Default: reads all of it. Watches do not use it. */
  readonly readBody?: (body: AsyncIterable<Uint8Array>) => Promise<string>;
}

type Prepared = Awaited<ReturnType<KubeConnection['prepare']>>;

/** Sends requests to the API server. Throws an `ApiError`, or the signal's reason once it is aborted. */
export type ApiExchange = ReturnType<typeof createApiExchange>;

export function createApiExchange(options: ApiClientOptions) {
  const { kubeConfig, userAgent, requestTimeoutMs, clock, logger, observer } = options;
  const { credentialsTimeoutMs = requestTimeoutMs, retries = 0 } = options;

  async function prepare(signal: AbortSignal): Promise<Prepared> {
    signal.throwIfAborted();
    const limit = { clock, milliseconds: credentialsTimeoutMs };
    try {
      return await withTimeLimit(limit, signal, (until) => orAborted(kubeConfig.prepare(), until));
    } catch (error) {
      signal.throwIfAborted();
      const message = `The credentials for ${kubeConfig.server} cannot be read: ${messageOf(error)}`;
      throw new ApiError('ApiServerUnavailable', message, { mayHaveTakenEffect: false, cause: error });
    }
  }

  async function respond(
    request: ApiRequest,
    { headers, dispatcher }: Prepared,
    signal: AbortSignal,
  ): Promise<Dispatcher.ResponseData> {
    const { method, path, query = {}, accept = JSON_TYPE, contentType = JSON_TYPE, body } = request;
    const url = new URL(kubeConfig.server + path);
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined) url.searchParams.set(name, String(value));
    }
    const startedAt = clock.monotonic();
    let status: number | undefined;
    try {
      const response = await send(url, {
        method,
        headers: {
          ...headers,
          'user-agent': userAgent,
          accept,
          ...(body && { 'content-type': contentType }),
        },
        body: body ? JSON.stringify(body) : null,
        dispatcher,
        signal,
        // The caller has its own timeout. A watch may be silent for longer.
        headersTimeout: 0,
        bodyTimeout: 0,
      });
      status = response.statusCode;
      if (status === 401) kubeConfig.forgetCredentials();
      return response;
    } finally {
      observer?.requestEnded({ method, status, milliseconds: clock.monotonic() - startedAt });
    }
  }

  /** Sends a request and runs `read` on the response, both within the request timeout. */
  async function exchange<T>(
    request: ApiRequest,
    signal: AbortSignal,
    read: (response: Dispatcher.ResponseData, startedAt: number) => Promise<T>,
  ): Promise<T> {
    const prepared = await prepare(signal);
    const startedAt = clock.monotonic();
    try {
      return await withTimeLimit({ clock, milliseconds: requestTimeoutMs }, signal, async (until) =>
        read(await respond(request, prepared, until), startedAt),
      );
    } catch (error) {
      throw translate(request, error, signal);
    }
  }

  return {
    /** Sends a request and returns the whole response. Throws unless the status is 2xx. */
    async answer(request: ApiRequest, signal: AbortSignal): Promise<ApiAnswer> {
      for (let attempt = 0; ; attempt += 1) {
        const { status, text, retryAfter } = await exchange(request, signal, async (response, startedAt) => {
          const { statusCode, body } = response;
          const answer = { status: statusCode, text: await (options.readBody?.(body) ?? body.text()) };
          const milliseconds = Math.round(clock.monotonic() - startedAt);
          const { method, path } = request;
          logger.debug({ method, path, status: answer.status, milliseconds }, 'Called the Kubernetes API');
          return { ...answer, retryAfter: response.headers['retry-after'] };
        });
        if (status >= 200 && status <= 299) return { request, status, text };
        const pauseMs = Number(retryAfter) * 1_000;
        const isAskedLater = (status === 429 || status >= 500) && pauseMs >= 0;
        if (!isAskedLater || attempt >= retries) throw errorOfAnswer(request, status, text);
        await clock.sleep(pauseMs, signal);
      }
    },

    /**
     * Yields the response line by line. Ends after `timeoutMs`, because a dead connection cannot be
     * distinguished from a quiet watch.
     */
    async *lines(request: ApiRequest, limitMs: number, signal: AbortSignal): AsyncGenerator<ApiAnswer> {
      const stream = await exchange(request, signal, async ({ statusCode: status, body }) => {
        if (status !== 200) throw errorOfAnswer(request, status, await body.text());
        return body;
      });
      const removeListener = whenAborted(signal, () => stream.destroy());
      const ended = new AbortController();
      let isLate = false;
      clock.sleep(limitMs, ended.signal).then(
        () => {
          isLate = true;
          stream.destroy();
        },
        () => undefined,
      );
      try {
        for await (const text of readLines(stream)) yield { request, status: 200, text };
      } catch (error) {
        if (!isLate) throw translate(request, error, signal);
      } finally {
        ended.abort();
        removeListener();
      }
    },
  };
}

function translate(request: ApiRequest, error: unknown, signal: AbortSignal): unknown {
  if (error instanceof ApiError) return error;
  return signal.aborted ? signal.reason : errorOfFault(request, error);
}

/** The lines of a stream without the empty ones. A last line without a line break counts too. */
async function* readLines(stream: AsyncIterable<Uint8Array>): AsyncGenerator<string, void, void> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of stream) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      if (line !== '') yield line;
    }
  }
  if (rest !== '') yield rest;
}
