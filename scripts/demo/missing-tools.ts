import type { TextSink } from '../../src/commands/command.ts';
import { canRedraw, screenSizeOf } from '../../src/commands/terminal/live-screen.ts';
import type { Style } from '../../src/commands/terminal/style.ts';
import type { Clock } from '../../src/lib/clock.ts';
import { messageOf } from '../../src/lib/errors.ts';
import {
  buildDuration,
  buildTools,
  downloadTools,
  findTools,
  requireBuild,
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
 * is shown in the meantime.
 */
export async function ensureDemoTools(audience: DemoIo): Promise<void> {
  const { output, style, env, signal } = audience;
  await downloadTools(DEMO_TOOLS, env, { report: (line) => output.write(`${line}\n`), signal });
  const missing = DEMO_TOOLS.filter((set) => findTools(set, env) === undefined);
  if (missing.length === 0) return;

  const isTerminal = canRedraw({ isTerminal: output.isTTY === true, env });
  const status = createStatusLine(output, style, isTerminal);
  status.write(`
The demo needs a Kubernetes API server, and could not download one.
${courseOf(missing, env)}
Until then, cslb balances a simulated Proxmox VE cluster without Kubernetes:

`);
  const building = buildAll(missing, env, { report: status.say, signal });
  // A build failure is reported after `cslb balance` has finished.
  building.catch(() => undefined);
  try {
    const screenSize = () => screenSizeOf(output);
    await balanceWithoutKubernetes({ ...audience, output: status, isTerminal, screenSize });
    status.write(`
What follows: the same cluster, and an operator in Kubernetes that keeps it balanced as a BalancePolicy says.

`);
    await building;
  } finally {
    status.end();
  }
}

/** Describes what has to happen before the demo can continue. */
function courseOf(sets: readonly ToolSet[], env: NodeJS.ProcessEnv): string {
  try {
    const tools = sets.flatMap((set) => requireBuild(set, env));
    return `It is built now, which takes ${buildDuration(tools)}, once.`;
  } catch (error) {
    return messageOf(error);
  }
}

async function buildAll(
  sets: readonly ToolSet[],
  env: NodeJS.ProcessEnv,
  watcher: Watcher & { readonly signal: AbortSignal },
): Promise<void> {
  for (const set of sets) await buildTools(set, env, watcher);
}
