// @extended: It is slow.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { anonymiseWithPolicy } from '../../../src/commands/files/anonymise-policy.ts';
import { readPolicyFile } from '../../../src/commands/files/policy-file.ts';
import { anonymise } from '../../../src/proxmox/snapshots/anonymise.ts';
import type { NameKind } from '../../../src/proxmox/snapshots/scrubber.ts';
import type { Snapshot } from '../../../src/proxmox/snapshots/snapshot.ts';
import { cslbVectors, policyOf } from '../../support/balancing/cslb-vectors.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { clusterResponses } from '../../support/proxmox-api/proxmox-fixture.ts';
import { everythingScenario } from '../../support/simulator/everything.ts';
import { pveRequest } from '../../support/simulator/pve-request.ts';

const FIELD = new URL('../../fixtures/field/', import.meta.url);
const KINDS: readonly NameKind[] = [
  ...(['cluster', 'node', 'guest', 'tag', 'pool', 'storage', 'volume', 'net', 'rule', 'mapping'] as const),
];

/** Names that come from a policy, and never appear in a snapshot. */
const POLICY_NAMES = /^(?:rule-\d+|no-(?:node|tag|pool)-\d+|zebra[\w-]*)$/;

describe('cslb snapshot --anonymise', () => {
  const labs = liveLabs();

  async function planOf(snapshot: Snapshot) {
    const file = labs.save('snapshot.json', JSON.stringify(snapshot));
    const { code, stdout, stderr } = await runCslb(['plan', '--snapshot', file, '-o', 'json']);
    expect(code, stderr).to.equal(0);
    return { report: JSON.parse(stdout), notes: stderr.replaceAll(/\s+/g, ' ') };
  }

  /** Asserts that the original and the anonymised snapshot give the same plan, apart from names. */
  async function expectSamePlan(snapshot: Snapshot, policyText: string): Promise<number> {
    const policy = await readPolicyFile('-', recordedIo({ stdin: policyText }));
    const { names } = anonymise(snapshot);
    const nodes = new Map(names('node'));
    const ruleNames = policy.spec.placement.rules.map(({ name }) => name);
    const all = new Set([...KINDS.flatMap((kind) => names(kind).flat()), ...ruleNames]);
    const nameless = (plan: unknown) =>
      JSON.stringify(plan).replace(/[\w.-]*\w/g, (word) =>
        all.has(word) || POLICY_NAMES.test(word) ? '#' : word,
      );

    const named = await planOf({ ...snapshot, policy });
    const anonymous = await planOf(anonymiseWithPolicy(snapshot, policy));

    expect(nameless(anonymous)).to.equal(nameless(named));
    for (const [index, { source, target }] of named.report.migrations.entries()) {
      const { source: from, target: to } = anonymous.report.migrations[index];
      expect([from, to]).to.deep.equal([nodes.get(source), nodes.get(target)]);
    }
    return named.report.migrations.length;
  }

  for (const [index, file] of readdirSync(FIELD)
    .filter((name) => name.endsWith('.yaml'))
    .entries()) {
    it(`leaves the plan of ${file.replace('.yaml', '')} the same${searchUnless(index % 4 === 0)}`, async () => {
      const snapshot = file.replace(/\.\w+\.yaml$/, '.snapshot.json');
      const [json, policy] = [snapshot, file].map((name) => readFileSync(new URL(name, FIELD), 'utf8'));
      await expectSamePlan(JSON.parse(json ?? ''), policy ?? '');
    });
  }

  for (const release of ['8.4', '9.1', '9.2'] as const) {
    it(`leaves the plan of the example responses of ${release} the same`, async () => {
      for (const strategy of ['Cslb', 'Optimize']) {
        const spec = `{clusterRef: {name: lab}, mode: DryRun, strategy: ${strategy}, tolerance: 1%,
          migration: {containers: Restart, localDisks: true}, placement: {drainNodes: [pve1]}}`;
        const policy = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab}, spec: ${spec}}`;
        await expectSamePlan({ responses: clusterResponses(release) }, policy);
      }
    });
  }

  it('leaves the plans of recorded states of pve-cslb the same', async () => {
    let migrations = 0;
    for (const vector of cslbVectors.filter((_, index) => index % 4 === 0)) {
      migrations += await expectSamePlan(vector.snapshot, JSON.stringify(policyOf(vector)));
    }
    expect(migrations).to.be.above(10);
  });

  for (const release of ['8.4', '9.2'] as const) {
    it(`leaves no name, address or comment of a cluster of ${release}, and its plan the same`, async () => {
      const scenario = everythingScenario(release);
      const named = JSON.stringify(scenario)
        .replaceAll(/\bpve(\d)\b/g, 'zebra$1')
        .replaceAll(/"(prod|web|infra|local|local-lvm|ceph-vm|nfs-iso|gpu-a|apart|prefer-2)"/g, '"zebra-$1"')
        .replaceAll('mapping=gpu-a', 'mapping=zebra-gpu-a')
        .replaceAll('"name":"lab"', '"name":"zebra-lab"')
        .replaceAll(/"(web-1|db-1|off|dns-1|off-ct|app-1)"/g, '"zebra-$1"');
      const { simulator, env, advance } = await labs.start(JSON.parse(named));
      const migration = { method: 'POST', form: { target: 'zebra2', online: '1' } };
      const answer = await pveRequest(simulator, '/nodes/zebra1/qemu/101/migrate', migration);
      expect(answer.status).to.equal(200);
      await advance(5_000);
      const policy = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: zebra}, spec: {
        clusterRef: {name: zebra}, mode: DryRun, strategy: Optimize, tolerance: 1%,
        migration: {containers: Restart, localDisks: true}, exclusions: {tags: [ZEBRA-w*, zebra-none], nodes: [zebra9]},
        placement: {
          domains: [{name: zebra-a, nodes: [zebra1, zebra2]}, {name: zebra-b, nodes: [zebra3]}],
          rules: [
            {name: zebra, type: Pin, guests: {pools: [zebra-*]}, nodes: [zebra2]},
            {name: zebra-s, type: Spread, perTag: 'ZEBRA-*', across: Domains}],
          drainNodes: [zebra1]}}}`;
      const file = join(labs.folder, 'bug.json');
      const recorded = await runCslb(['snapshot', '--policy', labs.save('policy.yaml', policy)], { env });
      const run = await runCslb(
        ['snapshot', '--anonymise', '--policy', join(labs.folder, 'policy.yaml'), file],
        { env },
      );

      expect(run).to.deep.equal({ code: 0, stdout: '', stderr: '' });
      expect(recorded.stdout)
        .to.match(/zebra/)
        .and.to.match(/192\.0\.2/);
      expect(readFileSync(file, 'utf8')).not.to.match(
        /zebra|192\.0\.2|198\.51|BC:24:11|balancer|partner|upgrade/i,
      );
      expect(await expectSamePlan(JSON.parse(recorded.stdout), policy)).to.be.above(0);
    });
  }
});
