// Stands in for `pvesh` on a node of a simulated cluster. It behaves as docs/development/proxmox-api.md §13
// says of the real one.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { SimulatedNodes } from './simulated-nodes.ts';

const { PVE_NODE: node = '', PVE_FOLDER: folder = '' } = process.env;
const nodes: SimulatedNodes = JSON.parse(readFileSync(join(folder, 'nodes.json'), 'utf8'));
const USAGE = '<api_path> [OPTIONS] [FORMAT_OPTIONS]';
const POLL_MS = 200;
const METHODS: Readonly<Record<string, string>> = { create: 'POST', set: 'PUT', delete: 'DELETE' };

interface Answer {
  readonly status: number;
  readonly data: unknown;
  readonly message: string;
  readonly errors: Readonly<Record<string, string>>;
}

let login: Promise<Readonly<Record<string, string>>> | undefined;

async function call(method: string, path: string, parameters: Readonly<Record<string, string>> = {}) {
  login ??= logIn();
  return await ask(method, path, parameters, await login);
}

async function logIn(): Promise<Readonly<Record<string, string>>> {
  const { data } = await ask('POST', '/access/ticket', { username: 'root@pam', password: nodes.password });
  const { ticket = '', CSRFPreventionToken: token = '' } = data as Record<string, string>;
  return { cookie: `PVEAuthCookie=${encodeURIComponent(ticket)}`, csrfpreventiontoken: token };
}

async function ask(
  method: string,
  path: string,
  parameters: Readonly<Record<string, string>>,
  headers: Readonly<Record<string, string>> = {},
): Promise<Answer> {
  const form = new URLSearchParams(parameters).toString();
  const encoded = path.split('/').map(encodeURIComponent).join('/');
  const hasBody = method === 'POST' || method === 'PUT';
  const query = !hasBody && form !== '' ? `?${form}` : '';
  const outgoing = request(`${nodes.urls[node]}/api2/json${encoded}${query}`, {
    method,
    ca: nodes.ca,
    agent: false,
    headers: {
      ...headers,
      ...(hasBody ? { 'content-type': 'application/x-www-form-urlencoded' } : {}),
    },
  });
  outgoing.end(hasBody ? form : undefined);
  const [response] = await once(outgoing, 'response');
  const {
    data = null,
    message = response.statusMessage,
    errors = {},
  } = JSON.parse((await text(response)) || '{}');
  // Store the simulated time for the fake `date`.
  const clock = join(folder, `clock-${process.pid}`);
  writeFileSync(clock, String(Date.parse(response.headers.date) / 1_000));
  renameSync(clock, join(folder, 'clock'));
  return { status: response.statusCode, data, message: String(message).trim(), errors };
}

/**
 * Imitates the real pvesh, which exits with a leftover errno: 2 after a file lookup, otherwise usually 255.
 */
function exitCodeFor(message: string): number {
  return /does not exist|no such|^400 /i.test(message) ? 2 : 255;
}

function fail(code: number, ...lines: readonly string[]): never {
  for (const line of lines) process.stderr.write(`${line}\n`);
  process.exit(code);
}

/**
 * Runs the target node's `pvesh` over ssh, and reports its last stderr output as the reason for a failure.
 */
async function proxy(target: string, words: readonly string[]): Promise<void> {
  const quoted = words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ');
  const options = ['-e', 'none', '-o', 'BatchMode=yes', '-o', `HostKeyAlias=${target}`];
  const remote = `pvesh --noproxy ${quoted} --output-format json`;
  const ssh = spawn('ssh', [...options, `root@${nodes.addresses[target]}`, '--', remote], {
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const [stdout, stderr, [code]] = await Promise.all([
    text(ssh.stdout),
    text(ssh.stderr),
    once(ssh, 'close'),
  ]);
  const lines = stderr.trim().split('\n');
  if (code !== 0) fail(Number(code), ...lines.slice(0, -1), `proxy handler failed: ${lines.at(-1)}`);
  process.stdout.write(`${stdout.replaceAll('\n', '')}\n`);
}

/** Prints a task's log until it ends. Killing this process also kills the task. */
async function holdTask(upid: string): Promise<void> {
  const worker = spawn(process.execPath, [import.meta.filename, 'worker', upid], {
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  for (const name of ['SIGINT', 'SIGQUIT', 'SIGTERM'] as const)
    process.on(name, () => worker.kill('SIGTERM'));
  await once(worker, 'close');
}

/**
 * Runs as the task's worker, with the UPID in its process title. It dies when it can no longer write to
 * `pvesh`.
 */
async function work(upid: string): Promise<void> {
  process.title = `task ${upid}`;
  const parent = process.ppid;
  const task = `/nodes/${node}/tasks/${upid}`;
  let isKilled = false;
  process.on('SIGTERM', () => {
    isKilled = true;
  });
  for (let shown = 0; ; ) {
    const log = (await call('GET', `${task}/log`, { start: String(shown), limit: '0' })).data as {
      t: string;
    }[];
    for (const { t: line } of log) if (line !== 'no content') process.stdout.write(`${line}\n`);
    shown += log.length;
    if (((await call('GET', `${task}/status`)).data as { status: string }).status === 'stopped') return;
    if (isKilled || process.ppid !== parent) {
      await call('DELETE', task);
      return;
    }
    await sleep(POLL_MS);
  }
}

async function main(args: readonly string[]): Promise<void> {
  const [first = '', ...others] = args;
  if (first === 'worker') return await work(others[0] ?? '');
  const isProxied = first === '--noproxy';
  const [command = '', path = '', ...options] = isProxied ? others : args;
  const parameters: Record<string, string> = {};
  for (let index = 0; index < options.length; index += 1) {
    const [, name = '', value] = /^--?([\w-]+)(?:=(.*))?$/s.exec(options[index] ?? '') ?? [];
    if (name === '') fail(255, '400 too many arguments', `pvesh ${command} ${USAGE}`);
    if (value === undefined) index += 1;
    parameters[name] = value ?? options[index] ?? '';
  }
  const { 'output-format': format, ...sent } = parameters;
  if (format !== 'json') fail(255, 'This stand-in prints JSON only.');

  const target = /^\/nodes\/([^/]+)\//.exec(path)?.[1] ?? 'localhost';
  if (target !== 'localhost' && target !== node) {
    if (isProxied) fail(255, 'proxy loop detected - aborting');
    return await proxy(target, [
      command,
      path,
      ...Object.entries(sent).map(([name, value]) => `--${name}=${value}`),
    ]);
  }
  const { status, data, message, errors } = await call(METHODS[command] ?? 'GET', path, sent);
  if (status === 501) fail(1, `No '${command}' handler defined for '${path}'`);
  if (status === 400) {
    const complaints = Object.entries(errors).map(([name, complaint]) => `${name}: ${complaint.trim()}`);
    fail(exitCodeFor(`400 ${message}`), `400 ${message}`, ...complaints, `pvesh ${command} ${USAGE}`);
  }
  if (status !== 200) fail(exitCodeFor(message), status === 403 ? `403 ${message}` : message);
  if (String(data).startsWith('UPID:')) await holdTask(String(data));
  process.stdout.write(`${JSON.stringify(data)}\n`);
}

// Exit as on SIGPIPE when the reader is gone.
process.stdout.on('error', () => process.exit(141));
await main(process.argv.slice(2));
