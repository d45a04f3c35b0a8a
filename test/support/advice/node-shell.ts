import { expect } from 'chai';
import type { Control } from '../../../simulator/control.ts';
import type { UserAction } from '../../../simulator/scenario/harm-document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';

/** A simulated cluster, and a way to let its time pass. */
export interface ShellSite {
  readonly simulator: Pick<Simulator, 'cluster' | 'control'>;
  pass(ms: number): Promise<unknown>;
}

type Effect = (control: Control, ...values: string[]) => unknown;

/** What a command in a node's shell does to the simulated cluster. A command that starts a task returns its UPID. */
const COMMANDS: readonly (readonly [RegExp, Effect])[] = [
  [
    /^(?:qm|pct) (start|stop|resume|reset) (\d+)$/,
    (control, action, vmid) => control.actAsUser(Number(vmid), action as UserAction),
  ],
  [/^(?:qm|pct) unlock (\d+)$/, (control, vmid) => control.unlockGuest(Number(vmid))],
  [
    /^(?:qm|pct) set (\d+) --onboot 0(?: --skiplock 1)?$/,
    (control, vmid) => control.configureGuest(Number(vmid), { onboot: 0 }),
  ],
  [
    /^ha-manager set \w+:(\d+) --state (disabled|started)$/,
    (control, vmid, state) => control.requestHaState(Number(vmid), state as 'disabled' | 'started'),
  ],
  [
    /^ceph health mute (\w+) (\d+)d( --sticky|)$/,
    (control, check, days, sticky) =>
      control.muteCephCheck(check, { durationMs: Number(days) * 86_400_000, isSticky: sticky !== '' }),
  ],
  [
    /^pvesh set \/cluster\/options --ha shutdown_policy=migrate$/,
    (control) => control.setOptions({ ha: { shutdown_policy: 'migrate' } }),
  ],
];

/**
 * Runs a command line as a node's shell does, with no pause between its commands. Fails if one of them does.
 *
 * @param node Where the line is pasted. Without it, each command finds its guest on any node.
 */
export async function pasteIntoShell(site: ShellSite, line: string, node?: string): Promise<void> {
  for (const command of line.split(' && ')) {
    const [, seconds] = /^sleep (\d+)$/.exec(command) ?? [];
    await (seconds ? site.pass(Number(seconds) * 1_000) : run(site, command, node));
  }
}

async function run(site: ShellSite, command: string, node: string | undefined): Promise<void> {
  const { cluster, control } = site.simulator;
  checkAccepted(site, command, node);
  const [pattern, effect] =
    COMMANDS.find(([known]) => known.test(command)) ?? expect.fail(`Unknown: ${command}`);
  const result = effect(control, ...(pattern.exec(command)?.slice(1) ?? []));
  const task = () => cluster.tasks().find(({ upid }) => upid === result);
  if (!task()) return;
  while (task()?.exitStatus === undefined) await site.pass(500);
  expect(task()?.exitStatus, command).to.equal('OK');
}

/** `qm` and `pct` know only their own kind of guest on their own node, and change no locked configuration. */
function checkAccepted({ simulator }: ShellSite, command: string, node: string | undefined): void {
  const [tool, verb, id = ''] = command.split(' ');
  const guest = simulator.cluster.guests().find(({ vmid }) => vmid === Number(id.replace(/^\w+:/, '')));
  const isVm = guest?.type === 'qemu';
  if (tool === 'ha-manager') expect(id, command).to.equal(`${isVm ? 'vm' : 'ct'}:${guest?.vmid}`);
  if (tool !== 'qm' && tool !== 'pct') return;
  expect(tool, command).to.equal(isVm ? 'qm' : 'pct');
  if (node !== undefined) expect(guest?.node, `the node of \`${command}\``).to.equal(node);
  if (verb === 'set' && !(isVm && command.includes('--skiplock')))
    expect(guest?.lock, `the lock before \`${command}\``).to.equal(undefined);
}
