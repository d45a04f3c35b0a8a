import type { GateName } from '../../../api/gates.ts';
import { usageError } from '../../../lib/errors.ts';
import type { CommandIo } from '../../command.ts';
import type { OptionValues } from '../../option-table.ts';

/** The flags of `reboot` that put a hook of the user's own at a gate. */
export const GATE_OPTIONS = {
  'before-reboot': {
    value: 'COMMAND',
    help: 'run this shell command here once a node is drained, with $CSLB_NODE and $CSLB_NODE_ADDRESS; if it fails, the node does not reboot',
  },
  'after-reboot': {
    value: 'COMMAND',
    help: 'the same once a node is back; if it fails, no further node starts',
  },
  'confirm-each': { help: 'ask before each reboot, instead of running --before-reboot' },
} as const;

export type GateHook = { readonly kind: 'Command'; readonly command: string } | { readonly kind: 'Question' };

/** The user's hooks, in the order of their gates. They exist only in the command's process. */
export type GateHooks = ReadonlyMap<GateName, GateHook>;

const COMMAND_FLAGS = {
  BeforeReboot: 'before-reboot',
  AfterReboot: 'after-reboot',
} as const satisfies Record<GateName, keyof typeof GATE_OPTIONS>;

/** The flags with which the command ends before a node reaches a gate. */
const UNATTENDED_FLAGS = ['export', 'no-wait'] as const;

type Values = OptionValues<typeof GATE_OPTIONS> & {
  readonly [Flag in (typeof UNATTENDED_FLAGS)[number] | 'dry-run']?: boolean | undefined;
};

/** @throws OperatorError `Usage` if the command could not run the hooks that the flags ask for */
export function gateHooksOf(values: Values, { canPrompt }: Pick<CommandIo, 'canPrompt'>): GateHooks {
  const hooks = new Map<GateName, GateHook>();
  if (values['confirm-each']) {
    if (values['before-reboot'] !== undefined)
      throw usageError('--confirm-each and --before-reboot exclude each other: give only one of them.');
    if (!canPrompt && !values['dry-run'])
      throw usageError('--confirm-each needs a terminal: use --before-reboot COMMAND without one.');
    hooks.set('BeforeReboot', { kind: 'Question' });
  }
  for (const gate of Object.keys(COMMAND_FLAGS) as readonly GateName[]) {
    const command = values[COMMAND_FLAGS[gate]];
    if (command === undefined) continue;
    // An empty command succeeds, and usually comes from a variable that is not set.
    if (command.trim() === '')
      throw usageError(`--${COMMAND_FLAGS[gate]} is empty: give it a shell command.`);
    hooks.set(gate, { kind: 'Command', command });
  }
  const unattended = UNATTENDED_FLAGS.find((flag) => values[flag]);
  if (unattended && hooks.size > 0)
    throw usageError(
      `with --${unattended}, nothing would be here to take your steps: leave it out, or use spec.gates in a manifest.`,
    );
  return hooks;
}

/** Returns the arguments that give a command the same hooks. */
export function argumentsOfHooks(hooks: GateHooks): readonly string[] {
  return [...hooks].flatMap(([gate, hook]) =>
    hook.kind === 'Question' ? ['--confirm-each'] : [flagOf(gate), hook.command],
  );
}

/** Names the flags that a maintenance needs to pass its gates. Their commands may hold secrets, and are not stored. */
export function describeHookFlags(gates: readonly GateName[] = []): string | undefined {
  const flags = gates.map((gate) =>
    gate === 'BeforeReboot' ? `${flagOf(gate)} (or --confirm-each)` : flagOf(gate),
  );
  return flags.length === 0 ? undefined : `your ${flags.join(' and ')}`;
}

export function flagOf(gate: GateName): string {
  return `--${COMMAND_FLAGS[gate]}`;
}
