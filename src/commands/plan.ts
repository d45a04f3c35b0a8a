import { describeFullNodes } from '../balancing/load/load-messages.ts';
import { usageError } from '../lib/errors.ts';
import { present } from '../lib/text/listing.ts';
import { strategyOf } from './balance/balance-spec.ts';
import type { Command, CommandIo, ExitCode } from './command.ts';
import {
  clusterSource,
  describeClusterOptions,
  PLANNED_CLUSTER_OPTIONS,
  rejectSharedStdin,
  withLoadedCluster,
} from './connection/cluster-source.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import { readingOnce } from './connection/loaded-cluster.ts';
import { type PlanInput, readPlanInput } from './files/plan-input.ts';
import { policyCountError } from './files/policy-file.ts';
import { type OptionValues, outputFormat, parseOptions } from './option-table.ts';
import { type Comparison, comparePlans } from './plan/compare-outcomes.ts';
import { previewMaintenances } from './plan/maintenance-preview.ts';
import { maintenanceNotes } from './plan/maintenance-text.ts';
import { describeNextStep } from './plan/next-step.ts';
import { countMigrations, type PlanPreview, previewPlan, warningsOf } from './plan/plan-preview.ts';
import { writeReport } from './plan/plan-report.ts';
import { previewMarkdown, previewReport, previewTable } from './plan/preview-output.ts';
import { rejectedUpdates } from './plan/rejected-updates.ts';
import { withStoredRelief } from './plan/stored-relief.ts';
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
  help: {
    usage: ['cslb plan [OPTIONS]', 'cslb plan --snapshot FILE [OPTIONS]'],
    body: [
      'Plans migrations for a Proxmox VE cluster, live or recorded, and explains them; nothing is migrated.',
      ...describeClusterOptions(OPTIONS),
      'FILE may be - for standard input, once.',
      'Exit code: 0 done, 2 invalid input, 3 with --exit-code when migrations are proposed, 4 with ' +
        '--strict on warnings, 1 anything else.',
    ],
    examples: [
      'cslb plan',
      "cslb plan --proxmox-node pve1.example --token-id 'cslb@pve!operator' --ca-file pve-root-ca.pem",
      'cslb plan --proxmox-backend ssh --proxmox-node pve1.example',
      'cslb plan --snapshot lab.json --policy policy.yaml',
      'cslb plan --snapshot lab.json --policy new.yaml --compare old.yaml --strict --output markdown',
      'cslb plan --snapshot lab.json --output html > lab.html',
    ],
  },
  options: { ...OPTIONS, ...CONNECTION_OPTIONS },
  async run(args, io) {
    const { code, nextStep } = await showPlan(args, io);
    io.stdout.write(nextStep);
    return code;
  },
};

/** Prints the plan. Returns what it has found, and the text that names the next command. */
export async function showPlan(
  args: readonly string[],
  io: CommandIo,
): Promise<{ readonly code: ExitCode; readonly preview: PlanPreview; readonly nextStep: string }> {
  const { values } = parseOptions(args, { ...OPTIONS, ...CONNECTION_OPTIONS });
  const output = outputFormat(values.output, OUTPUT_FORMATS);
  const { input, earlier, options } = await readRequest(values, io);
  // Maintenances without a policy beside them leave the policy of the configuration file in force.
  const source = await clusterSource('plan', values, io, input.policy !== undefined);
  const rejected = earlier ? rejectedUpdates(earlier, input) : [];
  const preview = await withLoadedCluster(source, options, io, async (loaded) => {
    const cluster = readingOnce(loaded);
    const scope = { cluster, policy: cluster.policy, subject: input.policy };
    const maintenances = await previewMaintenances(input.maintenances, scope);
    const { preview, comparison } = earlier
      ? await comparePlans(cluster, maintenances, earlier, options)
      : { preview: await previewPlan(cluster, maintenances, 'ReadIfFew') };
    const shown = { ...preview, notes: [...rejected, ...preview.notes] };
    await print(await withStoredRelief(shown, source, io), comparison, output, io);
    return preview;
  });
  const warnings = values.strict
    ? [...rejected, ...warningsOf(preview), ...unmatchedWarnings(input, preview)]
    : [];
  for (const line of noteLines(warnings.map((warning) => `--strict: ${warning}`)))
    io.stderr.write(`${line}\n`);
  if (warnings.length > 0) return { code: 4, preview, nextStep: '' };
  const nextStep = output === 'table' ? describeNextStep(preview, source.configFile, values, io.env) : '';
  return { code: values['exit-code'] && countMigrations(preview) > 0 ? 3 : 0, preview, nextStep };
}

/** Names the maintenances whose `clusterRef` matches nothing, unless their preview already says so. */
function unmatchedWarnings(input: PlanInput, preview: PlanPreview): readonly string[] {
  return input.maintenances.flatMap(({ name, object, isUnmatched }, index) => {
    const shown = preview.maintenances[index];
    if (!isUnmatched || (shown?.kind === 'LeftOut' && shown.reason === 'ClusterNotFound')) return [];
    return `NodeMaintenance '${name}' refers to PveCluster '${object?.spec.clusterRef.name}', which the input does not have in its namespace: correct its clusterRef or namespace, or add that PveCluster.`;
  });
}

async function readRequest(values: OptionValues<typeof OPTIONS>, io: CommandIo) {
  const { snapshot, policy, compare, output, 'proxlb-tags': proxlbTags } = values;
  rejectSharedStdin(values);
  if (compare !== undefined && policy === undefined)
    throw usageError('--compare needs the changed manifests too: add --policy FILE.');
  if (compare !== undefined && output === 'html')
    throw usageError('--compare has no html output: use table, json, yaml or markdown.');
  if (compare === '-' && (snapshot === '-' || policy === '-'))
    throw usageError('only one of --snapshot, --policy and --compare can be read from standard input.');
  const strategy = values.strategy === undefined ? undefined : strategyOf(values.strategy);
  const input: PlanInput =
    policy === undefined ? { policy, maintenances: [] } : await readPlanInput(policy, io);
  const needsPolicy = compare !== undefined || input.maintenances.length === 0;
  if (policy !== undefined && input.policy === undefined && needsPolicy) throw policyCountError(policy, 0);
  const earlier = compare === undefined ? undefined : await readPlanInput(compare, io);
  return {
    input,
    earlier,
    options: { policy: input.policy, policyFile: input.policyFile, strategy, proxlbTags },
  };
}

async function print(
  preview: PlanPreview,
  comparison: Comparison | undefined,
  output: (typeof OUTPUT_FORMATS)[number],
  io: CommandIo,
): Promise<void> {
  if (output === 'table')
    return io.stdout.write(previewTable(preview, comparison, tableViewOf(io, styleFor(io))));
  if (output === 'markdown') return io.stdout.write(previewMarkdown(preview, comparison));
  if (output === 'html') {
    const { renderPlanHtml } = await import('./ui/plan-feed.ts');
    return io.stdout.write(await renderPlanHtml(preview));
  }
  const { fullNodes } = preview.plan;
  const staysFull = preview.impasse && fullNodes.length > 0 && `${describeFullNodes(fullNodes)}.`;
  const notes = present([
    ...preview.notes,
    preview.impasse,
    staysFull,
    ...maintenanceNotes(preview.maintenances),
  ]);
  writeReport(previewReport(preview, comparison), output, notes, io);
}
