import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { liveLabs } from '../commands/live-lab.ts';
import { startDirectSimulator } from '../simulator/direct-reads.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import { container, ordinaryCluster, vm } from './ordinary-clusters.ts';
import { standaloneCommand } from './standalone-command.ts';

const HURRIED_WAIT_MS = 480_000;
const PASSTHROUGH = { config: { hostpci0: '0000:01:00.0' } } as const;

/** A reboot of pve2 shuts down VM 103, which has no `onboot`, and moves container 204 away from its backup job. */
const TIED_CLUSTER = ordinaryCluster([vm(103, 'pve2', 2, PASSTHROUGH), container(204, 'pve2', 1)], {
  backupJobs: [{ id: 'nightly', node: 'pve2', guests: [103, 204] }],
});

export const ACCEPTED_DOWNTIME = ['--restart-containers', '--shut-down-guests'];

/** Returns steps that log their runs in `folder`. The first step fails for the nodes given to `failOn`. */
export function loggedSteps(folder: string) {
  const [log, broken] = [join(folder, 'steps.log'), join(folder, 'broken')];
  writeFileSync(broken, '');
  return {
    flags: [
      ...['--before-reboot', `echo before $CSLB_NODE >>${log}; ! grep -q $CSLB_NODE ${broken}`],
      ...['--after-reboot', `echo after $CSLB_NODE >>${log}`],
    ],
    failOn: (...nodes: readonly string[]) => writeFileSync(broken, nodes.join('\n')),
    /** Returns the runs since the last call, such as `before pve2`. */
    takeRuns(): readonly string[] {
      const runs = existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : [];
      rmSync(log, { force: true });
      return runs;
    },
  };
}

/** Returns a function that opens a simulated cluster for `cslb reboot` and `cslb drain`. Call it inside `describe`. */
export function patchNightLabs() {
  const labs = liveLabs();
  let running: Simulator | undefined;
  afterEach(async () => {
    await running?.stop();
    running = undefined;
  });
  return async (scenario: ScenarioDocument = TIED_CLUSTER) => {
    await running?.stop();
    const clock = createVirtualClock();
    const simulator = await startDirectSimulator({ scenario, clock });
    running = simulator;
    await clock.advance(60_000);
    const { cluster, control } = simulator;
    let isHurried = () => false;
    let hurriedWaitMs = HURRIED_WAIT_MS;
    return {
      ...{ cluster, control, clock },
      folder: labs.folder,
      steps: loggedSteps(labs.folder),
      cslb: standaloneCommand(simulator, labs.folder, (milliseconds) =>
        clock.advance(isHurried() ? hurriedWaitMs : milliseconds),
      ),
      /** Makes each wait of a command long while the condition holds, because the retry of a request takes real time. */
      hurryWhile(condition: () => boolean, waitMs = HURRIED_WAIT_MS) {
        isHurried = condition;
        hurriedWaitMs = waitMs;
      },
      nodeOf: (vmid: number) => cluster.guests().find((guest) => guest.vmid === vmid)?.node,
      requestCount: () => simulator.requests().length,
      reboots: () => cluster.tasks().flatMap(({ type, node }) => (type === 'stopall' ? [node] : [])),
      down: () => cluster.guests().flatMap(({ status, vmid }) => (status === 'running' ? [] : [vmid])),
    };
  };
}
