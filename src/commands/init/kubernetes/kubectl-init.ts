import { parseDuration } from '../../../lib/duration.ts';
import { usageError } from '../../../lib/errors.ts';
import type { Command } from '../../command.ts';
import {
  KUBERNETES_OPTIONS,
  repeatedFlags,
  withKubernetes,
} from '../../kubectl/shared/kubernetes-options.ts';
import { parseOptions, patternFormat } from '../../option-table.ts';
import { printDryRun } from '../dry-run.ts';
import { INIT_OPTIONS, LOGIN_HELP, LOGIN_OPTIONS, readInitOptions } from '../init-options.ts';
import { runInit } from '../run-init.ts';
import { openExport } from './export-destination.ts';
import { openKubernetes } from './kubernetes-destination.ts';
import { checkKubernetes, OPERATOR_NAMESPACE } from './preflight.ts';

const DEFAULT_TIMEOUT_MS = 300_000;

const DNS_LABEL = patternFormat(
  'a name of lower-case letters, digits and dashes',
  /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/,
);

const OPTIONS = {
  ...INIT_OPTIONS,
  name: {
    value: 'NAME',
    form: DNS_LABEL,
    help: "the name of the PveCluster and the policy; default: the cluster's name",
  },
  export: {
    help: `print the manifests instead of applying them; the namespace defaults to ${OPERATOR_NAMESPACE}`,
  },
  'secret-file': { value: 'FILE', help: 'where --export writes the Secret; default: in ~/.config/cslb' },
  timeout: {
    value: 'DURATION',
    form: { name: 'a duration such as 90s or 5m', matches: (text: string) => (parseDuration(text) ?? 0) > 0 },
    help: 'how long to wait for the operator and for each object; default 5m',
  },
  'skip-operator-check': { help: "do not look for the Deployment of the operator's chart" },
  namespace: {
    ...KUBERNETES_OPTIONS.namespace,
    form: DNS_LABEL,
    help: 'the namespace of the new objects; default: that of the context',
  },
  context: KUBERNETES_OPTIONS.context,
  kubeconfig: KUBERNETES_OPTIONS.kubeconfig,
} as const;

const ALL_OPTIONS = { ...OPTIONS, ...LOGIN_OPTIONS };

export const kubectlInit: Command = {
  help: {
    usage: ['kubectl cslb init HOST [OPTIONS]'],
    body: [
      'Connects a Proxmox VE cluster to the operator, and prints the first plan. It creates a ' +
        'least-privilege role, user and token, a Secret, a PveCluster and a DryRun policy. It asks before ' +
        'it changes anything, and is safe to run again.',
      { title: 'Options', options: OPTIONS },
      LOGIN_HELP,
      { title: 'The login', options: LOGIN_OPTIONS },
    ],
    examples: [
      'kubectl cslb init pve1.example --namespace pve-cslb-system',
      'kubectl cslb init pve1.example --proxmox-backend ssh --maintenance --yes',
      'kubectl cslb init pve1.example --export > lab.yaml',
    ],
  },
  options: ALL_OPTIONS,
  async run(args, io) {
    const { values, positionals } = parseOptions(args, ALL_OPTIONS, { allowPositionals: true });
    const options = readInitOptions(values, positionals, io);
    const { name, 'secret-file': secretFile } = values;
    const { strategy } = options;
    if (secretFile !== undefined && !values.export) throw usageError('--secret-file needs --export.');
    if (values['dry-run']) {
      const flags = repeatedFlags(
        values,
        'name',
        'namespace',
        'export',
        'secret-file',
        'context',
        'kubeconfig',
      );
      printDryRun(options, io, 'kubectl cslb', flags);
    } else if (values.export) {
      const { namespace = OPERATOR_NAMESPACE } = values;
      await runInit(options, io, (cluster) =>
        openExport(cluster, { name, namespace, strategy, secretFile }, io),
      );
    } else {
      await withKubernetes(values, io, async (session) => {
        const target = { ...session, timeoutMs: parseDuration(values.timeout ?? '') ?? DEFAULT_TIMEOUT_MS };
        const replacesEndpoints = options.endpoints !== undefined;
        const findsEarlier = name === undefined && values.namespace === undefined;
        await checkKubernetes(target, values['skip-operator-check'] === true);
        await runInit(options, io, (cluster) =>
          openKubernetes(cluster, { ...target, name, strategy, replacesEndpoints, findsEarlier }),
        );
      });
    }
    return 0;
  },
};
