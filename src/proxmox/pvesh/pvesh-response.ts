import type { HttpResponse } from '../client/http-response.ts';
import type { ExchangeRequest } from '../client/transport.ts';
import { nodeOfPath } from '../responses/reader.ts';
import type { ScriptResult } from './node-script.ts';

/**
 * A request through `pvesh`. Its response does not count against the memory budget, because we trust a node
 * on which we have root access.
 */
export type PveshRequest = Omit<ExchangeRequest, 'account'>;

/** Exit code of `timeout` when it had to end the command. */
const TIMED_OUT = 124;

/**
 * Matches a line such as `400 Parameter verification failed.` If `pvesh` forwarded the call to another node,
 * it prints that node's last output line with the prefix `proxy handler failed: `.
 */
const STATUS_LINE = /^(?:proxy handler failed: )?([45]\d\d) (\S.*)$/;
const UNKNOWN_PATH = /^(?:proxy handler failed: )?no '\w+' handler/i;
/** The errors that ssh prints if `pvesh` cannot forward a `/nodes/{node}/...` request to that node. */
const SSH_FAILED =
  /^(?:proxy handler failed: )?(?:ssh: |Host key verification failed|\S+: Permission denied \(|Connection (?:closed|reset|timed out)|kex_exchange_identification|Timeout, server )/;
/** The error of a node whose cluster file system is down. Such a node cannot serve any request. */
const FILE_SYSTEM_DOWN = /^ipcc_send_rec\S* failed: /;

/**
 * Converts a `pvesh` result to the HTTP response that pveproxy would have sent, so that callers can treat
 * both transports alike (docs/development/proxmox-api.md §13).
 *
 * @param changes A node's unapplied network changes, which belong beside the data.
 */
export function toHttpResponse(request: PveshRequest, result: ScriptResult, changes = ''): HttpResponse {
  const failure = result.exitCode === 0 ? undefined : failureOf(request, result);
  const { endpoint, method, path } = request;
  const { status = 200, ...details } = failure ?? {};
  const besideData = changes === '' ? '' : `,"changes":${JSON.stringify(changes)}`;
  return {
    endpoint,
    method,
    path,
    status,
    reason: result.stderr.split('\n').find((line) => FILE_SYSTEM_DOWN.test(line)) ?? '',
    // Use pveproxy's `Server` header, because the output does come from Proxmox VE.
    server: 'pve-api-daemon',
    contentType: 'application/json',
    date: result.time,
    body: failure
      ? JSON.stringify({ data: null, ...details })
      : `{"data":${dataOf(result.stdout)}${besideData}}`,
  };
}

/** Returns the JSON on the last line, skipping any progress lines. Empty output means null. */
function dataOf(stdout: string): string {
  return stdout.trimEnd().split('\n').at(-1) || 'null';
}

function failureOf({ method, path }: PveshRequest, { stderr, exitCode }: ScriptResult) {
  const lines = stderr.split('\n').filter((line) => line.trim() !== '');
  const last = lines.at(-1)?.replace(/^proxy handler failed: /, '') ?? `exit code ${exitCode}`;
  if (lines.some((line) => UNKNOWN_PATH.test(line))) {
    return { status: 501, message: `Method '${method} ${path}' not implemented` };
  }
  const index = lines.findIndex((line) => STATUS_LINE.test(line));
  const [, code, message = ''] = STATUS_LINE.exec(lines[index] ?? '') ?? [];
  if (code === '400') return { status: 400, message, errors: parseParameterErrors(lines.slice(index + 1)) };
  if (code !== undefined) return { status: Number(code), message };
  if (exitCode === TIMED_OUT) return { status: 596, message: 'there was no response in time' };
  if (lines.some((line) => FILE_SYSTEM_DOWN.test(line))) {
    return { status: 595, message: 'its cluster file system does not respond; check that pve-cluster runs' };
  }
  if (nodeOfPath(path) !== undefined && lines.some((line) => SSH_FAILED.test(line))) {
    return { status: 595, message: last };
  }
  return { status: 500, message: last };
}

const PARAMETER_ERROR = /^([\w-]+): (.*)$/;

/** Parses lines such as `upid: no such task`, up to the start of the usage text. */
function parseParameterErrors(lines: readonly string[]): Readonly<Record<string, string>> {
  const found = lines.map((line) => PARAMETER_ERROR.exec(line));
  const end = found.indexOf(null);
  const parameterErrors = end < 0 ? found : found.slice(0, end);
  return Object.fromEntries(parameterErrors.map((match) => [match?.[1], match?.[2]]));
}
