import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { GeneratedFile } from '../generated-file.ts';

const FOLDER = 'helm/pve-cslb-operator/files/crds';

/**
 * Copies the CRDs into the chart. A link would not do, because helm does not follow links out of the chart's
 * folder when it packages the chart.
 */
export function chartCrds(root: URL): readonly GeneratedFile[] {
  return globSync('crds/*.yaml', { cwd: fileURLToPath(root) })
    .sort()
    .map((path) => ({
      path: `${FOLDER}/${basename(path)}`,
      text: `# A copy of ${path}, made by \`npm run generate\`. Do not edit.\n${readFileSync(new URL(path, root), 'utf8')}`,
    }));
}
