import { fileURLToPath } from 'node:url';
import { QUICK_COMPILER_FLAGS } from './go-build.mjs';

const MODULE = 'sigs.k8s.io/krew';

/**
 * krew, the installer of kubectl plugins, under the name by which kubectl finds it. One test needs it, and builds it.
 *
 * @type {import('./tools.mjs').ToolSet}
 */
export const KREW = {
  title: 'krew',
  purpose: 'a test',
  testsWithout: 'npm test',
  directory: fileURLToPath(new URL('./krew', import.meta.url)),
  variable: 'KREW_TOOLS',
  cache: 'krew',
  versions: [MODULE],
  archives: {},
  condaPackages: {},
  tools: [
    {
      name: 'kubectl-krew',
      package: `${MODULE}/cmd/krew`,
      module: MODULE,
      compilerFlags: QUICK_COMPILER_FLAGS,
      linkerFlags: () => '-s -w',
      buildSeconds: 40,
    },
  ],
};
