import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { OperatorProcess } from '../../test/support/commands/operator-process.ts';
import type { ControlPlane } from '../../test/support/control-plane/control-plane.ts';
import {
  type DeployedOperator,
  type DeploymentRun,
  runDeployment,
  untilReady,
} from '../../test/support/pods/deployed-operator.ts';
import { createReaper, type Reaper } from '../../test/support/processes/reaper.ts';

export interface RunningOperator {
  /** Aborts with an error if the operator exits unexpectedly. */
  readonly ended: AbortSignal;
  readonly logPath: string;
  /** Returns the last lines of the operator's log. */
  logTail(): readonly string[];
  /** Ends the operator and removes its log. This also happens when this process ends in any way. */
  stop(): Promise<void>;
}

const CHECK_MS = 500;
const LOG_LINES = 10;

/**
 * Starts the operator as a local process with the settings of its Deployment. Resolves when the operator is
 * ready.
 */
export async function startOperator(
  controlPlane: ControlPlane,
  deployment: Pick<DeploymentRun, 'namespace' | 'name' | 'adapt'>,
  instance = 1,
): Promise<RunningOperator> {
  const directory = await mkdtemp(join(tmpdir(), 'pve-cslb-demo-'));
  const reaper = createReaper(directory);
  try {
    const operator = await runDeployment({ controlPlane, ...deployment, directory, reaper }, instance);
    await untilReady(operator);
    return watched(operator, reaper);
  } catch (error) {
    await reaper.reap();
    throw error;
  }
}

function watched({ process }: DeployedOperator, reaper: Reaper): RunningOperator {
  const ended = new AbortController();
  const check = setInterval(() => {
    if (!process.isRunning()) ended.abort(new Error('the operator ended.'));
  }, CHECK_MS);
  return {
    ended: ended.signal,
    logPath: process.logPath,
    logTail: () => lastLines(process),
    async stop() {
      clearInterval(check);
      await process.kill();
      await reaper.reap();
    },
  };
}

function lastLines(process: OperatorProcess): readonly string[] {
  return process.output().trimEnd().split('\n').slice(-LOG_LINES);
}
