import { isIP } from 'node:net';
import type { GateStatus } from '../../../api/generated/node-maintenance.ts';
import { orAborted, whenAborted } from '../../../lib/abort.ts';
import type { Environment } from '../../../lib/environment.ts';
import type { CommandIo } from '../../command.ts';
import { flagOf, type GateHook } from './gate-options.ts';

/** What has come of a user's hook. `Interrupted` gives no answer, so the gate keeps waiting. */
export type HookResult = { readonly kind: 'Succeeded' } | { readonly kind: 'Interrupted' } | HookFailure;

export interface HookFailure {
  readonly kind: 'Failed' | 'Declined';
  readonly message: string;
}

/** A host name of one label. It cannot be taken for an option, and means nothing to a shell. */
const NODE_NAME = /^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/;

const STILL_RUNS = `
Your command keeps running, because it may be installing packages. cslb stops
once it has ended, and does not pass the gate. To kill both now, press Ctrl-\\.
`;

/** Runs the user's command for a node at a gate, or asks the question. The hook has the terminal meanwhile. */
export async function runHook(
  io: CommandIo,
  stop: AbortSignal,
  hook: GateHook,
  gate: GateStatus,
): Promise<HookResult> {
  const { node } = gate;
  // Whoever may write the status can put any text there.
  if (!NODE_NAME.test(node))
    return { kind: 'Failed', message: 'The status names no valid node, so your step was not taken.' };
  if (stop.aborted) return { kind: 'Interrupted' };
  switch (hook.kind) {
    case 'Question':
      return await ask(io, stop, node);
    case 'Command':
      return await runCommand(io, stop, hook.command, gate);
  }
}

async function ask(io: CommandIo, stop: AbortSignal, node: string): Promise<HookResult> {
  const asking = io.prompt(`\n${node} is drained. Reboot it now? [y/N] `, {
    echo: true,
    dropsEarlierKeys: true,
  });
  const reply = await orAborted(asking, stop).catch((error: unknown) => {
    if (!stop.aborted) throw error;
  });
  if (stop.aborted) return { kind: 'Interrupted' };
  return /^y(es)?$/i.test(reply?.trim() ?? '')
    ? { kind: 'Succeeded' }
    : { kind: 'Declined', message: `You have not confirmed the reboot of ${node}.` };
}

async function runCommand(
  io: CommandIo,
  stop: AbortSignal,
  command: string,
  gate: GateStatus,
): Promise<HookResult> {
  const subject = `${flagOf(gate.name)} for ${gate.node}`;
  io.stdout.write(`\nRunning ${subject}:\n`);
  const endWarning = whenAborted(stop, () => io.stderr.write(STILL_RUNS));
  const result = await io.runShell(command, environmentFor(gate, io.env)).finally(endWarning);
  io.stdout.write('\n');
  if (stop.aborted) return { kind: 'Interrupted' };
  return result.kind === 'Succeeded' ? result : { kind: 'Failed', message: `${subject} ${result.problem}.` };
}

/** Returns the user's environment with the node in it. All of our own variables go, and our secrets with them. */
function environmentFor({ node, address = '' }: GateStatus, env: Environment): Environment {
  return {
    ...Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('CSLB_'))),
    CSLB_NODE: node,
    ...(isIP(address) !== 0 && { CSLB_NODE_ADDRESS: address }),
  };
}
