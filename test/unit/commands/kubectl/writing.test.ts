import { expect } from 'chai';
import type {
  BalancePolicySpec,
  BalancePolicyStatus,
  PlanStatus,
} from '../../../../src/api/generated/balance-policy.ts';
import { runCommandLine } from '../../../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../../../src/commands/kubectl/kubectl-commands.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { planId } from '../../../../src/migrations/run/run.ts';
import { storedMigrationsOf } from '../../../../src/policy/evaluation/approval.ts';
import type { StoredPolicy } from '../../../../src/resources/kinds.ts';
import { recordedIo } from '../../../support/commands/command-io.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { drainingMaintenance } from '../../../support/policies/cluster-states.ts';
import {
  demoMaintenance,
  demoPolicy,
  endedEntry,
  runningEntry,
} from '../../../support/policies/demo-policy.ts';

const NOW = Date.parse('2026-01-08T00:00:00Z');
const clock = { ...systemClock, now: () => NOW };

describe('kubectl cslb, when it changes policies,', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
  });
  afterEach(() => server.close());

  const run = (...args: readonly string[]) => runKubectlCslb(server, args, { clock });
  const annotations = (key = 'proxmox/lab') => server.read(key)?.metadata.annotations;
  const isSuspended = (key: string) => server.read(key)?.spec.suspend;

  function put(
    status: BalancePolicyStatus = {},
    spec: Partial<BalancePolicySpec> = {},
    metadata: Partial<StoredPolicy['metadata']> = {},
  ): StoredPolicy {
    const policy = demoPolicy(status);
    const stored = {
      ...policy,
      spec: { ...policy.spec, ...spec },
      metadata: { ...policy.metadata, ...metadata },
    };
    server.put(stored);
    return stored;
  }

  describe('approve', () => {
    const draft: PlanStatus = {
      id: '',
      time: '2026-01-07T23:57:00Z',
      strategy: 'Optimize',
      migrationCount: 1,
      migrations: [
        {
          vmid: 104,
          type: 'qemu',
          name: 'db',
          source: 'pve1',
          target: 'pve2',
          memory: '8Gi',
          reason: 'Why.',
        },
      ],
    };
    const plan = { ...draft, id: planId('u', 1, draft.time, storedMigrationsOf(draft)) };

    it('approves the plan that waits, by its id', async () => {
      put({ plan }, { mode: 'Approve' });
      const { code, stdout } = await run('approve');

      expect(code).to.equal(0);
      expect(stdout).to.include(plan.id).and.to.include('kubectl cslb status lab --namespace proxmox');
      expect(annotations()).to.deep.equal({ 'pve-cslb.io/approve': plan.id });
    });

    it('refuses a plan that a running maintenance has outdated, and stores no approval', async () => {
      put({ plan }, { mode: 'Approve' });
      server.put(drainingMaintenance());
      const { code, stderr } = await run('approve');

      expect(stderr).to.match(/maintenance\s+has\s+outdated/);
      expect([code, server.changes]).to.deep.equal([2, []]);
    });

    describe('on a terminal', () => {
      const type = (typed: readonly string[], ...flags: readonly string[]) =>
        runKubectlCslb(server, ['approve', ...flags], { clock, typed });
      beforeEach(() => put({ plan }, { mode: 'Approve' }));

      it('shows the plan before it asks, and approves it after a yes', async () => {
        const { code, stderr } = await type(['y']);
        expect(stderr).to.match(/qemu\/104 +db +pve1 → pve2.*Approve this plan\? \[y\/N\] $/s);
        expect([code, annotations()]).to.deep.equal([0, { 'pve-cslb.io/approve': plan.id }]);
      });

      it('approves nothing after a no, an empty line or the end of input', async () => {
        for (const typed of [['n'], [''], []]) expect(await type(typed)).to.include({ code: 2 });
        expect(server.changes).to.deep.equal([]);
      });

      it('asks nothing with --plan', async () => {
        expect(await type([], '--plan', plan.id)).to.include({ code: 0, stderr: '' });
      });

      it('approves nothing if the plan is replaced while the user reads it', async () => {
        const time = '2026-01-07T23:59:00Z';
        const replacement = { ...draft, time, id: planId('u', 1, time, storedMigrationsOf(draft)) };
        const io = recordedIo({ clock, typed: [] });
        const prompt = async () => {
          put({ plan: replacement }, { mode: 'Approve' });
          return 'y';
        };
        const args = ['approve', '--kubeconfig', server.kubeconfig];
        expect(await runCommandLine(args, { ...io, prompt }, KUBECTL_COMMANDS, KUBECTL_CSLB)).to.equal(2);
        expect(io.written.stderr).to.include(`another plan waits now, ${replacement.id}.`);
        expect(server.changes).to.deep.equal([]);
      });
    });

    it('approves only the plan that was reviewed', async () => {
      put({ plan }, { mode: 'Approve' });
      expect((await run('approve', '--plan', '1-000000000000')).stderr).to.include(`now, ${plan.id}.`);
      expect(await run('approve', '--plan', plan.id)).to.include({ code: 0 });
      expect(server.changes).to.have.length(1);
    });

    for (const [what, status, spec] of [
      ['has another mode', { plan }, { mode: 'Automatic' }],
      ['is suspended', { plan }, { mode: 'Approve', suspend: true }],
      ['has no plan', {}, { mode: 'Approve' }],
      ['has a plan that was approved already', { plan, lastHandledApproval: plan.id }, { mode: 'Approve' }],
      ['has a plan that is too old', { plan }, { mode: 'Approve', approvalTimeout: '1m' }],
    ] as const) {
      it(`fails if the policy ${what}`, async () => {
        put(status, spec);
        expect(await run('approve')).to.include({ code: 2, stdout: '' });
        expect(server.changes).to.deep.equal([]);
      });
    }
  });

  it('asks for an evaluation, and for another try of nodes only when told to', async () => {
    put({ failingTargets: [{ node: 'pve3', since: '2026-01-07T00:00:00Z', failures: 3 }] });
    const { stdout } = await run('run');
    const first = annotations();
    await run('run', '--retry-nodes');

    expect(stdout).to.include('Migrations to pve3 failed.').and.to.include('--retry-nodes');
    expect(first).to.deep.equal({ 'pve-cslb.io/requested-at': '2026-01-08T00:00:00.000Z' });
    expect(annotations()).to.have.keys('pve-cslb.io/requested-at', 'pve-cslb.io/retry-nodes');
  });

  it('reports when a run will migrate nothing', async () => {
    put({}, { suspend: true });
    expect((await run('run')).stdout).to.include('It is suspended, so it only makes a plan.');
  });

  it('suspends a policy, shows what still runs, and resumes it', async () => {
    put({ migrations: [runningEntry(130, { progress: '40%' })] });
    const suspended = await run('suspend');
    expect(suspended.stdout).to.match(/qemu\/130 .*Running 40%\n/);
    expect(suspended.stdout).to.include('kubectl cslb resume lab --namespace proxmox');
    expect(isSuspended('proxmox/lab')).to.equal(true);

    expect(await run('resume')).to.include({ code: 0 });
    expect(isSuspended('proxmox/lab')).to.equal(false);
  });

  it('changes nothing while it is not clear which policy is meant', async () => {
    put();
    put({}, {}, { name: 'other' });
    for (const command of ['approve', 'run', 'suspend', 'resume']) {
      const { code, stderr } = await run(command);
      expect(code).to.equal(2);
      expect(stderr).to.include('name one of lab, other.');
    }
    expect(server.changes).to.deep.equal([]);
  });

  describe('stop', () => {
    const isStopped = (key: string) => annotations(key)?.['pve-cslb.io/stopped'] !== undefined;

    it('suspends the policies of all namespaces, whatever becomes of one of them', async () => {
      put({ migrations: [runningEntry(130)] });
      put({}, {}, { namespace: 'closed' });
      put({}, {}, { namespace: 'flux', labels: { 'kustomize.toolkit.fluxcd.io/name': 'proxmox' } });
      server.forbid(/^PATCH closed/);
      const { code, stdout } = await run('stop', '--all');

      expect(code).to.equal(1);
      expect(['proxmox/lab', 'closed/lab', 'flux/lab'].map(isStopped)).to.deep.equal([true, false, true]);
      expect(stdout).to.include('BalancePolicy lab in namespace closed is NOT stopped');
      expect(stdout).to.match(/proxmox\/lab +qemu\/130 /);
    });

    it('suspends those of one namespace on request, or if it may not list others', async () => {
      put();
      put({}, {}, { namespace: 'other' });
      const { code } = await run('stop', '--all', '--namespace', 'other');
      expect([code, isStopped('proxmox/lab'), isStopped('other/lab')]).to.deep.equal([0, false, true]);

      server.forbid(/^GET all$/);
      const { stdout } = await run('stop', '--all');
      expect(stdout.replaceAll('\n', ' ')).to.include('there may be others that go on');
      expect(isStopped('proxmox/lab')).to.equal(true);
    });

    it('suspends NodeMaintenances too, and names the reboot in progress', async () => {
      put();
      const reboot = { node: 'pve3', identity: 'lab', intentTime: '2026-01-07T23:59:00Z', requests: 1 };
      server.put(demoMaintenance({ reboot: { ...reboot, storages: [], guests: [105, 107] } }));
      const { code, stdout } = await run('stop', '--all');

      expect(code).to.equal(0);
      expect(isStopped('proxmox/lab')).to.equal(true);
      expect(server.readMaintenance('proxmox/kernel')?.metadata.annotations).to.have.property(
        'pve-cslb.io/stopped',
      );
      expect(stdout).to.include('NodeMaintenance kernel in namespace proxmox is stopped.');
      expect(stdout.replaceAll('\n', ' ')).to.include(
        'pve3 is being rebooted for proxmox/kernel. The operator waits for it. The guests 105, 107 get one start after the boot, and a start that has failed is not repeated.',
      );
      expect(stdout).to.match(
        /To end the stop later:\n {2}kubectl cslb resume --all --namespace proxmox --kubeconfig .*\n$/,
      );
      const report = JSON.parse((await run('stop', '--all', '-o', 'json')).stdout);
      expect(report.policies).to.have.lengthOf(1);
      expect(report.maintenances).to.deep.equal([
        {
          namespace: 'proxmox',
          name: 'kernel',
          suspend: true,
          confirmed: false,
          migrations: [],
          reboot: 'pve3',
        },
      ]);
    });

    it('prints the command that ends the stop, with a namespace only if all objects share it', async () => {
      put();
      expect((await run('stop', '--all')).stdout).to.match(
        /later:\n {2}kubectl cslb resume --all --namespace proxmox .*\n$/,
      );
      put({}, {}, { namespace: 'other' });
      expect((await run('stop', '--all')).stdout).to.include('kubectl cslb resume --all --kubeconfig ');
    });

    it('succeeds if the user may see no NodeMaintenances', async () => {
      put();
      server.forbid(/nodemaintenances/);
      expect(await run('stop', '--all')).to.include({ code: 0 });
      expect(isStopped('proxmox/lab')).to.equal(true);
    });

    it('does not give up while the API server is overloaded', async () => {
      put();
      server.overload(/^GET all$/, 2, 'again at once');
      server.overload(/^PATCH proxmox\/lab$/, 3, 'nothing');
      const pauses: number[] = [];
      const patient = { ...clock, sleep: async (milliseconds: number) => void pauses.push(milliseconds) };
      const { code, stderr } = await runKubectlCslb(server, ['stop', '--all'], { clock: patient });

      expect([code, isStopped('proxmox/lab')]).to.deep.equal([0, true]);
      expect(pauses).to.deep.equal([1_000, 2_000, 4_000]);
      expect(stderr).to.match(/^cslb: PATCH [^\n]+ 503: too many requests\. Retrying for five minutes\.\n$/);
    });

    it('gives up after five minutes, with exit code 1', async () => {
      put();
      server.overload(/^PATCH/, 100, 'nothing');
      let passed = 0;
      const later = {
        ...clock,
        monotonic: () => passed,
        sleep: async (milliseconds: number) => {
          passed += milliseconds;
        },
      };
      const { code, stdout } = await runKubectlCslb(server, ['stop', '--all'], { clock: later });

      expect(code).to.equal(1);
      expect(passed).to.be.within(280_000, 300_000);
      expect(stdout).to.include('BalancePolicy lab in namespace proxmox is NOT stopped');
    });

    it('needs --all', async () => {
      put();
      expect(await run('stop')).to.include({ code: 2 });
      expect(server.changes).to.deep.equal([]);
    });
  });

  describe('undo', () => {
    it('prints the way back of the last migration that succeeded, and changes nothing', async () => {
      put({
        history: [
          endedEntry(104, {
            source: 'pve2',
            target: 'pve3',
            outcome: 'Failed',
            endTime: '2026-01-07T23:00:00Z',
          }),
          endedEntry(104, { endTime: '2026-01-07T22:00:00Z' }),
          endedEntry(104, { source: 'pve4', target: 'pve1', endTime: '2026-01-06T22:00:00Z' }),
        ],
        nodes: [{ name: 'pve1', guests: 0, role: 'Maintenance' }],
      });
      const { stdout } = await run('undo', '104');

      expect(stdout).to.include(
        'run this as root on pve2:\n\n    qm migrate 104 pve1 --online --with-local-disks\n',
      );
      expect(stdout).to.include('pve1 could take no guests (Maintenance)');
      expect(stdout).to.include('    kubectl cslb suspend lab --namespace proxmox');
      expect(server.changes).to.deep.equal([]);
    });

    it('moves the guests back that Proxmox HA keeps together', async () => {
      put({ history: [endedEntry(104, { companions: [{ vmid: 105, type: 'lxc', name: 'log' }] })] });
      const { stdout } = await run('undo', '105');

      expect(stdout)
        .to.include('Proxmox HA moved it together with 104,')
        .and.to.include('qm migrate 104 pve1');
    });

    it('restarts containers, and copies local disks if the policy does', async () => {
      const { migration } = demoPolicy({}).spec;
      put(
        { history: [endedEntry(104), endedEntry(105, { type: 'lxc' })] },
        { migration: { ...migration, localDisks: true } },
      );
      expect((await run('undo', '104')).stdout).to.include('migrate 104 pve1 --online --with-local-disks\n');
      expect((await run('undo', '105')).stdout).to.include('pct migrate 105 pve1 --restart\n');
      expect(await run('undo', '106')).to.include({ code: 2, stdout: '' });
    });
  });
});
