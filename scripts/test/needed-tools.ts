import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ARGOCD_DIFF } from '../tools/argocd-diff.mjs';
import { CHART_TOOLS } from '../tools/chart-tools.mjs';
import { CONTROL_PLANE } from '../tools/control-plane.mjs';
import { KREW } from '../tools/krew.mjs';
import type { ToolSet } from '../tools/tools.mjs';

/** The other suites run no tool, although some of their tests import the code that fetches tools. */
const SUITES_WITH_TOOLS = /^test\/(e2e|chart|image)\//;
const RELATIVE_IMPORT = /^import (?!type )[^']*'(\.[^']*)';$/gm;

/** These files start the demo as a process, so their imports do not show its tools. */
const STARTING_DEMO = [
  'test/e2e/demo.test.ts',
  'test/e2e/demo-interrupted.test.ts',
  'test/support/documentation/playground.ts',
];

/** The modules through which tests get each set of tools. */
const MODULES: readonly (readonly [ToolSet, readonly string[]])[] = [
  [CONTROL_PLANE, ['scripts/tools/control-plane.mjs', ...STARTING_DEMO]],
  [CHART_TOOLS, ['scripts/tools/chart-tools.mjs', ...STARTING_DEMO]],
  [KREW, ['scripts/tools/krew.mjs']],
  [ARGOCD_DIFF, ['scripts/tools/argocd-diff.mjs']],
];

/**
 * Returns the tools that the test files need, judged by what they import. Each test would fetch its own, but a download
 * could outlast its timeout, and a missing tool would fail hundreds of tests.
 */
export function neededTools(testFiles: readonly string[]): readonly ToolSet[] {
  const loaded = new Set(testFiles.filter((file) => SUITES_WITH_TOOLS.test(file)));
  // The loop also visits the files that it adds.
  for (const file of loaded) {
    for (const [, path = ''] of readFileSync(file, 'utf8').matchAll(RELATIVE_IMPORT))
      loaded.add(join(dirname(file), path));
  }
  return MODULES.filter(([, modules]) => modules.some((module) => loaded.has(module))).map(([set]) => set);
}
