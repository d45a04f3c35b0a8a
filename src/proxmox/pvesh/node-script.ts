import { type Timeout, withTimeout } from '../../lib/abort.ts';
import type { ClusterMember } from '../responses/cluster.ts';
import { commandLine, type NodeShell, type NotRun } from './node-shell.ts';

/** Where a script runs. */
export interface ScriptTarget {
  readonly endpoint: string;
  /** The node to reach from the endpoint, or undefined to run on the endpoint itself. */
  readonly node: ClusterMember | undefined;
}

export type ScriptOutcome =
  | { readonly kind: 'Ended'; readonly result: ScriptResult }
  /** The script did not finish. `stdout` is its partial output. */
  | { readonly kind: 'CutOff'; readonly why: string; readonly stdout: string }
  | NotRun;

export interface ScriptResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
  /** When the script ended by the node's clock, in milliseconds since the epoch. */
  readonly time: number;
}

const TIMED_OUT = new Error('there was no response in time');

/** Runs a script. Throws the signal's reason if aborted. */
export async function runScript(
  shell: NodeShell,
  { endpoint, node }: ScriptTarget,
  script: string,
  timeout: Omit<Timeout, 'reason'>,
  signal: AbortSignal,
): Promise<ScriptOutcome> {
  const command = node ? onNode(node, script) : script;
  // Append the exit code and the node's time. Output without this trailer means that the script was cut off.
  const withTrailer = `(${command}\n)\nprintf '\\n%s %s' "$?" "$(date +%s)"`;
  try {
    const output = await withTimeout({ ...timeout, reason: TIMED_OUT }, signal, (limited) =>
      shell.run(endpoint, withTrailer, limited).catch((error: unknown) => {
        limited.throwIfAborted();
        throw error;
      }),
    );
    if (output.kind === 'NotRun') return output;
    const { stdout, stderr } = output;
    const end = /\n(\d+) (\d+)$/.exec(stdout);
    if (!end) return { kind: 'CutOff', why: stderr, stdout };
    const [exitCode, time] = [Number(end[1]), Number(end[2]) * 1_000];
    return { kind: 'Ended', result: { stdout: stdout.slice(0, end.index), stderr, exitCode, time } };
  } catch (error) {
    signal.throwIfAborted();
    if (error !== TIMED_OUT) throw error;
    return { kind: 'CutOff', why: TIMED_OUT.message, stdout: '' };
  }
}

/** Wraps a script to run on another node over SSH, as `pvesh` does. Host keys are looked up by node name. */
function onNode({ name, ip }: ClusterMember, script: string): string {
  const knownHosts = `UserKnownHostsFile=/etc/pve/nodes/${name}/ssh_known_hosts ~/.ssh/known_hosts`;
  const options = ['BatchMode=yes', 'ConnectTimeout=10', `HostKeyAlias=${name}`, knownHosts];
  return commandLine(
    'ssh',
    ...options.flatMap((option) => ['-o', option]),
    `root@${ip ?? name}`,
    commandLine('sh', '-c', script),
  );
}
