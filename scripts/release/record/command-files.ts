import { readFileSync } from 'node:fs';
import { stringify } from 'yaml';
import { labScenario } from '../../../test/support/simulator/scenarios.ts';

const SIMULATOR_PAGE = new URL('../../../simulator/scenario/README.md', import.meta.url);

const policy = (spec: object) =>
  stringify({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'lab' },
    spec: { clusterRef: { name: 'lab' }, mode: 'DryRun', ...spec },
  });

/** Returns the input files of the recorded command lines, by file name. */
export function commandFiles(): Readonly<Record<string, string>> {
  return {
    'cluster.yaml': stringify(labScenario()),
    'documented.yaml': documentedScenario(),
    'minimal.yaml': policy({}),
    'optimize.yaml': policy({ strategy: 'Optimize', tolerance: '10%', maxMigrations: 20 }),
    'rules.yaml': policy({
      strategy: 'Optimize',
      placement: {
        drainNodes: ['pve1'],
        rules: [
          { name: 'apart', type: 'AntiAffinity', guests: { vmids: [100, 101] } },
          {
            name: 'pin',
            type: 'Pin',
            guests: { vmids: [103] },
            nodes: ['pve3'],
            enforcement: 'Preferred',
          },
        ],
      },
    }),
    'cslb.yaml': stringify({
      dry_run: true,
      max_migrations: 3,
      tolerance: 0.3,
      percent_cpu: 0.5,
      percent_mem: 0.5,
      exclude_nodes: ['pve9'],
      exclude_vmids: [999],
      exclude_types: ['lxc'],
      include_types: ['lxc'],
      strategy: 'Optimize',
      containers: 'restart',
    }),
  };
}

function documentedScenario(): string {
  const [, scenario] = /^```yaml\n(.*?)^```$/ms.exec(readFileSync(SIMULATOR_PAGE, 'utf8')) ?? [];
  if (scenario === undefined) throw new Error('simulator/scenario/README.md shows no scenario');
  return scenario;
}
