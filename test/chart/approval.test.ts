// @extended: It is slow.

import { expect } from 'chai';
import { draftFields } from '../../src/api/draft.ts';
import type { BalancePolicyStatus, PlanStatus } from '../../src/api/generated/balance-policy.ts';
import { runCommandLine } from '../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../src/commands/kubectl/kubectl-commands.ts';
import { formatTime } from '../../src/lib/timestamp.ts';
import { planId } from '../../src/migrations/run/run.ts';
import { storedMigrationsOf } from '../../src/policy/evaluation/approval.ts';
import { type ChartLab, openChartLab } from '../support/chart/chart-lab.ts';
import { chartFolder } from '../support/chart/helm.ts';
import { recordedIo } from '../support/commands/command-io.ts';
import { balancePolicy, nodeMaintenance, pveCluster } from '../support/lab/lab-objects.ts';
import type { CommandResult } from '../support/processes/run-command.ts';

const SYSTEM = 'pve-cslb-system';
const NAMESPACE = 'team';
const APPROVED = 'pve-cslb.io/approve';
/** The chart's roles for a user with `edit`, a user with `admin`, and a GitOps tool with `edit`. */
const PEOPLE = { editor: ['editor'], admin: ['editor', 'approver'], gitops: ['editor'] } as const;
type Person = keyof typeof PEOPLE;

interface Rule {
  readonly resources?: readonly string[];
  readonly verbs: readonly string[];
}

const REFUSED =
  /(Approving a plan|The mode Automatic) needs the verb `approve` .* in namespace team: ask somebody who has it/;

describe('approval as a separate permission, on a real API server,', () => {
  let lab: ChartLab;

  before(async () => {
    lab = await openChartLab();
    for (const name of [NAMESPACE, 'elsewhere']) await lab.kubectl(['create', 'namespace', name]);
    await lab.helm([
      ...['install', 'pve-cslb-operator', chartFolder('pve-cslb-operator'), '--namespace', SYSTEM],
      ...['--create-namespace', '--set=rbac.requireApproveVerb=true', `--set=watchNamespaces={${NAMESPACE}}`],
    ]);
    for (const [person, roles] of Object.entries(PEOPLE)) {
      await lab.kubectl(['create', 'serviceaccount', person, `--namespace=${NAMESPACE}`]);
      for (const role of roles) {
        await lab.kubectl([
          ...['create', 'rolebinding', `${person}-${role}`, `--namespace=${NAMESPACE}`],
          ...[`--serviceaccount=${NAMESPACE}:${person}`, `--clusterrole=${SYSTEM}:pve-cslb-operator:${role}`],
        ]);
      }
    }
  });

  after(() => lab.close());

  const as = (name: Person, ...args: readonly string[]): Promise<CommandResult> =>
    lab.kubectlAs({ namespace: NAMESPACE, name }, [`--namespace=${NAMESPACE}`, ...args]);

  const annotate = (name: Person, policy: string, value: string) =>
    as(name, 'annotate', '--overwrite', `bpol/${policy}`, value);

  const setMode = (name: Person, policy: string, mode: string) =>
    as(name, 'patch', `bpol/${policy}`, '--type=merge', `--patch=${JSON.stringify({ spec: { mode } })}`);

  async function create(name: string, spec: object, namespace = NAMESPACE): Promise<void> {
    await lab.controlPlane.api.create(balancePolicy({ name, namespace }, spec));
  }

  function expectDone({ code, stderr }: CommandResult): void {
    expect(stderr).to.equal('');
    expect(code).to.equal(0);
  }

  function expectRefused({ code, stderr }: CommandResult): void {
    expect(code).to.equal(1);
    expect(stderr).to.match(REFUSED);
  }

  it('blocks an editor, but not an admin, from approving and from setting Automatic', async () => {
    await create('both', { mode: 'Approve' });
    expectRefused(await annotate('editor', 'both', `${APPROVED}=1-aaaaaaaaaaaa`));
    expectRefused(await setMode('editor', 'both', 'Automatic'));
    expectDone(await annotate('admin', 'both', `${APPROVED}=1-aaaaaaaaaaaa`));
    expectRefused(await annotate('editor', 'both', `${APPROVED}=1-bbbbbbbbbbbb`));
    expectDone(await setMode('admin', 'both', 'Automatic'));
  });

  it('holds for new policies as well, also for those that replace one', async () => {
    const policy = (name: string, spec: object, annotations = {}) => {
      const { metadata, ...rest } = balancePolicy({ name, namespace: NAMESPACE }, spec);
      return JSON.stringify({ ...rest, metadata: { ...metadata, annotations } });
    };
    const kubeconfig = await lab.controlPlane.kubeconfigFor({
      serviceAccount: { namespace: NAMESPACE, name: 'editor' },
    });
    const createAsEditor = (text: string) =>
      lab.controlPlane.kubectl([`--kubeconfig=${kubeconfig}`, 'create', '--filename=-'], text);
    expectRefused(await createAsEditor(policy('new', { mode: 'Automatic' })));
    expectRefused(await createAsEditor(policy('new', { mode: 'Approve' }, { [APPROVED]: '1-aaaaaaaaaaaa' })));
    expectDone(await createAsEditor(policy('new', { mode: 'Approve' })));
  });

  it('blocks an editor, but not an admin, from rebooting nodes', async () => {
    const manifest = (name: string, spec: object) =>
      JSON.stringify({
        apiVersion: 'pve-cslb.io/v1alpha1',
        kind: 'NodeMaintenance',
        metadata: { name, namespace: NAMESPACE },
        spec: { clusterRef: { name: 'lab' }, nodes: ['*'], action: 'Reboot', ...spec },
      });
    const apply = async (name: Person, text: string) => {
      const serviceAccount = { namespace: NAMESPACE, name };
      const kubeconfig = await lab.controlPlane.kubeconfigFor({ serviceAccount });
      return lab.controlPlane.kubectl([`--kubeconfig=${kubeconfig}`, 'apply', '--filename=-'], text);
    };
    const refused = await apply('editor', manifest('kernel', {}));
    expect(refused.code).to.equal(1);
    expect(refused.stderr).to.match(
      /needs the verb `approve` on nodemaintenances\.pve-cslb\.io in namespace team/,
    );
    expectDone(await apply('editor', manifest('kernel', { suspend: true })));
    expect((await apply('editor', manifest('kernel', {}))).code).to.equal(1);
    expectDone(await apply('admin', manifest('kernel', {})));
    expectDone(await apply('editor', manifest('kernel', {})));
    expect((await apply('editor', manifest('kernel', { onlyIf: 'Always' }))).code).to.equal(1);
    const retry = async (name: Person, value: string) => {
      const serviceAccount = { namespace: NAMESPACE, name };
      const kubeconfig = await lab.controlPlane.kubeconfigFor({ serviceAccount });
      const annotation = `pve-cslb.io/retry-nodes=${value}`;
      const args = ['annotate', '--overwrite', `--namespace=${NAMESPACE}`, 'nmaint/kernel', annotation];
      return lab.controlPlane.kubectl([`--kubeconfig=${kubeconfig}`, ...args]);
    };
    expect((await retry('editor', 'now')).stderr).to.match(/needs the verb `approve`/);
    expectDone(await retry('admin', 'now'));
    const mark = (name: Person, annotation: string) => as(name, 'annotate', 'nmaint/kernel', annotation);
    expectDone(await mark('editor', 'pve-cslb.io/stopped=now'));
    expect((await mark('editor', 'pve-cslb.io/stopped-')).stderr).to.match(/needs the verb `approve`/);
    expectDone(await mark('admin', 'pve-cslb.io/stopped-'));
    expectDone(await apply('editor', manifest('kernel', {})));
    expectDone(await apply('editor', manifest('kernel', { suspend: true })));
    // Ending a stop needs the verb even if spec.suspend is set, because the next sync may revert that field.
    expectDone(await mark('editor', 'pve-cslb.io/stopped=now'));
    expect((await mark('editor', 'pve-cslb.io/stopped-')).stderr).to.match(/needs the verb `approve`/);
    expectDone(await mark('admin', 'pve-cslb.io/stopped-'));
  });

  describe('an annotation', () => {
    const OBJECTS = {
      nmaint: (metadata: object) => nodeMaintenance({ name: '', namespace: NAMESPACE, ...metadata }, {}),
      bpol: (metadata: object) => balancePolicy({ name: '', namespace: NAMESPACE, ...metadata }, {}),
      pvecluster: (metadata: object) =>
        pveCluster({ name: '', namespace: NAMESPACE, ...metadata }, 'https://127.0.0.1:1'),
    };
    /** The kind, the annotation, and whether an editor may set it and remove it. */
    const CASES = [
      ['nmaint', 'pve-cslb.io/gated-nodes', false, false],
      ['nmaint', 'pve-cslb.io/pass-gate', false, true],
      ['nmaint', 'pve-cslb.io/retry-nodes', false, true],
      ['nmaint', 'pve-cslb.io/from-a-later-release', false, false],
      ['nmaint', 'pve-cslb.io/draft', true, false],
      ['nmaint', 'pve-cslb.io/stopped', true, false],
      ['nmaint', 'pve-cslb.io/resumed', false, false],
      ['nmaint', 'kubectl.pve-cslb.io/stopped-by', true, true],
      ['nmaint', 'pve-cslb.io/fail-gate', true, true],
      ['nmaint', 'pve-cslb.io/requested-at', true, true],
      ['nmaint', 'argocd.argoproj.io/tracking-id', true, true],
      ['nmaint', 'meta.helm.sh/release-name', true, true],
      ['nmaint', 'kustomize.toolkit.fluxcd.io/reconcile', true, true],
      ['pvecluster', 'pve-cslb.io/accept-harm', false, true],
      ['pvecluster', 'pve-cslb.io/from-a-later-release', false, false],
      ['pvecluster', 'pve-cslb.io/requested-at', true, true],
      ['pvecluster', 'pve-cslb.io/init-cluster', true, true],
      ['bpol', 'pve-cslb.io/from-a-later-release', false, false],
      ['bpol', 'pve-cslb.io/retry-nodes', true, true],
      ['bpol', 'pve-cslb.io/stopped', true, true],
      ['bpol', 'pve-cslb.io/resumed', true, true],
    ] as const;

    for (const [at, [kind, key, maySet, mayRemove]] of CASES.entries())
      it(`${key} on a ${kind} ${maySet ? 'is open to an editor' : 'needs the verb'}, and its removal ${mayRemove ? 'is open' : 'needs the verb'}`, async () => {
        const name = `annotated-${at}`;
        await lab.controlPlane.api.create(OBJECTS[kind]({ name }));
        const change = (person: Person, text: string) =>
          as(person, 'annotate', '--overwrite', `${kind}/${name}`, text);
        const expectEditor = async (text: string, isOpen: boolean) => {
          const result = await change('editor', text);
          if (isOpen) expectDone(result);
          else expect(result.stderr).to.include(`Changing the annotation ${key} needs the verb \`approve\``);
        };
        await expectEditor(`${key}=first`, maySet);
        expectDone(await change('admin', `${key}=second`));
        await expectEditor(`${key}=`, maySet);
        expectDone(await as('editor', 'label', `${kind}/${name}`, 'team=blue'));
        await expectEditor(`${key}-`, mayRemove);
      });

    it('that suspends a maintenance needs the verb for its end, but not for a further stop', async () => {
      const key = 'kubectl.pve-cslb.io/stopped-by';
      await lab.controlPlane.api.create(
        OBJECTS.nmaint({ name: 'parked', annotations: { [key]: 'suspend' } }),
      );
      const change = (person: Person, text: string) =>
        as(person, 'annotate', '--overwrite', 'nmaint/parked', text);
      expectDone(await change('editor', `${key}=suspend,stop`));
      for (const text of [`${key}=stop`, `${key}-`])
        expect((await change('editor', text)).stderr).to.include('Resuming a maintenance needs the verb');
      expectDone(await change('admin', `${key}-`));
    });

    it('on a new object needs the verb too, but an editor can create the draft of a preview', async () => {
      const serviceAccount = { namespace: NAMESPACE, name: 'editor' };
      const kubeconfig = await lab.controlPlane.kubeconfigFor({ serviceAccount });
      const createAsEditor = (object: object) =>
        lab.controlPlane.kubectl(
          [`--kubeconfig=${kubeconfig}`, 'create', '--filename=-'],
          JSON.stringify(object),
        );
      const annotations = { 'pve-cslb.io/accept-harm': '2999-01-01T00:00:00Z' };
      const refused = await createAsEditor(OBJECTS.pvecluster({ name: 'accepting', annotations }));
      expect(refused.stderr).to.include('needs the verb `approve` on pveclusters.pve-cslb.io');
      const { metadata, spec } = draftFields(['pve1']);
      expectDone(
        await createAsEditor(nodeMaintenance({ name: 'draft', namespace: NAMESPACE, ...metadata }, spec)),
      );
    });

    it('pve-cslb.io/accept-harm is open to a role that has the verb only on nodemaintenances', async () => {
      const rules = [{ apiGroups: ['pve-cslb.io'], resources: ['nodemaintenances'], verbs: ['approve'] }];
      const metadata = { name: 'earlier', namespace: NAMESPACE };
      const role = { apiVersion: 'rbac.authorization.k8s.io/v1', kind: 'Role', metadata, rules };
      await lab.kubectl(['create', '--filename=-'], JSON.stringify(role));
      await lab.kubectl(['create', 'serviceaccount', 'earlier', `--namespace=${NAMESPACE}`]);
      for (const [name, flag] of [
        ['earlier-approver', '--role=earlier'],
        ['earlier-editor', `--clusterrole=${SYSTEM}:pve-cslb-operator:editor`],
      ] as const)
        await lab.kubectl([
          'create',
          'rolebinding',
          name,
          `--namespace=${NAMESPACE}`,
          `--serviceaccount=${NAMESPACE}:earlier`,
          flag,
        ]);
      await lab.controlPlane.api.create(OBJECTS.pvecluster({ name: 'harmed' }));
      const args = [
        'annotate',
        `--namespace=${NAMESPACE}`,
        'pvecluster/harmed',
        'pve-cslb.io/accept-harm=now',
      ];
      expectDone(await lab.kubectlAs(metadata, args));
    });
  });

  it('is enforced for every kind of write', async () => {
    await create('old', { mode: 'Automatic' });
    await create('kept', { mode: 'Approve' });
    const kubeconfig = await lab.controlPlane.kubeconfigFor({
      serviceAccount: { namespace: NAMESPACE, name: 'editor' },
    });
    const write = (args: readonly string[], spec: object, metadata: object) => {
      const object = balancePolicy({ name: 'kept', namespace: NAMESPACE }, spec);
      const text = JSON.stringify({ ...object, metadata: { namespace: NAMESPACE, ...metadata } });
      return lab.controlPlane.kubectl([`--kubeconfig=${kubeconfig}`, ...args, '--filename=-'], text);
    };
    const { resourceVersion } = (await lab.objects(NAMESPACE).policy('kept')).metadata;
    const approved = { annotations: { [APPROVED]: '1-aaaaaaaaaaaa' } };
    const applied = ['apply', '--server-side', '--force-conflicts'];
    const ways: readonly (readonly [readonly string[], object])[] = [
      [['create'], { generateName: 'made-' }],
      [applied, { name: 'made' }],
      [applied, { name: 'kept' }],
      [['replace'], { name: 'kept', resourceVersion }],
      [['replace', '--force'], { name: 'old' }],
    ];
    for (const [args, metadata] of ways) {
      expectRefused(await write(args, { mode: 'Automatic' }, metadata));
      if (!args.includes('--force'))
        expectRefused(await write(args, { mode: 'Approve' }, { ...metadata, ...approved }));
    }
    const patch = JSON.stringify([{ op: 'replace', path: '/spec/mode', value: 'Automatic' }]);
    expectRefused(await as('editor', 'patch', 'bpol/kept', '--type=json', `--patch=${patch}`));
    const names = await lab.kubectl(['get', 'bpol', `--namespace=${NAMESPACE}`, '--output=name']);
    expect(names).to.not.match(/\/(old|made)/);
  });

  it('lets neither the operator nor an editor clear spec.suspend of a stopped maintenance', async () => {
    const metadata = { name: 'held', namespace: NAMESPACE, annotations: { 'pve-cslb.io/stopped': 'now' } };
    await lab.controlPlane.api.create(nodeMaintenance(metadata, { suspend: true }));
    const clear = ['patch', 'nmaint/held', '--type=merge', '--patch={"spec":{"suspend":false}}'];
    expect((await as('editor', ...clear)).stderr).to.match(/needs the verb `approve`/);
    const operator = { namespace: SYSTEM, name: 'pve-cslb-operator' };
    const { stderr } = await lab.kubectlAs(operator, [`--namespace=${NAMESPACE}`, ...clear]);
    expect(stderr).to.match(/needs the verb `approve`/);
  });

  it('allows all other edits, including those that restrict the policy', async () => {
    await create('free', { mode: 'Automatic' });
    expectDone(await annotate('admin', 'free', `${APPROVED}=1-aaaaaaaaaaaa`));
    expectDone(await annotate('editor', 'free', 'pve-cslb.io/requested-at=now'));
    expectDone(await as('editor', 'patch', 'bpol/free', '--type=merge', '--patch={"spec":{"suspend":true}}'));
    expectDone(await annotate('editor', 'free', `${APPROVED}-`));
    expectDone(await setMode('editor', 'free', 'DryRun'));
    expectRefused(await setMode('editor', 'free', 'Automatic'));
  });

  it('cannot hide Secrets from an editor, whose Kubernetes role can read them', async () => {
    // Read the built-in part of the `edit` role, into which the chart's role is also aggregated.
    const role = JSON.parse(
      await lab.kubectl(['get', 'clusterrole', 'system:aggregate-to-edit', '--output=json']),
    );
    const verbs = role.rules.flatMap(({ resources = [], verbs: allowed }: Rule) =>
      resources.includes('secrets') ? allowed : [],
    );
    expect(verbs).to.include.members(['get', 'list', 'watch']);
    expect(role.metadata.labels).to.have.property('rbac.authorization.k8s.io/aggregate-to-edit', 'true');
  });

  it('lets GitOps tools apply an object again as it is', async () => {
    await create('applied', { mode: 'Automatic' });
    const policy = JSON.stringify(balancePolicy({ name: 'applied', namespace: NAMESPACE }));
    const kubeconfig = await lab.controlPlane.kubeconfigFor({
      serviceAccount: { namespace: NAMESPACE, name: 'gitops' },
    });
    const apply = ['apply', '--server-side', '--force-conflicts', '--filename=-'];
    expectDone(await lab.controlPlane.kubectl([`--kubeconfig=${kubeconfig}`, ...apply], policy));
  });

  it('cannot be bypassed through the status subresource', async () => {
    await create('status', { mode: 'Approve' });
    const patch = JSON.stringify({
      metadata: { annotations: { [APPROVED]: '1-aaaaaaaaaaaa' } },
      spec: { mode: 'Automatic' },
      status: { observedGeneration: 1 },
    });
    const args = ['patch', 'bpol/status', `--namespace=${NAMESPACE}`, '--subresource=status', '--type=merge'];
    await lab.kubectl([...args, `--patch=${patch}`]);
    const { metadata, spec, status } = await lab.objects(NAMESPACE).policy('status');
    expect(status?.observedGeneration).to.equal(1);
    expect(metadata.annotations?.[APPROVED]).to.equal(undefined);
    expect(spec.mode).to.equal('Approve');
  });

  it('says in one sentence what to do, also through kubectl cslb approve', async () => {
    await create('waits', { mode: 'Approve' });
    const { metadata } = await lab.objects(NAMESPACE).policy('waits');
    const draft: PlanStatus = {
      id: '',
      time: formatTime(Date.now()),
      strategy: 'Cslb',
      migrationCount: 1,
      migrations: [
        { vmid: 101, type: 'qemu', name: 'a', source: 'pve1', target: 'pve2', memory: '8Gi', reason: 'Why.' },
      ],
    };
    const plan = {
      ...draft,
      id: planId(metadata.uid, metadata.generation ?? 0, draft.time, storedMigrationsOf(draft)),
    };
    const status: BalancePolicyStatus = { plan };
    const patch = `--patch=${JSON.stringify({ status })}`;
    const place = [`--namespace=${NAMESPACE}`, '--subresource=status', '--type=merge'];
    await lab.kubectl(['patch', 'bpol/waits', ...place, patch]);

    async function approve(name: Person) {
      const io = recordedIo();
      const serviceAccount = { namespace: NAMESPACE, name };
      const kubeconfig = await lab.controlPlane.kubeconfigFor({ serviceAccount });
      const args = ['approve', 'waits', '--namespace', NAMESPACE, '--kubeconfig', kubeconfig];
      return { code: await runCommandLine(args, io, KUBECTL_COMMANDS, KUBECTL_CSLB), ...io.written };
    }
    const refused = await approve('editor');
    expect(refused.code).not.to.equal(0);
    expect(refused.stderr).to.equal(
      "kubectl cslb: Approving a plan needs the verb 'approve' on balancepolicies.pve-cslb.io in namespace team: ask somebody who has it, such as an admin of the namespace.\n",
    );
    expect((await approve('admin')).code).to.equal(0);
  });

  it("is enforced only in the namespaces of this release's operator", async () => {
    await create('other', { mode: 'Approve' }, 'elsewhere');
    await lab.kubectl([
      ...['create', 'rolebinding', 'editor', '--namespace=elsewhere'],
      ...[`--serviceaccount=${NAMESPACE}:editor`, `--clusterrole=${SYSTEM}:pve-cslb-operator:editor`],
    ]);
    const args = ['annotate', 'bpol/other', '--namespace=elsewhere', `${APPROVED}=1-aaaaaaaaaaaa`];
    expectDone(await lab.kubectlAs({ namespace: NAMESPACE, name: 'editor' }, args));
  });
});
