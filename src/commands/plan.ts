import { usageError } from '../lib/errors.ts';
import { strategyOf } from './balance/balance-spec.ts';
import type { Command, CommandIo } from './command.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import { readPlanInput } from './files/plan-input.ts';
import { policyCountError } from './files/policy-file.ts';
import { withConfiguredPolicy } from './files/set-up.ts';
import { type OptionValues, outputFormat, parseOptions } from './option-table.ts';
import {
  clusterSource,
  describeClusterOptions,
  type LoadedCluster,
  PLANNED_CLUSTER_OPTIONS,
  withLoadedCluster,
} from './plan/cluster-source.ts';
import { readingOnce } from './plan/loaded-planning.ts';
import { drainsIn, withoutDrainedNodes } from './plan/maintenance-preview.ts';
import { maintenanceNotes } from './plan/maintenance-text.ts';
import {
  type PlanPreview,
  type PreviewRequest,
  previewMaintenances,
  previewPlan,
  warningsOf,
} from './plan/plan-preview.ts';
import { writeReport } from './plan/plan-report.ts';
import { previewMarkdown, previewReport, previewTable } from './plan/preview-output.ts';
import { tableViewOf } from './terminal/plan-lines.ts';
import { styleFor } from './terminal/style.ts';
import { noteLines } from './terminal/table.ts';

const OUTPUT_FORMATS = ['table', 'json', 'yaml', 'markdown', 'html'] as const;

const OPTIONS = {
  ...PLANNED_CLUSTER_OPTIONS,
  policy: {
    value: 'FILE',
    help:
      'a file or directory with one BalancePolicy and any NodeMaintenances; its PveCluster need not exist. Default: the ' +
      'policy of the configuration file or the snapshot, or else one that sets nothing',
  },
  compare: {
    value: 'FILE',
    help: 'show what changes from these earlier manifests to those of --policy; they may be empty',
  },
  output: {
    value: 'FORM',
    choices: OUTPUT_FORMATS,
    short: 'o',
    help: 'table (the default), json, yaml, markdown for a review comment, or html: a page in one file',
  },
  'exit-code': { help: 'exit with 3 when migrations are proposed' },
  strict: {
    help: 'exit with 4 on warnings, such as a rule that matches no guest, an unknown node, or a maintenance that cannot finish',
  },
} as const;

export const plan: Command = {
  help: `Usage: cslb plan [OPTIONS]
       cslb plan --snapshot FILE [OPTIONS]

Plans migrations for a Proxmox VE cluster, live or recorded, and explains them; nothing is migrated.

${describeClusterOptions(OPTIONS)} FILE may be - for standard input,
once.

Exit code: 0 done, 2 invalid input, 3 with --exit-code when migrations are proposed, 4 with --strict on warnings,
1 anything else.

Examples:
  cslb plan
  cslb plan --proxmox-node pve1.example --token-id 'cslb@pve!operator' --ca-file pve-root-ca.pem
  cslb plan --proxmox-backend ssh --proxmox-node pve1.example
  cslb plan --snapshot lab.json --policy policy.yaml
  cslb plan --snapshot lab.json --policy new.yaml --compare old.yaml --strict --output markdown
  cslb plan --snapshot lab.json --output html > lab.html
`,
  options: { ...OPTIONS, ...CONNECTION_OPTIONS },
  async run(args, io) {
    const { values } = parseOptions(args, { ...OPTIONS, ...CONNECTION_OPTIONS });
    const source = await clusterSource('plan', values, io);
    const output = outputFormat(values.output, OUTPUT_FORMATS);
    const request = await readRequest(values, io);
    // Maintenances without a policy beside them leave the policy of the configuration file in force.
    const setUp = request.input.policy === undefined ? await withConfiguredPolicy(source, io) : source;
    const preview = await withLoadedCluster({ ...source, ...setUp }, io, async (loaded, signal) => {
      const cluster = readingOnce(loaded);
      if (output === 'html') return writePage(cluster, request, io, signal);
      const found = await previewPlan(cluster, request, signal);
      if (output === 'table') io.stdout.write(previewTable(found, tableViewOf(io, styleFor(io))));
      else if (output === 'markdown') io.stdout.write(previewMarkdown(found));
      else {
        const notes = [...found.explained.notes, ...maintenanceNotes(found.maintenances)];
        writeReport(previewReport(found), output, notes, io);
      }
      return found;
    });
    const { explained, maintenances } = preview;
    const warnings = values.strict ? warningsOf(preview) : [];
    for (const line of noteLines(warnings.map((warning) => `--strict: ${warning}`)))
      io.stderr.write(`${line}\n`);
    if (warnings.length > 0) return 4;
    const migrates = [explained.made, ...drainsIn(maintenances)].some((each) => each.migrations.length > 0);
    return values['exit-code'] && migrates ? 3 : 0;
  },
};

async function readRequest(values: OptionValues<typeof OPTIONS>, io: CommandIo): Promise<PreviewRequest> {
  const { snapshot, policy, compare, output, strategy, 'proxlb-tags': proxlbTags } = values;
  if (compare !== undefined && policy === undefined)
    throw usageError('--compare needs the changed manifests too: add --policy FILE.');
  if (compare !== undefined && output === 'html')
    throw usageError('--compare has no html output: use table, json, yaml or markdown.');
  if (compare === '-' && (snapshot === '-' || policy === '-'))
    throw usageError('only one of --snapshot, --policy and --compare can be read from standard input.');
  const flags = {
    ...(proxlbTags && { proxlbTags }),
    strategy: strategy === undefined ? undefined : strategyOf(strategy),
  };
  if (policy === undefined) return { flags, input: { policy, maintenances: [] }, earlier: undefined };
  const input = await readPlanInput(policy, io);
  if (input.policy === undefined && (compare !== undefined || input.maintenances.length === 0))
    throw policyCountError(policy, 0);
  return { flags, input, earlier: compare === undefined ? undefined : await readPlanInput(compare, io) };
}

/** Prints the policy's plan as a page, which mentions maintenances in its notes. */
async function writePage(
  cluster: LoadedCluster,
  request: PreviewRequest,
  io: CommandIo,
  signal: AbortSignal,
): Promise<PlanPreview> {
  const { explainForUi, renderPlanHtml } = await import('./ui/plan-feed.ts');
  const { input, flags } = request;
  const maintenances = await previewMaintenances(cluster, input, request, signal);
  const remaining = withoutDrainedNodes(cluster, maintenances);
  const { explained, view } = await explainForUi(remaining, { ...flags, policy: input.policy }, signal);
  const omitted = maintenances
    .filter(({ kind }) => kind !== 'LeftOut')
    .map(({ name }) => `This page leaves out the preview of '${name}': use --output table.`);
  const notes = [...explained.notesBesideStatus, ...maintenanceNotes(maintenances), ...omitted];
  io.stdout.write(await renderPlanHtml({ explained, view: { ...view, notes } }));
  return { explained, maintenances };
}
