import type { ExplainedGuests } from '../../../balancing/diagnostics/explained-guests.ts';
import type { KubernetesObject } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { usageError } from '../../../lib/errors.ts';
import type { ActionResult } from '../../../presentation/ui-data.ts';
import type { StoredMaintenance, StoredPolicy } from '../../../resources/kinds.ts';
import { readReports } from '../../../resources/report-contents.ts';
import { pluginCommand } from '../../../resources/suspension-status.ts';
import type { Command, CommandIo, ExitCode } from '../../command.ts';
import {
  describeOptions,
  type OptionTable,
  type OptionValues,
  outputFormat,
  parseOptions,
} from '../../option-table.ts';
import { type Style, styleFor } from '../../terminal/style.ts';
import { printable, wrapText } from '../../terminal/table.ts';
import { type ClusterReader, createClusterReader } from './cluster-reader.ts';
import { findNamespace } from './find-namespace.ts';
import { clusterOptionsOf, KUBERNETES_OPTIONS, withKubernetes } from './kubernetes-options.ts';
import {
  createObjectClient,
  createPolicies,
  listGuestReports,
  type ObjectClient,
  type Policies,
} from './objects.ts';
import { leveled, type OutputLine } from './output-lines.ts';

/** The options of every subcommand. */
export const SHARED_OPTIONS = {
  output: { value: 'FORM', short: 'o', help: 'text (the default) or json' },
  ...KUBERNETES_OPTIONS,
} as const;

/** The input of a subcommand of `kubectl cslb`. */
export interface PolicyRequest<T extends OptionTable> {
  /** The GUEST argument, if the subcommand takes one. */
  readonly guest: string | undefined;
  readonly values: OptionValues<T>;
  /** The policies that the command line selects. */
  readonly policies: Policies;
  /** The POLICY argument, if it was given. */
  readonly policyName: string | undefined;
  readonly clusters: ClusterReader;
  /**
   * Accesses the objects of a kind. `Here` is the namespace of the policies and `Everywhere` is all namespaces.
   * `--namespace` overrides both.
   */
  objects<O extends KubernetesObject>(kind: ResourceKind, where: 'Here' | 'Everywhere'): ObjectClient<O>;
  /**
   * Reads the policy's GuestReports, which explain why each guest stays on its node. The result is empty if
   * there are no GuestReports.
   */
  guestsOf(policy: StoredPolicy): Promise<ExplainedGuests>;
  readonly io: CommandIo;
  readonly style: Style;
  /** Sanitizes untrusted text and wraps it to the terminal's width. */
  wrap(text: string): readonly string[];
  /** Returns a command that can be pasted, such as `kubectl cslb approve lab --namespace proxmox`. */
  commandFor(subcommand: string, object: StoredPolicy | StoredMaintenance): string;
  /** The `--context` and `--kubeconfig` options to repeat in printed commands, each with a leading space. */
  readonly clusterOptions: string;
}

/** The output of a subcommand. */
export interface CommandOutput {
  readonly lines: readonly OutputLine[];
  /** The items of `policies` in the JSON output. */
  readonly reports: readonly PolicyReport[];
  /** The items of `maintenances` in the JSON output. */
  readonly maintenances?: readonly PolicyReport[];
  readonly exitCode?: ExitCode;
  /** How far a change got, if the exit code does not say it: some incomplete changes exit with 0. */
  readonly outcome?: ActionResult['outcome'];
}

export interface PolicyCommand extends Command {
  /** Does what `run` does, but returns the output instead of printing it. */
  perform(args: readonly string[], io: CommandIo): Promise<CommandOutput>;
}

interface PolicyReport {
  readonly namespace: string;
  readonly name: string;
}

interface Definition<T extends OptionTable> {
  readonly name: string;
  /** The positional arguments, with optional ones in brackets. The default is `[POLICY]`. */
  readonly words?: readonly ('GUEST' | '[POLICY]')[];
  readonly about: string;
  readonly options?: T;
  readonly examples: readonly string[];
  /** Whether these options make the command act on every namespace, so that it needs none of its own. */
  spansNamespaces?(values: OptionValues<T>): boolean;
  execute(request: PolicyRequest<T>): Promise<CommandOutput>;
}

/** Defines a subcommand of `kubectl cslb`. */
export function policyCommand<const T extends OptionTable>(definition: Definition<T>): PolicyCommand {
  const { name, words = ['[POLICY]'], about, examples } = definition;
  const options = { ...definition.options, ...SHARED_OPTIONS };
  const usage = ['kubectl cslb', name, ...words, '[OPTIONS]'].join(' ');

  async function perform(args: readonly string[], io: CommandIo) {
    const parsed = parseOptions<OptionTable>(args, options, { allowPositionals: true });
    const values = parsed.values as OptionValues<T>;
    const { output, ...access } = parsed.values as OptionValues<typeof SHARED_OPTIONS>;
    const format = outputFormat(output, ['text', 'json']);
    const clusterOptions = clusterOptionsOf(access);
    const given = parsed.positionals;
    const needed = words.filter((word) => !word.startsWith('['));
    if (given.length < needed.length || given.length > words.length) {
      throw usageError(`the usage is: ${usage}`);
    }
    const policyName = given[words.indexOf('[POLICY]')];
    const result = await withKubernetes(access, io, async (client, preferred) => {
      const isSettled =
        access.namespace !== undefined || access['all-namespaces'] || definition.spansNamespaces?.(values);
      const namespace = isSettled ? preferred : await findNamespace(client, preferred, policyName);
      if (namespace !== preferred) io.stderr.write(`Using namespace ${printable(namespace)}.\n`);
      const { signal } = new AbortController();
      const scope = access['all-namespaces'] ? undefined : namespace;
      return definition.execute({
        guest: given[words.indexOf('GUEST')],
        values,
        policies: createPolicies(client, scope, policyName),
        policyName,
        clusters: createClusterReader(client, scope, policyName),
        objects: (kind, where) =>
          createObjectClient(client, kind, where === 'Here' ? namespace : access.namespace),
        guestsOf: async ({ metadata }) => readReports(await listGuestReports(client, metadata, signal)),
        io,
        style: styleFor(io),
        wrap: (text) => wrapText(printable(text), io.screenSize().columns - 1),
        commandFor: (subcommand, object) => `${pluginCommand(subcommand, object)}${clusterOptions}`,
        clusterOptions,
      });
    });
    return { ...result, format };
  }

  return {
    help: `Usage: ${usage}

${about}

Options:
${describeOptions(options)}

Examples:
${examples.map((example) => `  kubectl cslb ${example}\n`).join('')}`,
    options,
    perform,
    async run(args, io) {
      const { format, lines, reports, maintenances, exitCode = 0 } = await perform(args, io);
      const style = styleFor(io);
      const printed =
        format === 'json'
          ? [JSON.stringify({ policies: reports, maintenances }, undefined, 2)]
          : lines.map(leveled).map(({ level, text }) => (level === 'error' ? style('red', text) : text));
      io.stdout.write(printed.map((line) => `${line}\n`).join(''));
      return exitCode;
    },
  };
}

/** Renders each policy and combines the output. If there are several policies, each gets a title. */
export function outputPerPolicy(
  policies: readonly StoredPolicy[],
  style: Style,
  render: (policy: StoredPolicy) => { readonly lines: readonly string[]; readonly report: object },
): CommandOutput {
  const outputs = policies.map((policy) => ({ policy, ...render(policy) }));
  return {
    lines: joinSections(
      outputs.map(({ policy, lines }) => ({ title: titleOf(policy), lines })),
      style,
    ),
    reports: outputs.map(({ policy, report }) => reportOf(policy, report)),
  };
}

/** Concatenates sections of output. Titles are printed only if there are several sections. */
export function joinSections(
  sections: readonly { readonly title: string; readonly lines: readonly string[] }[],
  style: Style,
): readonly string[] {
  if (sections.length === 1) return sections.flatMap(({ lines }) => lines);
  return sections.flatMap(({ title, lines }) => ['', style('bold', title), ...lines]).slice(1);
}

export function reportOf({ metadata }: Pick<KubernetesObject, 'metadata'>, report: object): PolicyReport {
  return { namespace: metadata.namespace, name: metadata.name, ...report };
}

export function titleOf({ kind, metadata }: Pick<KubernetesObject, 'kind' | 'metadata'>): string {
  return `${kind} ${metadata.name} in namespace ${metadata.namespace}`;
}
