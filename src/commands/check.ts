import { usageError } from '../lib/errors.ts';
import { checkReport, formatCheck } from './check/check-table.ts';
import { explainCheck } from './check/explained-check.ts';
import type { Command } from './command.ts';
import {
  describeClusterOptions,
  inspectionOptions,
  withInspectedCluster,
} from './connection/cluster-source.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import { outputFormat, parseOptions } from './option-table.ts';
import { NODE_SIZE, PERCENTAGE, parseNodeSize, parsePercentage } from './option-values.ts';
import { writeReport } from './plan/plan-report.ts';
import { FAILOVER_RESULTS } from './terminal/failover-result.ts';
import { createCheckProgress } from './terminal/progress.ts';

const OUTPUT_FORMATS = ['table', 'json', 'yaml'] as const;

const OPTIONS = {
  without: {
    value: 'NODES',
    many: true,
    help: 'simulate these nodes failing together; default: each single node, and the `placement.failures` setting',
  },
  domains: { help: 'simulate the failure of each domain in `placement.domains` instead of single nodes' },
  'with-node': {
    value: 'SIZE',
    form: NODE_SIZE,
    repeats: true,
    help: 'count one more node of this size, such as memory=256Gi,cpus=32; repeat it for several',
  },
  growth: {
    value: 'SHARE',
    form: PERCENTAGE,
    help: 'assume that each guest needs this much more memory than now, such as 20%',
  },
  'configured-memory': { help: 'count every guest with its configured memory, not with what it uses now' },
  ...inspectionOptions('failures, rules, exclusions, reserve and domains'),
  output: { value: 'FORM', choices: OUTPUT_FORMATS, short: 'o', help: 'table (the default), json or yaml' },
} as const;

export const check: Command = {
  help: {
    usage: ['cslb check [OPTIONS]', 'cslb check --snapshot FILE [OPTIONS]'],
    body: [
      'Checks whether all guests can restart if a node fails, given quorum, Ceph, Proxmox HA and free ' +
        'memory. Nothing is changed.',
      ...describeClusterOptions(OPTIONS),
      'Exit code: 0 yes, 3 no, 2 invalid input, 1 unknown or any other error.',
    ],
    examples: [
      'cslb check',
      "cslb check --proxmox-node pve1.example --token-id 'cslb@pve!operator' --ca-file pve-root-ca.pem",
      'cslb check --snapshot lab.json --without pve3',
      'cslb check --snapshot lab.json --growth 20% --with-node memory=256Gi,cpus=32',
    ],
  },
  options: { ...OPTIONS, ...CONNECTION_OPTIONS },
  async run(args, io) {
    const { values } = parseOptions(args, { ...OPTIONS, ...CONNECTION_OPTIONS });
    const output = outputFormat(values.output, OUTPUT_FORMATS);
    if (values.without !== undefined && values.domains) {
      throw usageError('--without and --domains exclude each other: give only one of them.');
    }
    const question = {
      without: values.without,
      domains: values.domains === true,
      newNodes: values['with-node']?.flatMap((text) => parseNodeSize(text) ?? []),
      growth: parsePercentage(values.growth ?? ''),
      isConfigured: values['configured-memory'],
    };
    const found = await withInspectedCluster('check', values, io, (cluster) =>
      explainCheck(cluster, question, { onProgress: createCheckProgress(io) }),
    );
    if (output === 'table') io.stdout.write(formatCheck(found, io));
    else writeReport(checkReport(found), output, found.notes, io);
    return FAILOVER_RESULTS[found.answer].exitCode;
  },
};
