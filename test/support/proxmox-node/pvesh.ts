import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { messageOf } from '../../../src/lib/errors.ts';
import { commandLine } from '../../../src/proxmox/pvesh/node-shell.ts';
import { logIn, readNodes } from './node-api.ts';

/** Stands in for `pvesh` on the nodes of a simulated cluster, as docs/development/proxmox-api.md §13 describes it. */
export interface PveshStandIn {
  /** The bash script to install as `pvesh`. */
  readonly script: string;
  close(): void;
}

const USAGE = '<api_path> [OPTIONS] [FORMAT_OPTIONS]';
const METHODS: Readonly<Record<string, string>> = { create: 'POST', set: 'PUT', delete: 'DELETE' };
const TASK = fileURLToPath(new URL('./pvesh-task.ts', import.meta.url));

/**
 * Starts the server behind `pvesh`. `cslb` calls `pvesh` hundreds of times, and starting Node for each call would take
 * minutes. So the script sends its node and its arguments to this process, and runs the shell commands that it gets back.
 *
 * @param folder The directory with the nodes' programs and their files.
 */
export async function startPvesh(folder: string): Promise<PveshStandIn> {
  const server = createServer((socket) => serve(socket, folder));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    script: `exec 3<>/dev/tcp/127.0.0.1/${(server.address() as AddressInfo).port} || exit
printf '%s\\0' $# "$PVE_NODE" "$@" >&3
IFS= read -r -d '' commands <&3
exec 3<&-
eval "\${commands:-exit 255}"`,
    close: () => server.close(),
  };
}

function serve(socket: Socket, folder: string): void {
  let received = '';
  // Tests kill `pvesh`, which resets its connection.
  socket.on('error', () => {});
  socket.setEncoding('utf8').on('data', async (chunk: string) => {
    received += chunk;
    const [count, node, ...args] = received.split('\0').slice(0, -1);
    if (node === undefined || args.length < Number(count)) return;
    socket.end(await commandsFor(folder, node, args).catch((error) => fail(255, messageOf(error))));
  });
}

/** Makes a call, and returns the shell commands that print its result and exit. */
async function commandsFor(folder: string, node: string, args: readonly string[]): Promise<string> {
  const isProxied = args[0] === '--noproxy';
  const [command = '', path = '', ...options] = isProxied ? args.slice(1) : args;
  const usage = `pvesh ${command} ${USAGE}`;
  const parameters: Record<string, string> = {};
  for (let index = 0; index < options.length; index += 1) {
    const [, name = '', value] = /^--?([\w-]+)(?:=(.*))?$/s.exec(options[index] ?? '') ?? [];
    if (name === '') return fail(255, '400 too many arguments', usage);
    if (value === undefined) index += 1;
    parameters[name] = value ?? options[index] ?? '';
  }
  const { 'output-format': format, ...sent } = parameters;
  if (format !== 'json') return fail(255, 'This stand-in prints JSON only.');

  const target = /^\/nodes\/([^/]+)\//.exec(path)?.[1] ?? 'localhost';
  if (target !== 'localhost' && target !== node) {
    if (isProxied) return fail(255, 'proxy loop detected - aborting');
    const flags = Object.entries(sent).map(([name, value]) => `--${name}=${value}`);
    return proxy(folder, target, [command, path, ...flags]);
  }
  const call = await logIn(folder, node);
  const { status, data, message, errors } = await call(METHODS[command] ?? 'GET', path, sent);
  if (status === 501) return fail(1, `No '${command}' handler defined for '${path}'`);
  if (status === 400) {
    const complaints = Object.entries(errors).map(([name, complaint]) => `${name}: ${complaint.trim()}`);
    return fail(exitCodeFor(`400 ${message}`), `400 ${message}`, ...complaints, usage);
  }
  if (status !== 200) return fail(exitCodeFor(message), status === 403 ? `403 ${message}` : message);
  if (String(data).startsWith('UPID:')) return commandLine('exec', process.execPath, TASK, String(data));
  return print(JSON.stringify(data));
}

/** Runs the target node's `pvesh` over ssh, and reports its last stderr output as the reason for a failure. */
function proxy(folder: string, target: string, words: readonly string[]): string {
  const options = ['-e', 'none', '-o', 'BatchMode=yes', '-o', `HostKeyAlias=${target}`];
  const remote = commandLine('pvesh', '--noproxy', ...words, '--output-format', 'json');
  const ssh = commandLine('ssh', ...options, `root@${readNodes(folder).addresses[target]}`, '--', remote);
  return `errors=$PVE_FOLDER/errors-$$
output=$(${ssh} </dev/null 2>"$errors") || {
  code=$?
  sed '$s/^/proxy handler failed: /' "$errors" >&2
  exit $code
}
printf '%s\\n' "\${output//$'\\n'}"`;
}

/** Imitates the real pvesh, which exits with a leftover errno: 2 after a file lookup, otherwise usually 255. */
function exitCodeFor(message: string): number {
  return /does not exist|no such|^400 /i.test(message) ? 2 : 255;
}

function fail(code: number, ...lines: readonly string[]): string {
  return `${print(...lines)} >&2; exit ${code}`;
}

function print(...lines: readonly string[]): string {
  return commandLine('printf', '%s\\n', ...lines);
}
