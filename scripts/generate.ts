/**
 * Writes all generated files:
 * - from `crds/` and `src/api/`: the types and limits of our kinds, the API reference, and the CRDs and
 *   schema in the charts;
 * - from `src/commands/`: the tables of options in `docs/reference/cslb.md`;
 * - from `src/operator/metrics/`: the tables in `docs/reference/metrics.md`;
 * - from the charts' values.yaml: their READMEs;
 * - from `package.json`: the version and the repository's address in other files.
 *
 * With `--check` it writes nothing and exits with 1 when a file is out of date.
 */

import { readProject } from './generate/addresses.ts';
import { chartCrds } from './generate/charts/chart-crds.ts';
import { chartReadmes } from './generate/charts/chart-readme.ts';
import { generatePoliciesSchema } from './generate/charts/policies-schema.ts';
import { generateDocs } from './generate/docs/api-page.ts';
import { generateCslbPage } from './generate/docs/cslb-page.ts';
import { generateMetricsPage } from './generate/docs/metrics-page.ts';
import { staleFiles, writeFiles } from './generate/generated-file.ts';
import { projectStamps, stampedFiles } from './generate/stamped-files.ts';
import { generateTypes } from './generate/types/generated-files.ts';
import { generateStatusLimits } from './generate/types/status-limits.ts';

const root = new URL('../', import.meta.url);
const check = process.argv.includes('--check');
const stamped = stampedFiles(root, projectStamps(readProject(root)));
// Write these first, because the charts' READMEs are made from them.
if (!check) writeFiles(root, stamped);
const files = [
  ...stamped,
  ...(await generateTypes(root)),
  generateStatusLimits(root),
  ...generateDocs(root),
  await generateCslbPage(root),
  generateMetricsPage(root),
  ...chartCrds(root),
  generatePoliciesSchema(root),
  ...chartReadmes(root),
];

if (check) {
  const stale = staleFiles(root, files);
  if (stale.length > 0) {
    console.error(
      `${stale.join(', ')}: not what their sources say; run \`npm run generate\` and commit what it writes.`,
    );
    process.exitCode = 1;
  }
} else {
  writeFiles(root, files);
}
