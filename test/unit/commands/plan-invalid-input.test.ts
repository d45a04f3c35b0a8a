import { join } from 'node:path';
import { expect } from 'chai';
import { responsesOf } from '../../support/balancing/cslb-vectors.ts';
import {
  createPlanFolder,
  type PlanFolder,
  planPolicy,
  runPlan,
  SKEWED,
} from '../../support/commands/plan-folder.ts';

const EXCLUDES_PVE2 = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab}, spec: {
  clusterRef: {name: lab}, mode: DryRun, exclusions: {nodes: [pve2]}}}`;

describe('cslb plan', () => {
  let folder: PlanFolder;
  before(() => {
    folder = createPlanFolder();
  });
  after(() => folder.remove());

  describe('rejects with exit code 2 and one line', () => {
    const good = () => folder.save('good.json', SKEWED.snapshot);
    const policy = () => folder.save('good.yaml', planPolicy());
    const notResponses = () => folder.save('wrong.json', { answers: {} });
    const wrongFigures = () => {
      const responses = responsesOf(SKEWED);
      responses['/cluster/status'] = 'none';
      return folder.save('figures.json', { responses });
    };
    const cases: readonly (readonly [string, () => readonly string[], RegExp])[] = [
      [
        'no arguments',
        () => [],
        /needs a cluster: run `cslb init HOST` once, or give --proxmox-node HOST or --snapshot FILE/,
      ],
      [
        'a snapshot and a live cluster',
        () => ['--snapshot', good(), '--proxmox-node', 'pve1'],
        /exclude each other/,
      ],
      ['an option without its value', () => ['--snapshot'], /--snapshot needs a value: /],
      ['a short option without its value', () => ['-o'], /--output needs a value: /],
      ['an unknown option', () => ['--snapshots', good()], /--snapshots/],
      [
        'an unknown output',
        () => ['--snapshot', good(), '--policy', policy(), '-o', 'xml'],
        /'xml'.*table, json, yaml/,
      ],
      ['both from standard input', () => ['--snapshot', '-', '--policy', '-'], /only one of/],
      [
        'a missing snapshot',
        () => ['--snapshot', join(folder.path, 'no.json'), '--policy', policy()],
        /no\.json: does not exist/,
      ],
      [
        'a missing policy',
        () => ['--snapshot', good(), '--policy', join(folder.path, 'no.yaml')],
        /no\.yaml: does not exist/,
      ],
      ['a directory', () => ['--snapshot', folder.path, '--policy', policy()], /cannot be read/],
      ['bad JSON', () => ['--snapshot', policy(), '--policy', policy()], /is not valid JSON/],
      [
        'another JSON',
        () => ['--snapshot', notResponses(), '--policy', policy()],
        /is not a snapshot of a cluster: .*`cslb snapshot`/,
      ],
      [
        'an answer of the wrong shape',
        () => ['--snapshot', wrongFigures(), '--policy', policy()],
        /\/cluster\/status/,
      ],
      [
        'a policy file without policy',
        () => ['--snapshot', good(), '--policy', good()],
        /has no BalancePolicy/,
      ],
      [
        'an invalid policy',
        () => ['--snapshot', good(), '--policy', folder.save('bad.yaml', planPolicy('120%'))],
        /spec\.tolerance must be a percentage/,
      ],
      [
        'a policy that excludes a misspelled node',
        () => ['--snapshot', good(), '--policy', folder.save('pve2.yaml', EXCLUDES_PVE2)],
        /match nothing: pve2 \(did you mean pve02\?\)/,
      ],
    ];
    for (const [what, args, message] of cases) {
      it(what, async () => {
        const { code, stdout, stderr } = await runPlan(args());
        expect([code, stdout]).to.deep.equal([2, '']);
        expect(stderr).to.match(/^cslb: [^\n]+\n$/);
        expect(stderr).to.match(message);
      });
    }
  });
});
