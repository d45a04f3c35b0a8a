import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { builtMain } from '../../test/support/commands/built-program.ts';
import { type CslbProgram, checkoutProgram } from '../../test/support/commands/cslb-program.ts';
import { OPERATOR_TOKEN } from '../../test/support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../../test/support/lab/lab.ts';
import type { ObjectName } from '../../test/support/lab/lab-objects.ts';
import { imageSettings } from '../operator/image-settings.ts';
import type { ProcessUsage } from './usage-recorder.mjs';

export interface ClusterSize {
  readonly nodes: number;
  readonly guests: number;
}

interface MeasuredCommand {
  readonly args: readonly string[];
  /** The exit codes of a valid run. By default, they include 3: a complete result that needs attention. */
  readonly exitCodes?: readonly number[];
}

/** What is measured: a command, or the operator until `until` has returned. */
type Program = MeasuredCommand | { readonly until: (lab: Lab) => Promise<void> };

/** A cluster, the manifests that `manifests.yaml` holds, and the programs that run against it by name. */
export interface Workload {
  scenario(nodes: number, guests: number): ScenarioDocument;
  manifests(metadata: ObjectName): readonly object[];
  readonly programs: Readonly<Record<string, Program>>;
}

export const NAME = 'large';
const TIMEOUT_MS = 300_000;
const RECORDER = new URL('usage-recorder.mjs', import.meta.url).href;

/** Runs each of the workload's chosen programs once, as a process of its own, against one simulated cluster in this process. */
export async function measureLive(
  workload: Workload,
  { nodes, guests }: ClusterSize,
  subjects: readonly string[],
): Promise<ReadonlyMap<string, ProcessUsage>> {
  const programs = Object.entries(workload.programs).filter(([subject]) => subjects.includes(subject));
  if (programs.length === 0) return new Map();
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
    const { simulator } = await lab.addCluster(NAME, workload.scenario(nodes, guests));
    writeFileSync(join(folder, 'ca.pem'), simulator.caCertificate);
    const documents = workload.manifests(lab.named(NAME)).map((manifest) => JSON.stringify(manifest));
    writeFileSync(join(folder, 'manifests.yaml'), documents.join('\n---\n'));
    const command = recorded([], [], {
      CSLB_PROXMOX_NODE: simulator.url,
      CSLB_TOKEN_ID: OPERATOR_TOKEN.id,
      CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret,
      CSLB_CA_FILE: 'ca.pem',
      XDG_STATE_HOME: folder,
    });
    const usages = new Map<string, ProcessUsage>();
    for (const [subject, program] of programs) {
      await ('args' in program ? runCommand(command, program, folder) : runOperator(lab, program.until));
      usages.set(subject, JSON.parse(readFileSync(usageFile, 'utf8')));
      rmSync(usageFile);
    }
    return usages;
  } finally {
    rmSync(folder, { recursive: true });
    await lab.close();
  }
}

async function runCommand(
  program: CslbProgram,
  { args, exitCodes = [0, 3] }: MeasuredCommand,
  cwd: string,
): Promise<void> {
  const child = spawn(program.binary, [...program.args, ...args], {
    cwd,
    env: program.environment,
    stdio: ['ignore', 'ignore', 'pipe'],
    timeout: TIMEOUT_MS,
  });
  const [stderr, [code]] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  if (!exitCodes.includes(code)) throw new Error(`cslb ${args.join(' ')} ended with ${code}: ${stderr}`);
}

async function runOperator(lab: Lab, until: (lab: Lab) => Promise<void>): Promise<void> {
  const operator = lab.startOperator(['--log-level', 'info']);
  await until(lab);
  await operator.stop();
}
