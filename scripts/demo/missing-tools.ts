import type { TextSink } from '../../src/commands/command.ts';
import { canRedraw, screenSizeOf } from '../../src/commands/terminal/live-screen.ts';
import type { Style } from '../../src/commands/terminal/style.ts';
import type { Clock } from '../../src/lib/clock.ts';
import { PrerequisiteError } from '../setup/prerequisites.mjs';
import { ANSWER_MS } from '../tools/patience.mjs';
import {
  buildDuration,
  buildTools,
  downloadTools,
  findTools,
  requireBuild,
  type Tool,
  type ToolSet,
  type Watcher,
} from '../tools/tools.mjs';
import { createStatusLine } from './output/status-line.ts';
import { DEMO_TOOLS } from './tools.mjs';
import { balanceWithoutKubernetes } from './without-kubernetes.ts';

export interface DemoIo {
  readonly output: TextSink & Partial<Pick<NodeJS.WriteStream, 'isTTY' | 'columns' | 'rows'>>;
  readonly style: Style;
  readonly env: NodeJS.ProcessEnv;
  readonly clock: Clock;
  /** Aborted when the demo is interrupted. */
  readonly signal: AbortSignal;
}

/**
 * Downloads or builds the missing tools. A build takes minutes, so `cslb balance`, which needs none of them,
 * is shown in the meantime. If optional tools cannot be had, that is the whole demo.
 *
 * @returns whether the tools are there
 */
export async function ensureDemoTools(audience: DemoIo, need: keyof typeof ANSWER_MS): Promise<boolean> {
  const { output, style, env, signal } = audience;
  const limits = { signal, programAnswerMs: ANSWER_MS[need] };
  await downloadTools(DEMO_TOOLS, env, { ...limits, report: (line) => output.write(`${line}\n`) });
  const missing = DEMO_TOOLS.filter((set) => findTools(set, env) === undefined);
  if (missing.length === 0) return true;

  const isTerminal = canRedraw({ isTerminal: output.isTTY === true, env });
  const status = createStatusLine(output, style, isTerminal);
  const watcher = { ...limits, report: status.say };
  const screenSize = () => screenSizeOf(output);
  const balance = () => balanceWithoutKubernetes({ ...audience, output: status, isTerminal, screenSize });

  function tolerate(error: unknown): PrerequisiteError {
    if (need === 'optional' && error instanceof PrerequisiteError) return error;
    throw error;
  }

  /** Shows `cslb balance`, during the build if a build is possible. Returns why tools are still missing. */
  async function balanceAndBuild(): Promise<PrerequisiteError | undefined> {
    const duration = await durationOfBuilds(missing, env, watcher).catch(tolerate);
    if (duration instanceof PrerequisiteError) {
      status.write('So cslb balances a simulated Proxmox VE cluster without Kubernetes:\n\n');
      await balance();
      return duration;
    }
    status.write(`It is built now, which takes ${duration}, once.
Until then, cslb balances a simulated Proxmox VE cluster without Kubernetes:

`);
    const building = buildAll(missing, env, watcher);
    // A build failure is reported after `cslb balance` has finished.
    building.catch(() => undefined);
    await balance();
    return building.then(() => undefined, tolerate);
  }

  try {
    status.write('\nThe operator needs a Kubernetes API server, and the demo could not download one.\n');
    const obstacle = await balanceAndBuild();
    signal.throwIfAborted();
    status.write(
      obstacle === undefined
        ? '\nWhat follows: the same cluster, and an operator in Kubernetes that keeps it balanced as a BalancePolicy says.\n\n'
        : `\nThe cluster is balanced. To see the operator too, get its tools and run the demo again.\n${obstacle.message}\n`,
    );
    return obstacle === undefined;
  } finally {
    status.end();
  }
}

/** @throws {PrerequisiteError} if this machine cannot build the sets */
async function durationOfBuilds(
  sets: readonly ToolSet[],
  env: NodeJS.ProcessEnv,
  watcher: Watcher,
): Promise<string> {
  const tools: Tool[] = [];
  for (const set of sets) tools.push(...(await requireBuild(set, env, watcher)));
  return buildDuration(tools);
}

async function buildAll(sets: readonly ToolSet[], env: NodeJS.ProcessEnv, watcher: Watcher): Promise<void> {
  for (const set of sets) await buildTools(set, env, watcher);
}
