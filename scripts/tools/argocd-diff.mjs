import { fileURLToPath } from 'node:url';
import { QUICK_COMPILER_FLAGS } from './go-build.mjs';
import { ensureTools } from './tools.mjs';

const ENGINE = 'github.com/argoproj/argo-cd/gitops-engine';

/**
 * Argo CD's diff engine as a program. No binary is published, so it is always built.
 *
 * @type {import('./tools.mjs').ToolSet}
 */
export const ARGOCD_DIFF = {
  title: "Argo CD's diff engine",
  purpose: 'a test',
  testsWithout: 'npm test',
  directory: fileURLToPath(new URL('./argocd-diff', import.meta.url)),
  variable: 'ARGOCD_DIFF',
  cache: 'argocd-diff',
  versions: [ENGINE],
  source: 'main.go',
  archives: {},
  condaPackages: {},
  tools: [
    {
      name: 'argocd-diff',
      package: '.',
      module: ENGINE,
      compilerFlags: QUICK_COMPILER_FLAGS,
      linkerFlags: () => '-s -w',
      buildSeconds: 150,
    },
  ],
};

/**
 * Returns the folder with `argocd-diff`. Builds it first when it is missing.
 *
 * @param {NodeJS.ProcessEnv} environment
 */
export function ensureArgoCdDiff(environment) {
  return ensureTools(ARGOCD_DIFF, environment);
}
