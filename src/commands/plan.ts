import type { Command } from './command.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import { outputFormat, parseOptions } from './option-table.ts';
import {
  clusterSource,
  describeClusterOptions,
  PLANNED_CLUSTER_OPTIONS,
  withLoadedCluster,
} from './plan/cluster-source.ts';
import { type ExplainedPlan, explainPlan, readPlanOptions } from './plan/explained-plan.ts';
import { planReport, writeReport } from './plan/plan-report.ts';
import { formatPlan } from './plan/plan-table.ts';
import { styleFor } from './terminal/style.ts';
import { noteLines } from './terminal/table.ts';

const OUTPUT_FORMATS = ['table', 'json', 'yaml', 'html'] as const;

const OPTIONS = {
  ...PLANNED_CLUSTER_OPTIONS,
  output: {
    value: 'FORM',
    choices: OUTPUT_FORMATS,
    short: 'o',
    help: 'table (the default), json, yaml, or html: a page in one file, for a browser',
  },
  'exit-code': { help: 'exit with 3 when migrations are proposed' },
} as const;

export const plan: Command = {
  help: `Usage: cslb plan --proxmox-node HOST --token-id ID [OPTIONS]
       cslb plan --snapshot FILE [OPTIONS]

Plans migrations for a Proxmox VE cluster, live or recorded, and explains them; nothing is migrated.

${describeClusterOptions(OPTIONS)} FILE may be - for standard input,
once.

Exit code: 0 done, 2 invalid input, 3 with --exit-code when migrations are proposed, 1 anything else.

Examples:
  cslb plan --proxmox-node pve1.example --token-id 'balancer@pve!cslb' --ca-file pve-root-ca.pem
  cslb plan --proxmox-backend ssh --proxmox-node pve1.example
  cslb plan --snapshot lab.json --policy policy.yaml
  cslb plan --snapshot lab.json --output html > lab.html
`,
  options: { ...OPTIONS, ...CONNECTION_OPTIONS },
  async run(args, io) {
    const { values } = parseOptions(args, { ...OPTIONS, ...CONNECTION_OPTIONS });
    const source = clusterSource('plan', values, io);
    const output = outputFormat(values.output, OUTPUT_FORMATS);
    const wanted = await readPlanOptions(values, io);
    const exitCode = ({ made }: ExplainedPlan) => (values['exit-code'] && made.migrations.length > 0 ? 3 : 0);
    if (output === 'html') {
      const { explainForUi: explainForPage, renderPlanHtml: planPage } = await import('./ui/plan-feed.ts');
      const shown = await withLoadedCluster(source, io, (cluster, signal) =>
        explainForPage(cluster, wanted, signal),
      );
      io.stdout.write(await planPage(shown));
      return exitCode(shown);
    }
    const explained = await withLoadedCluster(source, io, (cluster, signal) =>
      explainPlan(cluster, wanted, signal),
    );
    const { made, notes } = explained;
    if (output === 'table') io.stdout.write(formatPlan(made, noteLines(notes), styleFor(io)));
    else writeReport(planReport(made), output, notes, io);
    return exitCode(explained);
  },
};
