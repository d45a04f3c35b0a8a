import type { KubernetesObject } from '../../../kubernetes/client/kubernetes-object.ts';
import { usageError } from '../../../lib/errors.ts';
import { withLocalTimes } from '../../../presentation/relative-time.ts';
import type { ActionLine, ActionResult } from '../../../presentation/ui-data.ts';
import type { StoredMaintenance, StoredPolicy } from '../../../resources/kinds.ts';
import { pluginCommand } from '../../../resources/suspension-status.ts';
import type { Command, CommandIo, ExitCode } from '../../command.ts';
import { type OptionTable, type OptionValues, outputFormat, parseOptions } from '../../option-table.ts';
import { readerAt } from '../../terminal/fit-terminal.ts';
import { type Style, styleFor } from '../../terminal/style.ts';
import { printable, wrapText } from '../../terminal/table.ts';
import {
  inContext,
  KUBERNETES_OPTIONS,
  type KubernetesValues,
  withKubernetes,
} from './kubernetes-options.ts';
import { findNamespace } from './objects.ts';
import type { Selection } from './selection.ts';

const FORMATS = ['text', 'json'] as const;

export const OUTPUT_OPTION = {
  output: { value: 'FORM', short: 'o', choices: FORMATS, help: 'text (the default) or json' },
} as const;

/** The options of every subcommand. */
export const SHARED_OPTIONS = { ...OUTPUT_OPTION, ...KUBERNETES_OPTIONS } as const;

/** The input of a subcommand of `kubectl cslb`. */
export interface PolicyCommandInput<T extends OptionTable = OptionTable> extends Selection, ViewInput {
  /** The GUEST argument, if the subcommand takes one. */
  readonly guest: string | undefined;
  readonly values: OptionValues<T> & KubernetesValues;
  readonly format: (typeof FORMATS)[number];
}

/** What a view needs besides its objects, whether those come from Kubernetes or from a state file. */
export interface ViewInput extends Pick<Selection, 'io' | 'policyName'> {
  readonly style: Style;
  /** Sanitizes untrusted text, renders its timestamps in local time, and wraps it to the terminal's width. */
  wrap(text: string): readonly string[];
  /** Returns a command that can be pasted, such as `kubectl cslb approve lab --namespace proxmox`. */
  commandFor(subcommand: string, object: StoredPolicy | StoredMaintenance): string;
}

/** A line of a command's output. Plain text has the level `info`. */
export type OutputLine = string | ActionLine;

/** The output of a subcommand. */
export interface CommandOutput {
  readonly lines: readonly OutputLine[];
  /** The items of `policies` in the JSON output. */
  readonly reports: readonly PolicyReport[];
  /** The items of `maintenances` in the JSON output. */
  readonly maintenances?: readonly PolicyReport[];
  /** The items of `clusters` in the JSON output. */
  readonly clusters?: readonly PolicyReport[];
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
  /** The paragraphs of the help. */
  readonly about: readonly string[];
  readonly options?: T;
  readonly examples: readonly string[];
  /** Whether these options make the command act on every namespace, so that it needs none of its own. */
  spansNamespaces?(values: OptionValues<T>): boolean;
  execute(request: PolicyCommandInput<T>): Promise<CommandOutput>;
}

/** Defines a subcommand of `kubectl cslb`. */
export function policyCommand<const T extends OptionTable>(definition: Definition<T>): PolicyCommand {
  const { name, words = ['[POLICY]'], about, examples } = definition;
  const options = { ...definition.options, ...SHARED_OPTIONS };
  const usage = ['kubectl cslb', name, ...words, '[OPTIONS]'].join(' ');

  async function perform(args: readonly string[], io: CommandIo) {
    const parsed = parseOptions<OptionTable>(args, options, { allowPositionals: true });
    const values = parsed.values as OptionValues<T> & OptionValues<typeof SHARED_OPTIONS>;
    const format = outputFormat(values.output, FORMATS);
    const given = parsed.positionals;
    const needed = words.filter((word) => !word.startsWith('['));
    if (given.length < needed.length || given.length > words.length) {
      throw usageError(`the usage is: ${usage}`);
    }
    const policyName = given[words.indexOf('[POLICY]')];
    const result = await withKubernetes(values, io, async (session) => {
      const isSettled =
        values.namespace !== undefined || values['all-namespaces'] || definition.spansNamespaces?.(values);
      const namespace = isSettled ? session.namespace : await findNamespace(session, policyName);
      return definition.execute({
        ...session,
        namespace,
        scope: values['all-namespaces'] ? undefined : namespace,
        policyName,
        guest: given[words.indexOf('GUEST')],
        values,
        format,
        ...viewInputOf(io),
        commandFor: (subcommand, object) => inContext(session, pluginCommand(subcommand, object)),
      });
    });
    return { ...result, format };
  }

  return {
    help: {
      usage: [usage],
      body: [...about, { title: 'Options', options: options }],
      examples: examples.map((example) => `kubectl cslb ${example}`),
    },
    options,
    perform,
    async run(args, io) {
      const { format, ...output } = await perform(args, io);
      return printOutput(output, format, io);
    },
  };
}

export function viewInputOf(io: CommandIo): Pick<ViewInput, 'io' | 'style' | 'wrap'> {
  return {
    io,
    style: styleFor(io),
    wrap: (text) => wrapText(withLocalTimes(printable(text), readerAt(io)), io.screenSize().columns - 1),
  };
}

/** Prints a command's output, and returns its exit code. */
export function printOutput(
  { lines, reports, maintenances, clusters, exitCode = 0 }: CommandOutput,
  format: (typeof FORMATS)[number],
  io: CommandIo,
): ExitCode {
  const style = styleFor(io);
  const printed =
    format === 'json'
      ? [JSON.stringify({ policies: reports, maintenances, clusters }, undefined, 2)]
      : lines.map(leveled).map(({ level, text }) => (level === 'error' ? style('red', text) : text));
  io.stdout.write(printed.map((line) => `${line}\n`).join(''));
  return exitCode;
}

export function leveled(line: OutputLine): ActionLine {
  return typeof line === 'string' ? { level: 'info', text: line } : line;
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
  return metadata.namespace
    ? `${kind} ${metadata.name} in namespace ${metadata.namespace}`
    : `${kind} of the cluster ${metadata.name}`;
}
