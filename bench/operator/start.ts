import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../test/support/processes/free-port.ts';
import { cpuSeconds, limitCpu } from './process-use.ts';

type Operator = ChildProcessByStdio<null, Readable, null>;

const PROBE_EVERY_MS = 100;

/** @param args The arguments before `operator`. */
function startOperator(args: readonly string[], kubeconfig: string, healthPort: number): Operator {
  const flags = [
    ...['--kubeconfig', kubeconfig, '--watch-namespaces', 'default'],
    ...['--leader-elect=false', '--metrics-address', '0', '--health-address', `127.0.0.1:${healthPort}`],
  ];
  return spawn(process.execPath, [...args, 'operator', ...flags], { stdio: ['ignore', 'pipe', 'inherit'] });
}

/** CPU seconds from the start of the process until it listens on its health address. */
export async function cpuUntilListening(args: readonly string[], kubeconfig: string): Promise<number> {
  const child = startOperator(args, kubeconfig, await freePort());
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      if (line.includes('/healthz')) return cpuSeconds(pidOf(child));
    }
    throw new Error('The operator ended before it listened.');
  } finally {
    await kill(child);
  }
}

/**
 * Returns the seconds until `/healthz` responds with 200, with the process limited to a fraction of one core.
 */
export async function secondsUntilHealthy(
  args: readonly string[],
  kubeconfig: string,
  share: number,
): Promise<number> {
  const port = await freePort();
  const startedAt = performance.now();
  const child = startOperator(args, kubeconfig, port);
  child.stdout.resume();
  const healthy = new AbortController();
  const limited = limitCpu(pidOf(child), share, healthy.signal);
  try {
    while (!(await answers(`http://127.0.0.1:${port}/healthz`))) {
      if (child.exitCode !== null) throw new Error('The operator ended before it was healthy.');
      await sleep(PROBE_EVERY_MS);
    }
    return (performance.now() - startedAt) / 1000;
  } finally {
    healthy.abort();
    await limited;
    await kill(child);
  }
}

async function answers(url: string): Promise<boolean> {
  try {
    return (await fetch(url)).status === 200;
  } catch {
    return false;
  }
}

function pidOf({ pid }: Operator): number {
  if (pid === undefined) throw new Error('The operator could not be started.');
  return pid;
}

async function kill(child: Operator): Promise<void> {
  if (child.exitCode !== null) return;
  const gone = once(child, 'exit');
  child.kill('SIGKILL');
  await gone;
}
