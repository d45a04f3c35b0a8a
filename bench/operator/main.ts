// Measures the startup time, the memory and the CPU time of the built operator (bench/README.md):
//
//   npm run bench:operator [-- --clusters 200] [--source | --program FILE] [--only start|load|optimize]
//                          [--semi-space MIB]
//
// It builds the program into a temporary folder first, and runs it with the image's Node flags. --source
// measures `src/main.ts` instead, and --program the `dist/cslb.mjs` of another checkout, with the flags and
// the environment of that checkout's image. --semi-space sets the size of Node's young generation, which trades
// memory for CPU time.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { bundleProgram } from '../../scripts/build/bundle.ts';
import type { StrategyName } from '../../src/balancing/model/plan.ts';
import { formatTable } from '../../src/commands/terminal/table.ts';
import { checkoutProgram } from '../../test/support/commands/cslb-program.ts';
import {
  sharedControlPlane,
  stopSharedControlPlane,
} from '../../test/support/control-plane/shared-control-plane.ts';
import { imageSettings } from './image-settings.ts';
import { measureLoad } from './load.ts';
import { cpuUntilListening, secondsUntilHealthy } from './start.ts';

const STARTS = 9;
const SHARE = 0.02;

const { values } = parseArgs({
  options: {
    clusters: { type: 'string', default: '200' },
    source: { type: 'boolean', default: false },
    program: { type: 'string' },
    only: { type: 'string' },
    'semi-space': { type: 'string' },
  },
});

/** The image of the checkout whose program is measured. */
const IMAGE = imageSettings(values.program && join(dirname(values.program), '..', 'Dockerfile'));
const NODE_FLAGS = [...IMAGE.nodeFlags];
if (values['semi-space']) NODE_FLAGS.push(`--max-semi-space-size=${values['semi-space']}`);

async function measureStart(main: string): Promise<readonly string[][]> {
  const { adminKubeconfig } = await sharedControlPlane();
  const seconds: number[] = [];
  for (let start = 0; start < STARTS; start += 1) {
    seconds.push(await cpuUntilListening([...NODE_FLAGS, main], adminKubeconfig));
  }
  const cpu = seconds.toSorted((left, right) => left - right)[Math.floor(STARTS / 2)] ?? 0;
  const healthy = await secondsUntilHealthy([...NODE_FLAGS, main], adminKubeconfig, SHARE);
  return [
    ['start to listening, CPU seconds', cpu.toFixed(2)],
    ['first /healthz at 2 % of a core, seconds', healthy.toFixed(0)],
  ];
}

async function measureClusters(
  main: string,
  clusters: number,
  strategy: StrategyName,
): Promise<readonly string[][]> {
  const isOne = clusters === 1;
  const program = (files: readonly string[]) => {
    const { environment, ...rest } = checkoutProgram(files, NODE_FLAGS, main);
    return { ...rest, environment: { ...environment, ...IMAGE.environment } };
  };
  const result = await measureLoad(program, clusters, strategy);
  const name = isOne ? `1 cluster with ${strategy}` : `${clusters} clusters`;
  return [
    [`memory, ${name}, MiB`, result.memoryMiB.toFixed(0)],
    [`memory at most, ${name}, MiB`, result.peakMemoryMiB.toFixed(0)],
    [`/metrics, ${name}, kB`, (result.metricsBytes / 1000).toFixed(0)],
    [`requests an evaluation, ${name}`, result.requestsPerEvaluation.toFixed(1)],
    [`CPU ms an evaluation, ${name} (${result.evaluations})`, result.cpuMsPerEvaluation.toFixed(1)],
  ];
}

const folder = mkdtempSync(join(tmpdir(), 'pve-cslb-bench-'));
try {
  if (!values.source && values.program === undefined) await bundleProgram(folder);
  const main = values.source
    ? fileURLToPath(new URL('../../src/main.ts', import.meta.url))
    : (values.program ?? join(folder, 'cslb.mjs'));
  const rows: string[][] = [];
  const measures = (part: string) => (values.only ?? part) === part;
  if (measures('start')) rows.push(...(await measureStart(main)));
  if (measures('optimize')) rows.push(...(await measureClusters(main, 1, 'Optimize')));
  if (measures('load')) rows.push(...(await measureClusters(main, Number(values.clusters), 'Cslb')));
  const titles = [{ title: 'MEASURE' }, { title: 'VALUE', align: 'right' }] as const;
  for (const line of formatTable(titles, rows)) console.log(line);
} finally {
  rmSync(folder, { recursive: true });
  await stopSharedControlPlane();
}
