// @extended: It is slow.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { API_VERSION } from '../../../src/api/resource.ts';
import { createPlanFolder, type PlanFolder, runPlan } from '../../support/commands/plan-folder.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

function manifest(kind: string, name: string, spec: object, namespace?: string) {
  return { apiVersion: API_VERSION, kind, metadata: { name, namespace }, spec };
}

const POLICY = manifest('BalancePolicy', 'lab', { clusterRef: { name: 'lab' } }, 'ours');
const cluster = (name: string, namespace?: string) => manifest('PveCluster', name, {}, namespace);
/** The drain is suspended, so that only its reference can cause a warning. */
const drain = (name: string, namespace?: string) =>
  manifest(
    'NodeMaintenance',
    'disk',
    { clusterRef: { name }, nodes: ['pve1'], action: 'Drain', suspend: true },
    namespace,
  );

describe('cslb plan with a directory', () => {
  let folder: PlanFolder;
  beforeEach(() => {
    folder = createPlanFolder();
  });
  afterEach(() => folder.remove());

  function directory(name: string, objects: readonly object[]): string {
    mkdirSync(join(folder.path, name));
    for (const [index, object] of objects.entries()) folder.save(`${name}/${index}.json`, object);
    return join(folder.path, name);
  }

  const plan = (path: string, ...args: string[]) =>
    runPlan(['--snapshot', 'examples/snapshot.json', '--policy', path, ...args]);

  for (const kind of ['nodemaintenance', 'NodeMaintenace', 'PVECluster', undefined]) {
    it(`rejects the kind ${kind} in our API group with the message of cslb validate`, async () => {
      const changed = directory('new', [POLICY, { ...drain('lab'), kind }]);
      const { code, stdout, stderr } = await plan(changed, '--compare', directory('old', [POLICY]));
      expect({ code, stdout }).to.deep.equal({ code: 2, stdout: '' });
      const validated = await runCslb(['validate', changed]);
      expect(validated.stderr).to.include('1.json');
      expect(stderr).to.include(validated.stderr);
    });
  }

  it("skips a GuestReport and another project's NodeMaintenance, as cslb validate does", async () => {
    const foreign = {
      ...manifest('NodeMaintenance', 'theirs', { nodeName: 'a' }),
      apiVersion: 'medik8s.io/v1',
    };
    const changed = directory('new', [POLICY, foreign, manifest('GuestReport', 'lab-0', {})]);
    const { code, stdout } = await plan(changed, '--compare', directory('old', [POLICY]), '--strict');
    expect(code).to.equal(0);
    expect(stdout).to.include('No difference').and.not.include('theirs');
  });

  for (const [situation, objects] of Object.entries({
    'differs from that of the policy': [POLICY, drain('lba')],
    'differs from the only PveCluster, without a policy': [cluster('lab'), drain('lba')],
    "is the policy's, but in another namespace": [POLICY, drain('lab', 'theirs')],
    'names a PveCluster of another namespace': [POLICY, cluster('b', 'ours'), drain('b', 'theirs')],
  })) {
    it(`fails only with --strict if a maintenance's clusterRef ${situation}`, async () => {
      const path = directory('new', objects);
      const { code, stderr } = await plan(path, '--strict');
      expect(code).to.equal(4);
      expect(stderr.match(/--strict: NodeMaintenance 'disk'/g)).to.have.length(1);
      expect((await plan(path)).code).to.equal(0);
    });
  }

  for (const [situation, objects] of Object.entries({
    "is the policy's": [POLICY, drain('lab')],
    'names a PveCluster of the input': [POLICY, cluster('b', 'theirs'), drain('b', 'theirs')],
    'has neither a policy nor a PveCluster to match': [drain('lab')],
  })) {
    it(`passes --strict if a maintenance's clusterRef ${situation}`, async () => {
      const { code, stderr } = await plan(directory('new', objects), '--strict');
      expect(code, stderr).to.equal(0);
    });
  }

  const policyFor = (name: string, cluster: string, namespace = 'ours') =>
    manifest('BalancePolicy', name, { clusterRef: { name: cluster } }, namespace);
  const withSpec = (object: { readonly spec: object }, spec: object) => ({
    ...object,
    spec: { ...object.spec, ...spec },
  });
  const compare = (before: readonly object[], after: readonly object[], ...args: string[]) =>
    plan(directory('new', after), '--compare', directory('old', before), ...args);

  for (const [object, field, before, after] of [
    ["BalancePolicy 'lab'", 'spec.clusterRef', [POLICY], [policyFor('lab', 'other')]],
    ["NodeMaintenance 'disk'", 'spec.clusterRef', [POLICY, drain('old')], [POLICY, drain('lab')]],
    [
      "NodeMaintenance 'disk'",
      'spec.action',
      [POLICY, drain('lab')],
      [POLICY, withSpec(drain('lab'), { action: 'Reboot' })],
    ],
  ] as const) {
    it(`fails --compare --strict if ${field} of ${object} changes, and says so in the comment`, async () => {
      const { code, stdout, stderr } = await compare(before, after, '--strict', '--output', 'markdown');
      expect(code).to.equal(4);
      for (const text of [stdout, stderr])
        expect(text.replace(/\s+/g, ' ')).to.include(
          `will reject the change of ${object}: ${field} cannot be changed`,
        );
    });
  }

  for (const [situation, before, after] of [
    ['the policy for another cluster has another name', [POLICY], [policyFor('new', 'other')]],
    ['the policy for another cluster has another namespace', [POLICY], [policyFor('lab', 'other', 'theirs')]],
    [
      'a drain becomes a return',
      [POLICY, drain('lab')],
      [POLICY, withSpec(drain('lab'), { action: 'Return' })],
    ],
  ] as const) {
    it(`passes --compare --strict if ${situation}`, async () => {
      const { code, stdout, stderr } = await compare(before, after, '--strict');
      expect(code, stderr).to.equal(0);
      expect(stdout).not.to.include('will reject');
    });
  }
});
