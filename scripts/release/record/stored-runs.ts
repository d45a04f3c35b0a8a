import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startSimulator } from '../../../simulator/simulator.ts';
import { openLiveLab } from '../../../test/support/commands/live-lab.ts';
import { runCslb } from '../../../test/support/commands/run-cslb.ts';
import type { Situation } from '../../../test/support/released/release-folder.ts';
import { labScenario } from '../../../test/support/simulator/scenarios.ts';
import { createVirtualClock } from '../../../test/support/virtual-time/virtual-clock.ts';

/** Returns the state that `cslb balance` stores when it exits with a migration in flight. */
export async function storedRuns(): Promise<Situation> {
  const folder = mkdtempSync(join(tmpdir(), 'cslb-runs-'));
  const clock = createVirtualClock();
  const scenario = labScenario({ migrationBandwidth: '32Mi' });
  const simulator = await startSimulator({ scenario, clock });
  try {
    await clock.advance(60_000);
    const lab = openLiveLab(simulator, folder, clock);
    const state = join(folder, 'state.json');
    const args = ['balance', '--tolerance', '0.3', '--no-wait', '--state', state];
    const { code, stderr } = await runCslb(args, { env: lab.env, clock: lab.clock() });
    if (code !== 0) throw new Error(`cslb balance ended with ${code}: ${stderr}`);
    return {
      time: new Date(clock.now()).toISOString(),
      cluster: scenario,
      runs: JSON.parse(readFileSync(state, 'utf8')),
    };
  } finally {
    await simulator.stop();
    rmSync(folder, { recursive: true });
  }
}
