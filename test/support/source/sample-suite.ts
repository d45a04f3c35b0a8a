import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runMochaSuite } from '../../../scripts/test/mocha-suite.ts';
import type { TestListener } from '../../../scripts/test/progress.ts';

/** Runs a test file with the test runner, and returns each NAME that it has printed as `ran NAME`. */
export async function runSampleSuite(
  source: string,
  selection: Partial<Parameters<typeof runMochaSuite>[1]> = {},
  onTest?: TestListener,
) {
  const folder = mkdtempSync(join(tmpdir(), 'cslb-sample-'));
  const [file, log] = [join(folder, 'sample.cjs'), join(folder, 'log')];
  const output = openSync(log, 'w');
  try {
    writeFileSync(file, source);
    const suite = { name: 'sample', timeoutSeconds: 60, require: [] };
    await runMochaSuite(
      suite,
      { files: [file], tier: undefined, mochaOptions: [], ...selection },
      output,
      onTest,
    );
    return readFileSync(log, 'utf8').match(/(?<=^ran )\w+/gm) ?? [];
  } finally {
    closeSync(output);
    rmSync(folder, { recursive: true });
  }
}
