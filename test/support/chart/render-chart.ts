import { parse, stringify } from 'yaml';
import { getOrCreate } from '../../../src/lib/collections.ts';
import type { CommandResult } from '../processes/run-command.ts';
import { chartFolder, runHelm } from './helm.ts';

/** A rendered Kubernetes object, loosely typed so that tests can inspect any field. */
export interface RenderedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly [field: string]: unknown;
}

export interface Rendering {
  readonly chart: string;
  readonly values?: object;
  /** Values files, which `values` overrides. */
  readonly files?: readonly string[];
  readonly release?: string;
  readonly namespace?: string;
  /** Further arguments of `helm template`. */
  readonly args?: readonly string[];
}

const renderings = new Map<string, Promise<CommandResult>>();

/** Runs `helm template`, and caches the result for identical input. */
export function helmTemplate(rendering: Rendering): Promise<CommandResult> {
  const question = JSON.stringify(rendering);
  const answer = renderings.get(question) ?? runTemplate(rendering);
  renderings.set(question, answer);
  return answer;
}

function runTemplate(rendering: Rendering): Promise<CommandResult> {
  const { chart, values = {}, files = [], args = [] } = rendering;
  const { release = 'pve-cslb-operator', namespace = 'pve-cslb-system' } = rendering;
  return runHelm(
    [
      'template',
      release,
      chartFolder(chart),
      `--namespace=${namespace}`,
      ...files.map((file) => `--values=${file}`),
      '--values=-',
      ...args,
    ],
    // Write YAML 1.1, because helm reads an unquoted `no` as false.
    { input: stringify(values, { version: '1.1' }) },
  );
}

/** The parsed documents by their text. Most renderings share the CRDs, which take longer to parse than to render. */
const documents = new Map<string, RenderedObject | null>();

/** The objects of a chart. */
export async function renderChart(rendering: Rendering): Promise<readonly RenderedObject[]> {
  const { code, stdout, stderr } = await helmTemplate(rendering);
  if (code !== 0) throw new Error(`helm template refuses: ${stderr}`);
  return stdout
    .split(/^---$/m)
    .map((text) => structuredClone(getOrCreate(documents, text, () => parse(text))))
    .filter((object) => object !== null);
}

/** Returns the message with which a chart rejects the values. */
export async function chartRejection(rendering: Rendering): Promise<string> {
  const { code, stdout, stderr } = await helmTemplate(rendering);
  if (code === 0) throw new Error(`helm template accepts the values and renders:\n${stdout.slice(0, 500)}`);
  return stderr;
}

/** Returns the only object of a kind, optionally filtered by name. */
export function objectOf(objects: readonly RenderedObject[], kind: string, name?: string): RenderedObject {
  const found = objects.filter(
    (object) => object.kind === kind && (name === undefined || object.metadata.name === name),
  );
  if (found.length === 1 && found[0]) return found[0];
  throw new Error(`There are ${found.length} objects ${kind} ${name ?? ''}, not one.`);
}
