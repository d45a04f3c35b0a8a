import { isComplete } from '../api/condition-updates.ts';
import { explainGuests } from '../balancing/diagnostics/explained-guests.ts';
import type { Plan } from '../balancing/model/plan.ts';
import { usageError } from '../lib/errors.ts';
import { present } from '../lib/text/listing.ts';
import { formatTime } from '../lib/timestamp.ts';
import { nodesHeldByCommands, withoutHeldNodes } from '../maintenance/state/held-nodes.ts';
import { notQuorate } from '../migrations/quorum.ts';
import { planStatusFields } from '../policy/status/plan-status.ts';
import { groupByCluster } from '../presentation/cluster-facts.ts';
import type { Command } from './command.ts';
import {
  clusterSource,
  describeClusterOptions,
  readPolicyOptions,
  withLoadedCluster,
} from './connection/cluster-source.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import { settingsOf } from './connection/loaded-cluster.ts';
import { HISTORY_OPTIONS, showHistory } from './kubectl/history.ts';
import { findVmid } from './kubectl/shared/find-guest.ts';
import {
  type CommandOutput,
  OUTPUT_OPTION,
  printOutput,
  type ViewInput,
  viewInputOf,
} from './kubectl/shared/policy-command.ts';
import { showStatus } from './kubectl/status.ts';
import { showGuest } from './kubectl/why.ts';
import { type OptionTable, type OptionValues, outputFormat, parseOptions } from './option-table.ts';
import { planningFor } from './plan/loaded-planning.ts';
import { planGuest } from './plan/plan-guest.ts';
import { PLACE_OPTIONS, placeArguments, stateLocationOf } from './state/place-options.ts';
import { readStoredState } from './state/run-record.ts';
import { readOnlyState } from './state/run-state.ts';
import { balanceCommand } from './state/run-watch.ts';
import { type FiledCluster, stateObjects, withPresentLoads } from './state/state-objects.ts';

/** The commands of `kubectl cslb` that only read, with a state file as their source. */

const VIEW_OPTIONS = { ...OUTPUT_OPTION, ...PLACE_OPTIONS } as const;

export const status = viewCommand({
  name: 'status',
  about: "Shows a cluster's problems, the node loads, the result of the last run and the latest migrations.",
  examples: ['cslb status', 'cslb status --output json'],
  async show(filed, view) {
    const { cluster } = filed.cluster.inventory;
    const plan = await measure(filed);
    // Explaining every guest takes time, and only an offline node's problem names guests.
    const hasOfflineNode = cluster.nodes.some(({ availability }) => availability === 'Offline');
    const guests = hasOfflineNode ? explainGuests(cluster, plan, settingsOf(filed.cluster)) : undefined;
    const objects = stateObjects(filed, withPresentLoads(filed, plan, view.io.clock.now()), guests);
    const output = showStatus(objects, view);
    const lastRunTime = filed.state?.status.lastEvaluationTime;
    // The file does not say whether its command still runs, so this comes before a state that may be old.
    const caveats = objects.maintenances
      .filter(({ status }) => !isComplete(status))
      .flatMap(({ metadata, spec }) => [
        ...view.wrap(
          `The maintenance ${metadata.name} goes on only while your \`cslb ${spec.action.toLowerCase()}\` runs. If that command has ended, repeat it with the same arguments.`,
        ),
        '',
      ]);
    const lastRun =
      lastRunTime === undefined
        ? describeNoRun(filed)
        : `\`cslb balance\` made its last plan at ${lastRunTime}.`;
    return {
      lines: [
        ...caveats,
        ...output.lines,
        ...(output.lines.at(-1) === '' ? [] : ['']),
        ...view.wrap(lastRun),
      ],
      reports: output.reports.map((report) => ({ ...report, lastRunTime: lastRunTime ?? null })),
    };
  },
});

export const history = viewCommand({
  name: 'history',
  about:
    'Lists the finished migrations and reboots of balancing and of maintenances, newest last, and totals them. The tables have times in UTC.',
  options: HISTORY_OPTIONS,
  examples: ['cslb history --since 7d'],
  async show(filed, view, { since }) {
    const output = showHistory(groupByCluster(stateObjects(filed, filed.state?.status ?? {})), since, view);
    return filed.state ? output : { ...output, lines: view.wrap(describeNoRun(filed)) };
  },
});

export const why = viewCommand({
  name: 'why',
  operand: 'GUEST',
  about:
    'Explains why a guest would be migrated now, or why it stays, and where else it could go. GUEST is its VMID or its name.',
  examples: ['cslb why 104', 'cslb why web-1'],
  async show(filed, view, _, guest) {
    // Without quorum, the empty plan would read as if no guest had to move.
    if (!filed.cluster.inventory.quorate) throw notQuorate();
    const vmid = findVmid(guest, filed.cluster.inventory.cluster.guests, true);
    const now = view.io.clock.now();
    const { plan, guests } = await planGuest(filed.cluster, filed.state?.status ?? {}, vmid);
    const { plan: __, ...stored } = withPresentLoads(filed, plan, now);
    const status = { ...stored, ...planStatusFields(plan, 'present', formatTime(now)) };
    const output = showGuest(vmid, stateObjects(filed, status, guests), view);
    const note = filed.cluster.policy.spec.suspend && 'The policy is suspended, so no plan runs.';
    return { ...output, lines: [...output.lines, ...present([note])] };
  },
});

/** Names the file, because the runs may be those of another user or machine. */
function describeNoRun({ stateName }: FiledCluster): string {
  return `No run of cslb balance is recorded in ${stateName}. A dry run records nothing.`;
}

/** Assesses the present loads. It searches for no migration, and so reads no guest. */
function measure({ cluster }: FiledCluster): Promise<Plan> {
  return planningFor(cluster).compute(cluster.inventory.cluster, {
    ...settingsOf(cluster),
    skipsSearch: true,
  });
}

interface ViewDefinition<T extends OptionTable> {
  readonly name: string;
  readonly operand?: 'GUEST';
  readonly about: string;
  readonly options?: T;
  readonly examples: readonly string[];
  show(
    filed: FiledCluster,
    view: ViewInput,
    values: OptionValues<T>,
    operand: string,
  ): Promise<CommandOutput>;
}

function viewCommand<const T extends OptionTable>(definition: ViewDefinition<T>): Command {
  const { name, operand, about, examples } = definition;
  const ownOptions = { ...definition.options, ...VIEW_OPTIONS };
  const options = { ...ownOptions, ...CONNECTION_OPTIONS };
  const usage = present(['cslb', name, operand, '[OPTIONS]']).join(' ');
  const source = `It reads the cluster and the state file of \`cslb balance\`, and changes nothing. For the operator, run \`kubectl cslb ${name}\`.`;
  return {
    help: { usage: [usage], body: [about, source, ...describeClusterOptions(ownOptions)], examples },
    options,
    async run(args, io) {
      const parsed = parseOptions<OptionTable>(args, options, { allowPositionals: true });
      const values = parsed.values as OptionValues<T> &
        OptionValues<typeof VIEW_OPTIONS & typeof CONNECTION_OPTIONS>;
      const format = outputFormat(values.output, OUTPUT_OPTION.output.choices);
      const setUp = await clusterSource(
        name,
        values,
        io,
        undefined,
        `--proxmox-node HOST. For the operator, run \`kubectl cslb ${name}\``,
      );
      if (parsed.positionals.length !== (operand ? 1 : 0)) throw usageError(`the usage is: ${usage}`);
      const location = stateLocationOf(values, setUp);
      const placeArgs = placeArguments(values);
      const view = { ...viewInputOf(io), policyName: undefined, commandFor: () => balanceCommand(placeArgs) };
      const output = await withLoadedCluster(
        setUp,
        await readPolicyOptions(values, io),
        io,
        async (loaded) => {
          const { identity = { identity: '' }, inventory } = loaded;
          const store = await readOnlyState(location, identity, io.env);
          const cluster = withoutHeldNodes(inventory.cluster, nodesHeldByCommands(inventory));
          const filed = {
            cluster: { ...loaded, inventory: { ...inventory, cluster } },
            state: await readStoredState(store, identity, placeArgs),
            stateName: store.name,
            args: placeArgs,
          };
          return await definition.show(filed, view, values, parsed.positionals[0] ?? '');
        },
      );
      return printOutput(output, format, io);
    },
  };
}
