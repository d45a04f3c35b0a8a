import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openLiveLab } from '../commands/live-lab.ts';
import type { runCslb } from '../commands/run-cslb.ts';
import { rebootCluster } from '../maintenance/reboot-cluster.ts';
import type { openRebootWorld } from '../maintenance/reboot-world.ts';
import { startDirectSimulator } from '../simulator/direct-reads.ts';
import { labScenario } from '../simulator/scenarios.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';
import type { BorderlineCase } from './borderline-cases.ts';

/** One file for each release, with the outcome of each case by title. */
export const OUTCOMES_FOLDER = fileURLToPath(new URL('../../fixtures/released-outcomes/', import.meta.url));

/** The entry points of the version under test: this one, or a checkout of a release. */
export interface Version {
  readonly runCslb: typeof runCslb;
  readonly openRebootWorld: typeof openRebootWorld;
}

const START_TIMEOUT_MS = 360_000;
const COMPLETION_TIMEOUT_MS = 3_600_000;

/** Runs a case, and describes what a script or a pipeline would notice of it. */
export function outcomeOf(borderline: BorderlineCase, version: Version): Promise<string> {
  return borderline.kind === 'Command'
    ? runCommand(borderline, version)
    : runMaintenance(borderline, version);
}

async function runCommand(
  { cluster, line, policy }: BorderlineCase & { readonly kind: 'Command' },
  version: Version,
): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'cslb-borderline-'));
  const clock = createVirtualClock();
  const simulator = await startDirectSimulator({ scenario: labScenario(cluster), clock });
  try {
    await clock.advance(60_000);
    const lab = openLiveLab(simulator, folder, clock);
    const spec = { clusterRef: { name: 'lab' }, mode: 'Automatic', ...policy };
    const stdin = JSON.stringify({
      apiVersion: 'pve-cslb.io/v1alpha1',
      kind: 'BalancePolicy',
      metadata: { name: 'lab' },
      spec,
    });
    const args = [...line.split(' '), ...(policy ? ['--policy', '-'] : [])];
    const { code } = await version.runCslb(args, { stdin, env: lab.env, clock: lab.clock() });
    const hasMigrated = simulator.cluster.tasks().some(({ type }) => type.endsWith('migrate'));
    return `exit code ${code}${hasMigrated ? ' and migrations' : ''}`;
  } finally {
    await simulator.stop();
    rmSync(folder, { recursive: true });
  }
}

async function runMaintenance(
  { cluster, spec }: BorderlineCase & { readonly kind: 'Maintenance' },
  version: Version,
): Promise<string> {
  const { ceph: _, ...scenario } = rebootCluster(cluster);
  const world = await version.openRebootWorld(scenario, { spec });
  try {
    if (!(await world.pass(START_TIMEOUT_MS, () => world.simulator.cluster.tasks().length > 0)))
      return 'waits';
    return (await world.pass(COMPLETION_TIMEOUT_MS, world.isComplete)) ? 'completes' : 'gets stuck';
  } finally {
    await world.close();
  }
}
