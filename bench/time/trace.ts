import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { Ajv } from 'ajv';
import { invalidInput, messageOf } from '../../src/lib/errors.ts';
import { cluster, guest, node } from '../../test/support/balancing/cluster-model.ts';
import { type LoadProfile, STEP_MINUTES } from './load-profile.ts';

/** The recorded load of VMs on equal nodes. docs/benchmarks.md describes the format. */
export interface Trace {
  readonly stepSeconds: number;
  readonly historySteps: number;
  readonly nodes: { readonly count: number; readonly cpus: number; readonly memoryGiB: number };
  readonly guests: readonly TraceGuest[];
}

export interface TraceGuest {
  readonly cpus: number;
  readonly memoryMiB: number;
  readonly node: number;
  readonly cpuPermille: readonly number[];
  readonly heldMiB: readonly number[];
}

const MIB = 2 ** 20;
/** The memory that each node uses itself. */
export const NODE_MEMORY_MIB = 2_048;
export const FIRST_VMID = 100;

const record = (properties: object) => ({ type: 'object', properties, required: Object.keys(properties) });
const POSITIVE = { type: 'number', exclusiveMinimum: 0 };
const INDEX = { type: 'integer', minimum: 0 };
const SERIES = { type: 'array', items: { type: 'number', minimum: 0 } };
const SCHEMA = record({
  stepSeconds: { type: 'number', minimum: STEP_MINUTES * 60, maximum: STEP_MINUTES * 60 },
  historySteps: INDEX,
  nodes: record({ count: { ...INDEX, minimum: 1, maximum: 250 }, cpus: POSITIVE, memoryGiB: POSITIVE }),
  guests: {
    type: 'array',
    minItems: 1,
    items: record({ cpus: POSITIVE, memoryMiB: POSITIVE, node: INDEX, cpuPermille: SERIES, heldMiB: SERIES }),
  },
});

/** Reads a trace from a JSON file, which may be gzipped. Throws `InvalidInput` if the file is not one. */
export function readTrace(path: string): Trace {
  const invalid = (problem: string) =>
    invalidInput(`${path} is not a trace as docs/benchmarks.md describes it: ${problem}.`);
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
  for (const [position, { node, cpuPermille, heldMiB }] of trace.guests.entries()) {
    if (node >= trace.nodes.count) throw invalid(`guest ${position} is on a node that does not exist`);
    if (cpuPermille.length !== steps || heldMiB.length !== steps) {
      throw invalid(`the series of guest ${position} must have ${steps} steps`);
    }
  }
  return trace;
}

function stepsOf({ guests }: Trace): number {
  return guests[0]?.cpuPermille.length ?? 0;
}

export function nodeName(position: number): string {
  return `pve${position + 1}`;
}

/**
 * Returns the trace as a load profile. Its guests start fully loaded, so that the recorded fractions are
 * factors.
 */
export function loadProfileOf(trace: Trace): LoadProfile {
  const { count, cpus, memoryGiB } = trace.nodes;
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
  const nodes = Array.from({ length: count }, (_, position) => {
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
    factorsOf(position, minute) {
      const step = Math.floor(minute / STEP_MINUTES);
      const { cpuPermille = [], heldMiB = [], memoryMiB = 1 } = trace.guests[position] ?? {};
      return { cpu: (cpuPermille[step] ?? 0) / 1_000, memory: (heldMiB[step] ?? 0) / memoryMiB };
    },
  };
}
