import { COMMANDS } from '../../../src/commands/commands.ts';
import { KUBECTL_COMMANDS } from '../../../src/commands/kubectl/kubectl-commands.ts';

const HELP = [
  ...['', ...COMMANDS.map(({ name }) => `${name} `)].map((words) => `cslb ${words}--help`),
  ...['', ...KUBECTL_COMMANDS.map(({ name }) => `${name} `)].map((words) => `kubectl cslb ${words}--help`),
];

/** Command lines whose exit code, text or fields users may rely on. */
export const COMMAND_LINES: readonly string[] = [
  ...HELP,
  'cslb',
  'cslb --version',
  'cslb nonsense',
  'cslb operator --nonsense',
  'cslb validate',
  'cslb validate minimal.yaml rules.yaml',
  'cslb validate missing.yaml',
  'cslb completion bash',
  'cslb simulate --scenario cluster.yaml --listen 127.0.0.1:0 --ca-out /dev/null --output json',
  'cslb simulate --scenario documented.yaml --listen 127.0.0.1:0 --ca-out /dev/null',
  'cslb plan --snapshot snapshot.json --policy minimal.yaml',
  'cslb plan --snapshot snapshot.json --policy minimal.yaml --output json',
  'cslb plan --snapshot snapshot.json --policy minimal.yaml --exit-code',
  'cslb plan --snapshot snapshot.json --policy optimize.yaml --output yaml',
  'cslb plan --snapshot snapshot.json --policy optimize.yaml --exit-code',
  'cslb plan --snapshot snapshot.json --policy rules.yaml -o json',
  'cslb plan --snapshot snapshot.json --policy minimal.yaml --output xml',
  'cslb plan --snapshot missing.json --policy minimal.yaml',
  'cslb check --snapshot snapshot.json --policy rules.yaml',
  'cslb check --snapshot snapshot.json --growth 400% --output json',
  'cslb place --snapshot snapshot.json --memory 4Gi --cpus 2 --output json',
  'cslb place --snapshot snapshot.json --like 101',
  'cslb place --snapshot snapshot.json --memory 4Ti --cpus 2',
  'kubectl cslb status --all-namespaces --output json',
  'kubectl cslb status lab --namespace migrating --output json',
  'kubectl cslb plan lab --namespace approved --output json',
  'kubectl cslb why 101 lab --namespace resting --output json',
  'kubectl cslb history lab --namespace migrating --since 10000d --output json',
  'kubectl cslb undo 101 lab --namespace migrating --output json',
  'kubectl cslb approve lab --namespace approved --output json',
  'kubectl cslb run lab --namespace resting --retry-nodes --output json',
  'kubectl cslb suspend lab --namespace resting --output json',
  'kubectl cslb resume lab --namespace maintained --output json',
  'kubectl cslb stop --all --output json',
  'kubectl cslb stop',
];

/** Command lines that run against a simulator started from `cluster.yaml`. */
export const LIVE_COMMAND_LINES: readonly string[] = [
  'cslb plan --policy minimal.yaml --exit-code',
  'cslb check --output json',
  'cslb place --memory 4Gi --cpus 2 --output json',
  'cslb snapshot --anonymise',
  'cslb balance --tolerance 0.3 --output json --quiet',
  'cslb balance --tolerance 0.3 --dry-run --output json',
  'cslb balance --config-file cslb.yaml',
  'cslb balance --tolerance 0.3 --no-wait',
  'cslb balance --tolerance 3',
];
