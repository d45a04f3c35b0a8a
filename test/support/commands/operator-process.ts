import type { Reaper } from '../processes/reaper.ts';
import { isRunnable } from '../processes/runnable.ts';
import { type ServerProcess, startServerProcess } from '../processes/server-process.ts';
import { type CslbProgram, type CslbProgramFor, checkoutProgram } from './cslb-program.ts';

/** One run of `cslb operator` as a process of its own. */
export interface OperatorProcess {
  readonly pid: number;
  isRunning(): boolean;
  /** Whether it is computing, or waiting for a CPU. */
  isBusy(): boolean;
  /** Everything it wrote, to stdout and stderr. */
  output(): string;
  readonly logPath: string;
  /** Returns the parsed log lines. Throws if the process printed anything else. */
  logs(): readonly LogLine[];
  /** Sends SIGTERM, as Kubernetes does, and returns the exit code. */
  stop(): Promise<number | null>;
  /** Sends SIGSTOP. */
  pause(): void;
  resume(): void;
  /** Sends SIGTERM without waiting for the exit. */
  interrupt(): void;
  /** Waits for the process to exit, and returns its exit code. */
  ended(): Promise<number | null>;
  /** Returns the port that serves a path, according to the log. */
  portOf(path: string): number;
  /** Sends SIGKILL. */
  kill(): Promise<void>;
}

export interface LogLine {
  readonly level: string;
  readonly time: string;
  readonly msg: string;
  readonly [field: string]: unknown;
}

export interface OperatorProcessOptions {
  /** Distinguishes this run's log from the others. */
  readonly name: string;
  readonly kubeconfig: string;
  readonly namespace: string;
  readonly directory: string;
  readonly reaper: Reaper;
  /** Flags in addition to the defaults. */
  readonly flags?: readonly string[];
  /** Flags for Node, used if the checkout is run. */
  readonly nodeFlags?: readonly string[];
  /** Defaults to the checkout. */
  readonly program?: CslbProgramFor | undefined;
}

/** The default flags. A test's flags come later and override them. */
const ALONE = ['--leader-elect=false', '--health-address', '0', '--metrics-address', '0'];

export function startOperatorProcess(options: OperatorProcessOptions): OperatorProcess {
  const { name, namespace, directory, reaper } = options;
  const programFor = options.program ?? ((files) => checkoutProgram(files, options.nodeFlags));
  const program = programFor([options.kubeconfig]);
  const flags = [
    '--kubeconfig',
    ...program.files,
    '--watch-namespaces',
    namespace,
    '--log-level',
    'debug',
    ...ALONE,
  ];
  return startCslb({
    name,
    directory,
    reaper,
    program,
    args: ['operator', ...flags, ...(options.flags ?? [])],
  });
}

/** Runs the command `cslb` with exactly these arguments. */
export function startCslb(options: {
  readonly name: string;
  readonly program: CslbProgram;
  readonly args: readonly string[];
  readonly directory: string;
  readonly reaper: Reaper;
}): OperatorProcess {
  const { binary, args, environment } = options.program;
  const child: ServerProcess = startServerProcess({
    ...options,
    binary,
    args: [...args, ...options.args],
    environment,
  });
  // Skip the incomplete last line, which a killed process may never finish.
  const logs = () => child.log().split('\n').slice(0, -1).map(parseLine);
  return {
    pid: child.pid,
    isRunning: child.isRunning,
    isBusy: () => child.isRunning() && isRunnable(child.pid),
    output: child.log,
    logPath: child.logPath,
    logs,
    stop: child.terminate,
    pause: () => child.signal('SIGSTOP'),
    resume: () => child.signal('SIGCONT'),
    interrupt: () => child.signal('SIGTERM'),
    ended: child.ended,
    portOf(path) {
      const serving = logs().find(
        ({ msg, paths }) => msg === 'Serving HTTP' && isList(paths) && paths.includes(path),
      );
      if (typeof serving?.port === 'number') return serving.port;
      throw new Error(`The operator does not serve ${path}.`);
    },
    kill: child.kill,
  };
}

function isList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value);
}

function parseLine(text: string): LogLine {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error(`The operator wrote a line that is not JSON: ${text}`);
  }
}
