import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { startDirectSimulator } from '../simulator/direct-reads.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { container, nodes, ON_ZFS, ordinaryCluster, vm } from './ordinary-clusters.ts';
import { standaloneCommand } from './standalone-command.ts';

const ONBOOT = { ...ON_ZFS, config: { onboot: 1 } };

/** Three full nodes. A reboot of pve2 moves container 204 away, and shuts down VM 103, which has no `onboot`. */
const FULL_NODES = ordinaryCluster(
  [
    vm(102, 'pve1', 26, ONBOOT),
    vm(103, 'pve2', 26, ON_ZFS),
    container(204, 'pve2', 2),
    vm(104, 'pve3', 26, ONBOOT),
    vm(105, 'pve2', 1, { ...ON_ZFS, status: 'stopped' }),
  ].map((guest) => ({ ...guest, config: { ...guest.config, net0: netOf(guest.type) } })),
  { nodes: nodes(3, 8, '32Gi') },
);

function netOf(type: string): string {
  return type === 'lxc' ? 'name=eth0,bridge=vmbr0' : 'virtio=BC:24:11:00:00:01,bridge=vmbr0';
}

export type BadNight = Awaited<ReturnType<typeof openBadNight>>;

interface NightOptions {
  readonly nodes?: readonly string[];
  /** The shell commands that follow the record of each step. */
  readonly before?: string;
  readonly after?: string;
  /** Called whenever the command waits. Ctrl-C is pressed once it returns true. */
  onWait?(): boolean | undefined;
}

/** Opens a simulated cluster for a patch night of `cslb reboot` in which a person steps in. */
export async function openBadNight(folder: string) {
  const clock = createVirtualClock();
  const simulator = await startDirectSimulator({ scenario: FULL_NODES, clock });
  await clock.advance(60_000);
  const { cluster, control } = simulator;
  const cslb = standaloneCommand(simulator, folder, clock.advance);
  const log = join(folder, 'steps');
  const request = join(folder, 'reboot');
  const stepOf = (name: string, command: string) => `echo ${name} $CSLB_NODE >> ${log}; ${command}`;
  return {
    simulator,
    control,
    clock,
    cslb,
    /** A shell command that makes the step's node reboot once the step has ended. */
    rebootCommand: `printf $CSLB_NODE > ${request}`,
    steps: () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : []),
    tasks: (...types: readonly string[]) => cluster.tasks().filter(({ type }) => types.includes(type)),
    /** Returns a guest's state and node, such as `running pve2`. */
    whereIs: (vmid: number) =>
      `${cluster.guests().find((guest) => guest.vmid === vmid)?.status} ${cluster.nodeOf(vmid)}`,
    run: ({ nodes: names = ['pve2'], before = 'true', after = 'true', onWait }: NightOptions = {}) =>
      cslb(
        [
          ...['reboot', ...names, '--yes', '--restart-containers', '--shut-down-guests', '--return'],
          ...['--before-reboot', stepOf('before', before), '--after-reboot', stepOf('after', after)],
        ],
        {
          stopsWhen() {
            if (existsSync(request)) {
              control.reboot(readFileSync(request, 'utf8'));
              rmSync(request);
            }
            return onWait?.() === true;
          },
        },
      ),
  };
}
