import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { Ajv } from 'ajv';
import { invalidInput, messageOf } from '../../src/lib/errors.ts';
import { cluster, guest, node } from '../../test/support/balancing/cluster-model.ts';
import { type LoadProfile, STEP_MINUTES } from './load-profile.ts';

/** The recorded load of VMs on invented nodes. bench/README.md describes the format. */
export interface Trace {
  readonly stepSeconds: number;
  readonly historySteps: number;
  readonly nodes: NodeSize & { readonly count: number; readonly sizes?: readonly NodeSize[] };
  readonly guests: readonly TraceGuest[];
  readonly reboots?: readonly { readonly node: number; readonly step: number; readonly steps: number }[];
}

interface NodeSize {
  readonly cpus: number;
  readonly memoryGiB: number;
}

export interface TraceGuest {
  readonly cpus: number;
  readonly memoryMiB: number;
  readonly node: number;
  readonly cpuPermille: readonly number[];
  readonly heldMiB: readonly number[];
  readonly firstStep?: number;
  readonly endStep?: number;
}

const MIB = 2 ** 20;
/** The memory that each node uses itself. */
export const NODE_MEMORY_MIB = 2_048;
export const FIRST_VMID = 100;

const record = (required: object, optional: object = {}) => ({
  type: 'object',
  properties: { ...required, ...optional },
  required: Object.keys(required),
});
const POSITIVE = { type: 'number', exclusiveMinimum: 0 };
const INDEX = { type: 'integer', minimum: 0 };
const SERIES = { type: 'array', items: { type: 'number', minimum: 0 } };
const SIZE = { cpus: POSITIVE, memoryGiB: POSITIVE };
const SCHEMA = record(
  {
    stepSeconds: { type: 'number', minimum: STEP_MINUTES * 60, maximum: STEP_MINUTES * 60 },
    historySteps: INDEX,
    nodes: record(
      { count: { ...INDEX, minimum: 1, maximum: 250 }, ...SIZE },
      { sizes: { type: 'array', items: record(SIZE) } },
    ),
    guests: {
      type: 'array',
      minItems: 1,
      items: record(
        { cpus: POSITIVE, memoryMiB: POSITIVE, node: INDEX, cpuPermille: SERIES, heldMiB: SERIES },
        { firstStep: INDEX, endStep: INDEX },
      ),
    },
  },
  { reboots: { type: 'array', items: record({ node: INDEX, step: INDEX, steps: INDEX }) } },
);

/** Reads a trace from a JSON file, which may be gzipped. Throws `InvalidInput` if the file is not one. */
export function readTrace(path: string): Trace {
  const invalid = (problem: string) =>
    invalidInput(`${path} is not a trace as bench/README.md describes it: ${problem}.`);
  let trace: unknown;
  try {
    const bytes = readFileSync(path);
    trace = JSON.parse(new TextDecoder().decode(bytes[0] === 0x1f ? gunzipSync(bytes) : bytes));
  } catch (error) {
    throw invalid(messageOf(error));
  }
  const ajv = new Ajv();
  if (!ajv.validate<Trace>(SCHEMA, trace)) throw invalid(ajv.errorsText(ajv.errors, { dataVar: 'trace' }));
  const steps = stepsOf(trace);
  if (steps <= trace.historySteps) throw invalid('it has no steps after its history');
  const { count, sizes } = trace.nodes;
  if (sizes !== undefined && sizes.length !== count) throw invalid(`nodes.sizes must have ${count} entries`);
  if (trace.reboots?.some(({ node }) => node >= count))
    throw invalid('it reboots a node that does not exist');
  for (const [position, { node, cpuPermille, heldMiB }] of trace.guests.entries()) {
    if (node >= count) throw invalid(`guest ${position} is on a node that does not exist`);
    if (cpuPermille.length !== steps || heldMiB.length !== steps) {
      throw invalid(`the series of guest ${position} must have ${steps} steps`);
    }
  }
  return trace;
}

export function stepsOf({ guests }: Trace): number {
  return guests[0]?.cpuPermille.length ?? 0;
}

export function nodeSizes({ nodes: { count, sizes, ...size } }: Trace): readonly NodeSize[] {
  return sizes ?? Array.from({ length: count }, () => size);
}

export function nodeName(position: number): string {
  return `pve${position + 1}`;
}

/**
 * Returns the trace as a load profile. Its guests start fully loaded, so that the recorded fractions are
 * factors.
 */
export function loadProfileOf(trace: Trace): LoadProfile {
  const guests = trace.guests.map((each, position) =>
    guest(FIRST_VMID + position, nodeName(each.node), {
      cpuCount: each.cpus,
      cpuUsedShare: 1,
      memoryBytes: each.memoryMiB * MIB,
      memoryHostBytes: each.memoryMiB * MIB,
      memoryMaxBytes: each.memoryMiB * MIB,
      uptimeSeconds: 1_000_000,
    }),
  );
  const nodes = nodeSizes(trace).map(({ cpus, memoryGiB }, position) => {
    const here = trace.guests.filter((each) => each.node === position);
    return node(nodeName(position), {
      cpuCores: cpus,
      cpuThreads: cpus,
      cpuUsedShare: here.reduce((sum, each) => sum + each.cpus, 0) / cpus,
      memoryTotalBytes: memoryGiB * 1_024 * MIB,
      memoryUsedBytes: here.reduce((sum, each) => sum + each.memoryMiB, NODE_MEMORY_MIB) * MIB,
    });
  });
  return {
    start: cluster({ nodes, guests }),
    historySteps: trace.historySteps,
    steps: stepsOf(trace) - trace.historySteps,
    lifetimes: trace.guests.map(({ firstStep = 0, endStep = stepsOf(trace) }) => ({ firstStep, endStep })),
    reboots: (trace.reboots ?? [])
      .map((each) => ({ ...each, node: nodeName(each.node) }))
      .sort((left, right) => left.step - right.step),
    factorsOf(position, minute) {
      const step = Math.floor(minute / STEP_MINUTES);
      const { cpuPermille = [], heldMiB = [], memoryMiB = 1 } = trace.guests[position] ?? {};
      return { cpu: (cpuPermille[step] ?? 0) / 1_000, memory: (heldMiB[step] ?? 0) / memoryMiB };
    },
  };
}
