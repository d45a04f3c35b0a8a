import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { StrategyName } from '../../../src/balancing/model/plan.ts';
import { runPlan } from './plan-folder.ts';

/** The output of `cslb plan` for a case in `test/fixtures/field`. */
export interface FieldResponse {
  /** The form of `cslb plan --output json`. */
  readonly report: {
    readonly balanced: boolean | null;
    readonly imbalance: { readonly value: number | null };
    readonly predicted: { readonly value: number | null };
    readonly migrations: readonly {
      readonly vmid: number;
      readonly source: string;
      readonly target: string;
    }[];
    readonly problems: readonly { readonly subject: string; readonly reason: string }[];
    readonly skipped: readonly { readonly vmid: number; readonly reason: string }[];
  };
  /** All notes that accompany the report, joined into one line. */
  readonly notes: string;
}

/** A snapshot as it was recorded. */
export function fieldSnapshot(name: string): unknown {
  return JSON.parse(readFileSync(fieldFile(`${name}.snapshot.json`), 'utf8'));
}

/** Plans the snapshot `name` with the policy `name.strategy`, each a file of the folder. */
export async function planFieldCase(name: string, strategy: StrategyName): Promise<FieldResponse> {
  const { code, stdout, stderr } = await runPlan([
    '--snapshot',
    fieldFile(`${name}.snapshot.json`),
    '--policy',
    fieldFile(`${name}.${strategy}.yaml`),
    '--output=json',
  ]);
  if (code !== 0) throw new Error(`cslb plan ended with ${code}: ${stderr}`);
  return { report: JSON.parse(stdout), notes: stderr.replaceAll(/\s+/g, ' ') };
}

function fieldFile(name: string): string {
  return fileURLToPath(new URL(`../../fixtures/field/${name}`, import.meta.url));
}
