import { expect } from 'chai';
import { withConditions } from '../../../../src/api/condition-updates.ts';
import type { BalancePolicyStatus } from '../../../../src/api/generated/balance-policy.ts';
import { VERSION } from '../../../../src/api/version.ts';
import type { StoredPolicy } from '../../../../src/resources/kinds.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { demoMaintenance, demoPolicy, runningEntry } from '../../../support/policies/demo-policy.ts';
import { demoCluster } from '../../../support/policies/stored-cluster.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const SINCE = '2026-01-08T03:00:00Z';
const NOW = Date.parse(SINCE);
const STOP = { 'pve-cslb.io/stopped': SINCE };
const FLUX = { labels: { 'kustomize.toolkit.fluxcd.io/name': 'proxmox' } };

const readyAt = (generation: number): BalancePolicyStatus => ({
  conditions: withConditions(
    [],
    [{ type: 'Ready', status: 'True', reason: 'Balanced', message: 'Fine.' }],
    generation,
    NOW,
  ),
});

function ownedBy(manager: string, operation: 'Apply' | 'Update', field = 'mode') {
  return { managedFields: [{ manager, operation, fieldsV1: { 'f:spec': { [`f:${field}`]: {} } } }] };
}

describe('a stop with kubectl cslb', () => {
  let server: PolicyServer;
  let waitedMs: number;
  beforeEach(async () => {
    server = await startPolicyServer();
    server.put(demoCluster(VERSION));
    waitedMs = 0;
  });
  afterEach(() => server.close());

  function put(metadata: object, status: BalancePolicyStatus = {}, suspend = false): void {
    const policy = demoPolicy(status);
    server.put({
      ...policy,
      metadata: { ...policy.metadata, ...metadata },
      spec: { ...policy.spec, suspend },
    });
  }

  const stored = () => server.read('proxmox/lab') ?? expect.fail('The policy is gone.');
  const marks = () => [stored().spec.suspend, stored().metadata.annotations?.['pve-cslb.io/stopped']];

  /** @param meanwhile What happens to the policy while the command waits. */
  async function run(line: string, meanwhile = (policy: StoredPolicy) => policy) {
    const sleep = async (milliseconds: number) => {
      waitedMs += milliseconds;
      server.put(meanwhile(stored()));
    };
    const clock = { ...createVirtualClock(NOW), monotonic: () => waitedMs, sleep };
    const { code, stdout } = await runKubectlCslb(server, line.split(' '), { clock });
    return { code, stdout, text: stdout.replaceAll('\n', ' ') };
  }

  const obeys = (policy: StoredPolicy): StoredPolicy => ({
    ...policy,
    status: { suspension: { cause: 'Stop', since: SINCE, message: '' }, migrations: [runningEntry(130)] },
  });

  for (const [tool, metadata] of Object.entries({
    Flux: FLUX,
    'Argo CD with annotation tracking': { annotations: { 'argocd.argoproj.io/tracking-id': 'site:x' } },
    'Argo CD with label tracking': ownedBy('argocd-controller', 'Update'),
    Helm: { annotations: { 'meta.helm.sh/release-name': 'lab' } },
    'an unknown tool with server-side apply': ownedBy('Terraform', 'Apply'),
  })) {
    it(`sets only the annotation on a policy of ${tool}, and resume removes it`, async () => {
      put(metadata);
      await run('suspend');
      expect(marks()).to.deep.equal([false, SINCE]);
      expect(await run('resume')).to.include({ code: 0 });
      expect(marks()).to.deep.equal([false, undefined]);
    });
  }

  it('sets only spec.suspend to suspend a policy that was applied with kubectl', async () => {
    put(ownedBy('kubectl', 'Apply'));
    await run('suspend');
    expect(marks()).to.deep.equal([true, undefined]);
  });

  it('stops a policy that was applied with kubectl by the annotation, which its next apply keeps', async () => {
    put(ownedBy('kubectl', 'Apply'));
    await run('stop --all');
    expect(marks()).to.deep.equal([false, SINCE]);
  });

  for (const line of ['suspend', 'stop --all']) {
    it(`reports the operator's confirmation, with what it started meanwhile: ${line}`, async () => {
      put(FLUX, readyAt(0));
      const { code, text } = await run(line, obeys);
      expect(code).to.equal(0);
      expect(text).to.match(/has confirmed .* No sync or rollback resumes proxmox\/lab.*qemu\/130/);
      expect(text).to.not.include('Git');
    });

    it(`warns after ten seconds without an answer, and keeps exit code 0: ${line}`, async () => {
      put(FLUX, readyAt(0));
      const { code, text } = await run(line);
      expect({ code, waitedMs }).to.deep.equal({ code: 0, waitedMs: 10_000 });
      expect(text).to.include('has NOT confirmed this for proxmox/lab');
    });

    it(`exits with 1 if another client resumes the policy at once: ${line}`, async () => {
      put({}, readyAt(0));
      const { code, text } = await run(line, ({ metadata, spec, ...policy }) => ({
        ...policy,
        metadata: { ...metadata, annotations: {} },
        spec: { ...spec, suspend: false },
      }));
      expect(code).to.equal(1);
      expect(text).to.include(line === 'suspend' ? 'is NOT suspended' : 'is NOT stopped');
    });
  }

  it('says in JSON whether the operator has confirmed', async () => {
    put(FLUX, readyAt(0));
    const confirmed = async (meanwhile?: typeof obeys) =>
      JSON.parse((await run('stop --all -o json', meanwhile)).stdout).policies[0].confirmed;
    expect([await confirmed(), await confirmed(obeys)]).to.deep.equal([false, true]);
  });

  it('takes only status.suspension as a confirmation, and not a current Ready', async () => {
    put({}, readyAt(0));
    const { text } = await run('stop --all', (policy) => ({ ...policy, status: readyAt(1) }));
    expect(text).to.include('has NOT confirmed');
  });

  it("names the Application for a chart that Argo CD has rendered without Helm's release", async () => {
    const labels = { 'helm.sh/chart': 'pve-cslb-policies-0.1.0' };
    const annotations = { 'argocd.argoproj.io/tracking-id': 'site:pve-cslb.io/BalancePolicy:proxmox/lab' };
    put({ labels, annotations, ...ownedBy('argocd-controller', 'Update', 'suspend') }, {}, true);
    expect((await run('resume')).stdout).to.include(
      '{suspend: false}}} in the values of the Application site\n',
    );
  });

  it('is called a stop, and no suspension, by the command that ends it', async () => {
    put({ annotations: { 'pve-cslb.io/stopped': '2026-01-01T00:00:00Z' } });
    expect((await run('resume')).stdout).to.include('is no longer stopped.');
  });

  it('keeps the time of an earlier stop', async () => {
    put({ ...FLUX, annotations: { 'pve-cslb.io/stopped': '2026-01-01T00:00:00Z' } });
    await run('stop --all');
    expect(marks()).to.deep.equal([false, '2026-01-01T00:00:00Z']);
  });

  it('is ended by resume --all after a sync has reverted spec.suspend', async () => {
    put({ annotations: STOP });
    const maintenance = demoMaintenance({});
    server.put({ ...maintenance, metadata: { ...maintenance.metadata, annotations: STOP } });
    expect(await run('resume --all')).to.include({ code: 0 });
    expect(marks()).to.deep.equal([false, undefined]);
    expect(server.readMaintenance('proxmox/kernel')?.metadata.annotations).to.deep.equal({});
  });

  for (const line of ['resume', 'resume --all']) {
    it(`ends without resuming a policy that Git suspends too: ${line}`, async () => {
      put({ annotations: STOP, ...ownedBy('kustomize-controller', 'Apply', 'suspend') }, {}, true);
      const { code, text } = await run(line);
      expect([code, ...marks()]).to.deep.equal([1, true, undefined]);
      expect(text).to.match(/is NOT resumed.*write this into Git: +proxmox\/lab: spec: \{suspend: false\}/);
    });
  }

  describe('of a policy that Flux applies', () => {
    const SYNCED = ownedBy('kustomize-controller', 'Apply');

    it('keeps a spec.suspend without an owner that was set before the stop', async () => {
      put(SYNCED, readyAt(0), true);
      await run('stop --all', obeys);
      await run('resume --all');
      expect(marks()).to.deep.equal([true, undefined]);
    });

    it('sets no spec.suspend without a confirmation, because that would hide a commit', async () => {
      put(SYNCED, readyAt(0));
      expect((await run('stop --all')).text).to.include('has NOT confirmed');
      expect(marks()).to.deep.equal([false, SINCE]);
    });

    it('ends without resuming the policy if a sync suspends it while resume retries', async () => {
      put({ ...SYNCED, annotations: STOP });
      server.overload(/^PATCH/, 1, 'nothing');
      const { code, text } = await run('resume --all', ({ metadata, spec, ...policy }) => ({
        ...policy,
        metadata: { ...metadata, ...ownedBy('kustomize-controller', 'Apply', 'suspend') },
        spec: { ...spec, suspend: true },
      }));
      expect([code, ...marks()]).to.deep.equal([1, true, undefined]);
      expect(text).to.include('is NOT resumed: Git suspends it.');
    });

    it('keeps a suspend: true from kubectl apply, also after a second resume --all', async () => {
      for (const owner of [
        ownedBy('kubectl-client-side-apply', 'Update', 'suspend'),
        ownedBy('kubectl', 'Apply', 'suspend'),
      ]) {
        put({ ...FLUX, ...owner, annotations: STOP }, {}, true);
        expect([(await run('resume --all')).code, ...marks()]).to.deep.equal([0, true, undefined]);
        expect([(await run('resume --all')).code, ...marks()]).to.deep.equal([0, true, undefined]);
      }
    });
  });

  for (const mark of ['stop', 'stop,spec']) {
    it(`is ended if an earlier build has marked it with ${mark}, but its spec.suspend holds until a resume by name`, async () => {
      put({ annotations: { ...STOP, 'kubectl.pve-cslb.io/stopped-by': mark } }, {}, true);
      expect((await run('resume --all')).text).to.include('kubectl cslb resume lab');
      expect([stored().spec.suspend, stored().metadata.annotations]).to.deep.equal([true, {}]);
      await run('resume lab');
      expect(marks()).to.deep.equal([false, undefined]);
    });
  }

  describe('of a deleted maintenance', () => {
    beforeEach(() => {
      const cluster = demoCluster(VERSION);
      const stop = { kind: 'NodeMaintenance', name: 'kernel', uid: 'deleted', since: SINCE } as const;
      const status = { ...cluster.status, stops: [stop] };
      for (const name of ['lab', 'office'])
        server.put({ ...cluster, metadata: { ...cluster.metadata, name }, status });
      put({ annotations: STOP });
    });

    it('is named once by resume --all, although two PveClusters list it', async () => {
      expect((await run('resume --all')).text.match(/The deleted NodeMaintenance/g)).to.have.lengthOf(1);
    });

    it('makes resume --all exit with 1 if the user may not change the PveCluster', async () => {
      server.forbid(/^PATCH pveclusters/);
      const { code, text } = await run('resume --all');
      expect([code, ...marks()]).to.deep.equal([1, false, undefined]);
      expect(text).to.include('The deleted NodeMaintenance proxmox/kernel is NOT resumed');
    });

    for (const [scope, forbidden, warning] of [
      ['any namespace', /^GET pveclusters/, 'You may not list PveClusters, so'],
      [
        'other namespaces',
        /^GET pveclusters\/all/,
        'You may not list PveClusters outside the namespace proxmox, so',
      ],
    ] as const) {
      it(`is said to stay in force if resume --all may not list the PveClusters of ${scope}`, async () => {
        expect((await run('resume --all')).text).to.not.include('stay in force');
        put({ annotations: STOP });
        server.forbid(forbidden);
        const { code, text } = await run('resume --all');
        expect([code, ...marks()]).to.deep.equal([0, false, undefined]);
        expect(text).to.include(`${warning} the stops of deleted objects stay in force`);
      });
    }

    it('is left alone by resume --all if the maintenances cannot be listed', async () => {
      server.forbid(/^GET nodemaintenances/);
      expect((await run('resume --all')).text).to.not.include('deleted');
    });
  });

  describe('beside a draft that a dry run has left', () => {
    function putDraft(suspend: boolean): void {
      const { metadata, spec, ...rest } = demoMaintenance({});
      const annotations = { 'pve-cslb.io/draft': 'kubectl cslb' };
      server.put({ ...rest, metadata: { ...metadata, annotations }, spec: { ...spec, suspend } });
    }
    const isDraftSuspended = () => server.readMaintenance('proxmox/kernel')?.spec.suspend;

    it('neither names nor resumes the draft, and exits with 0', async () => {
      put({});
      putDraft(true);
      for (const line of ['stop --all', 'resume --all', 'resume --all']) {
        const { code, text } = await run(line);
        expect([code, isDraftSuspended()]).to.deep.equal([0, true]);
        expect(text).to.not.include('kernel');
      }
    });

    it('advises no resume after the draft is suspended by its name', async () => {
      putDraft(true);
      expect((await run('suspend --maintenance kernel')).text).to.not.include('cslb resume');
    });

    it('refuses to resume the draft by its name', async () => {
      putDraft(true);
      const { code, stderr } = await runKubectlCslb(server, ['resume', '--maintenance', 'kernel']);
      expect([code, isDraftSuspended()]).to.deep.equal([2, true]);
      expect(stderr).to.include('is the draft of a preview');
    });
  });

  it('is shown by status, with its time and the way to resume, and blocks approve', async () => {
    const message = `Stopped since ${SINCE}. To resume: kubectl cslb resume lab --namespace proxmox`;
    const suspension = { cause: 'Stop', since: SINCE, message } as const;
    put({ annotations: STOP }, { ...readyAt(1), lastEvaluationTime: SINCE, suspension });
    expect((await run('status')).text)
      .to.include('Automatic, stopped')
      .and.include(
        'Stopped since 03:00 UTC (0s ago). To resume: kubectl cslb resume lab --namespace proxmox',
      );
    server.put({ ...stored(), spec: { ...stored().spec, mode: 'Approve' } });
    expect((await runKubectlCslb(server, ['approve'])).stderr).to.include('is stopped');
  });
});
