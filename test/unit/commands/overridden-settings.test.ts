// @extended: It is slow.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { SKEWED } from '../../support/commands/plan-folder.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

describe('a setting of the configuration file beside a policy', () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'pve-cslb-overrides-'));
    save('lab.json', JSON.stringify(SKEWED.snapshot));
  });
  after(() => rmSync(folder, { recursive: true }));

  function save(name: string, text: string): string {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  }

  /** Returns the warnings of `cslb plan` without their prefix, and with file names in place of paths. */
  async function warningsOf(setting: string, spec: string, args: readonly string[] = [], env = {}) {
    const manifest = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab}, spec: {clusterRef: {name: lab}, ${spec}}}`;
    const config = save('config.yaml', `policy: ${save('own.yaml', manifest)}\n${setting}\n`);
    const { code, stderr } = await runCslb(
      ['plan', '--snapshot', join(folder, 'lab.json'), '-c', config, ...args],
      { env },
    );
    expect(code, stderr).to.equal(0);
    return stderr.replaceAll(`${folder}/`, '').match(/(?<=^cslb: warning: ).*/gm) ?? [];
  }

  for (const [setting, spec, given, stated] of [
    ['strategy: optimize', 'strategy: Cslb', 'strategy: optimize', 'strategy: Cslb'],
    ['tolerance: 0.3', 'tolerance: 20%', 'tolerance: 0.3', 'tolerance: 20%'],
    ['max_migrations: 9', 'maxMigrations: 1', 'max_migrations: 9', 'maxMigrations: 1'],
    [
      'percent_cpu: 0.9',
      'weights: {cpu: 1, memory: 3}',
      'percent_cpu: 0.9',
      'weights: {cpu: 25, memory: 75}',
    ],
    [
      'containers: restart',
      'migration: {containers: Never}',
      'containers: restart',
      'migration.containers: Never',
    ],
    [
      'proxlb_tags: true',
      'placement: {proxlbTags: false}',
      'proxlb_tags: true',
      'placement.proxlbTags: false',
    ],
    [
      'include_vmids: [101, 102]',
      'exclusions: {vmids: [100, 101]}',
      'include_vmids',
      'exclusions.vmids: [101]',
    ],
    ['include_node: PVE01', 'exclusions: {nodes: [pve01]}', 'include_nodes', 'exclusions.nodes: [pve01]'],
  ] as const)
    it(`is named with the policy's value if ${setting} overrides ${spec}`, async () => {
      expect(await warningsOf(setting, spec)).to.deep.equal([
        `\`${given}\` in config.yaml overrides \`${stated}\` in own.yaml: remove one of the two.`,
      ]);
    });

  for (const [situation, setting, spec] of [
    ['the policy leaves the field at its default', 'strategy: Optimize\ntolerance: 0.3', 'mode: DryRun'],
    [
      'both mean the same',
      'tolerance: 0.3\npercent_mem: 0.75',
      'tolerance: 30%, weights: {cpu: 1, memory: 3}',
    ],
    ["it adds to the policy's exclusions", 'exclude_vmids: [102]', 'exclusions: {vmids: [101]}'],
  ] as const)
    it(`causes no warning if ${situation}`, async () => {
      expect(await warningsOf(setting, spec)).to.deep.equal([]);
    });

  it('causes no warning if a flag or a variable overrides both', async () => {
    expect(await warningsOf('strategy: Optimize', 'strategy: Cslb', ['--strategy', 'Cslb'])).to.deep.equal(
      [],
    );
    expect(await warningsOf('tolerance: 0.3', 'tolerance: 20%', [], { CSLB_TOLERANCE: '0.4' })).to.deep.equal(
      [],
    );
  });
});
