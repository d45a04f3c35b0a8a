import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { builtMain } from '../../test/support/commands/built-program.ts';
import { type CslbProgram, checkoutProgram } from '../../test/support/commands/cslb-program.ts';
import { OPERATOR_TOKEN } from '../../test/support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../../test/support/lab/lab.ts';
import { balancePolicy } from '../../test/support/lab/lab-objects.ts';
import { imageSettings } from '../operator/image-settings.ts';
import { largeScenario } from './large-scenario.ts';
import type { ProcessUsage } from './usage-recorder.ts';

export interface ClusterSize {
  readonly nodes: number;
  readonly guests: number;
}

/** The arguments of each measured command. */
const COMMANDS: Readonly<Record<string, readonly string[]>> = {
  plan: ['plan', '--policy', 'policy.json'],
  balance: ['balance', '--dry-run', '--policy', 'policy.json'],
  check: ['check'],
  place: ['place', '--memory', '8Gi', '--cpus', '2'],
  snapshot: ['snapshot', 'snapshot.json'],
};
export const SUBJECTS = [...Object.keys(COMMANDS), 'operator'];

const NAME = 'large';
const POLICY = {
  mode: 'DryRun',
  strategy: 'Optimize',
  tolerance: '20%',
  weights: { cpu: 0, memory: 1 },
  maxMigrations: 500,
  interval: '1h',
} as const;
const TIMEOUT_MS = 300_000;
/** How long the operator runs on after it has stored its plan, so that it also writes its GuestReports. */
const REPORTS_MS = 5_000;
const RECORDER = new URL('usage-recorder.ts', import.meta.url).href;

/** Runs each subject once, as a process of its own, against one simulated cluster in this process. */
export async function measureLive(
  { nodes, guests }: ClusterSize,
  subjects: readonly string[],
): Promise<ReadonlyMap<string, ProcessUsage>> {
  const main = await builtMain();
  const folder = mkdtempSync(join(tmpdir(), 'pve-cslb-bench-'));
  const usageFile = join(folder, 'usage.json');
  const recorded = (files: readonly string[], flags: readonly string[], variables: NodeJS.ProcessEnv) => {
    const program = checkoutProgram(files, [...flags, '--import', RECORDER], main);
    return { ...program, environment: { ...program.environment, ...variables, BENCH_USAGE_FILE: usageFile } };
  };
  const image = imageSettings();
  const lab = await openLab('bench', {
    program: (files) => recorded(files, image.nodeFlags, image.environment),
    speed: 1,
  });
  try {
    const { simulator } = await lab.addCluster(NAME, largeScenario(nodes, guests));
    writeFileSync(join(folder, 'ca.pem'), simulator.caCertificate);
    writeFileSync(join(folder, 'policy.json'), JSON.stringify(balancePolicy(lab.named(NAME), POLICY)));
    const command = recorded([], [], {
      CSLB_PROXMOX_NODE: simulator.url,
      CSLB_TOKEN_ID: OPERATOR_TOKEN.id,
      CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret,
      CSLB_CA_FILE: 'ca.pem',
      XDG_STATE_HOME: folder,
    });
    const usages = new Map<string, ProcessUsage>();
    for (const subject of subjects) {
      const args = COMMANDS[subject];
      await (args === undefined ? evaluateOnce(lab) : runCommand(command, args, folder));
      usages.set(subject, JSON.parse(readFileSync(usageFile, 'utf8')));
      rmSync(usageFile);
    }
    return usages;
  } finally {
    rmSync(folder, { recursive: true });
    await lab.close();
  }
}

async function runCommand(program: CslbProgram, args: readonly string[], cwd: string): Promise<void> {
  const child = spawn(program.binary, [...program.args, ...args], {
    cwd,
    env: program.environment,
    stdio: ['ignore', 'ignore', 'pipe'],
    timeout: TIMEOUT_MS,
  });
  const [stderr, [code]] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  // Exit code 3 is a complete result that needs attention.
  if (code !== 0 && code !== 3) throw new Error(`cslb ${args.join(' ')} ended with ${code}: ${stderr}`);
}

/** Starts the operator, and stops it after its first plan. */
async function evaluateOnce(lab: Lab): Promise<void> {
  await lab.addPolicy(NAME, POLICY);
  const operator = lab.startOperator(['--log-level', 'info']);
  await lab.policyWhen(NAME, 'has a plan', ({ status }) => (status?.plan?.migrationCount ?? 0) > 0);
  await sleep(REPORTS_MS);
  await operator.stop();
}
