import { expect } from 'chai';
import type { BalancePolicyStatus } from '../../../../src/api/generated/balance-policy.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import type { StoredPolicy, StoredReport } from '../../../../src/resources/kinds.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { openTerminal } from '../../../support/commands/terminal.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { demoPolicy, endedEntry, runningEntry } from '../../../support/policies/demo-policy.ts';

const NOW = Date.parse('2026-01-08T00:00:00Z');
const clock = { ...systemClock, now: () => NOW };

const STATUS: BalancePolicyStatus = {
  activity: 'AwaitingApproval',
  lastEvaluationTime: '2026-01-07T23:57:00Z',
  nextEvaluationTime: '2026-01-08T00:04:30Z',
  imbalance: { value: '61.5%', tolerance: '20.0%' },
  conditions: [
    {
      type: 'Ready',
      status: 'True',
      reason: 'AwaitingApproval',
      message: 'A plan waits.',
      lastTransitionTime: '2026-01-01T00:00:00Z',
    },
  ],
  nodes: [
    { name: 'pve1', weight: 400, cpu: '34.5%', memory: '76.2%', guests: 18, role: 'Source' },
    { name: 'pve2', weight: 100, cpu: '9.6%', memory: '23.9%', guests: 6, role: 'Target' },
  ],
  plan: {
    id: '1-31fe5a8bf287',
    time: '2026-01-07T23:57:00Z',
    strategy: 'Optimize',
    predictedImbalance: '8.1%',
    migrationCount: 1,
    migrations: [
      {
        vmid: 104,
        type: 'qemu',
        name: 'db',
        source: 'pve1',
        target: 'pve2',
        memory: '8Gi',
        companions: [{ vmid: 105, type: 'qemu', name: 'db-log' }],
        reason: 'pve1 uses the most memory.',
      },
    ],
    blocked: [{ reason: 'Locked', count: 3, examples: [{ vmid: 110, name: 'web' }] }],
  },
  cooldowns: [{ vmid: 120, until: '2026-01-08T01:00:00Z', failures: 2 }],
  migrations: [runningEntry(130, { progress: '40%' })],
  history: [
    endedEntry(121, { endTime: '2026-01-07T22:00:00Z', outcome: 'Failed', message: 'No bridge vmbr7.' }),
    endedEntry(120, { endTime: '2025-12-20T00:00:00Z' }),
  ],
};

describe('kubectl cslb', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
  });
  afterEach(() => server.close());

  const run = (...args: readonly string[]) => runKubectlCslb(server, args, { clock });

  function inNamespace(namespace: string, name = 'lab'): StoredPolicy {
    const policy = demoPolicy(STATUS);
    return { ...policy, metadata: { ...policy.metadata, namespace, name } };
  }

  describe('status', () => {
    it("shows one policy of the context's namespace on one screen", async () => {
      server.put(inNamespace('proxmox'), inNamespace('other'));
      const { code, stdout } = await run('status');

      expect(code).to.equal(0);
      expect(stdout).to.include('BalancePolicy lab in namespace proxmox, mode Automatic, strategy Cslb\n');
      expect(stdout).to.include('\nlab is being balanced. 1 guest is on its way.\n');
      expect(stdout).to.include('A plan waits. The next evaluation is in 4m30s.\n');
      expect(stdout).to.include(
        `kubectl cslb approve lab --namespace proxmox --kubeconfig ${server.kubeconfig}\n`,
      );
      expect(stdout).to.include('pve1  Source').and.to.include('61.5%, tolerance 20.0%');
      expect(stdout.split('\n').length).to.be.at.most(24);
    });

    it('gives each of several policies a line, and says what is wrong', async () => {
      const broken = inNamespace('other', 'old');
      const ready = { type: 'Ready', status: 'False', reason: 'Unreachable', message: 'No answer.' } as const;
      const conditions = [{ ...ready, lastTransitionTime: '2026-01-01T00:00:00Z' }];
      server.put(inNamespace('proxmox'), {
        ...broken,
        status: { ...broken.status, activity: 'Unreachable', conditions },
      });
      const { stdout } = await run('status', '-A');

      expect(stdout).to.match(/proxmox +lab +Automatic +AwaitingApproval +61\.5% +20\.0% +1\n/);
      expect(stdout).to.match(/other +old +Automatic +Unreachable/);
      expect(stdout).to.include(
        'BalancePolicy old in namespace other\nCritical: Proxmox VE is unreachable. No answer.',
      );
    });

    it('asks for the operator when no operator has reconciled the policy', async () => {
      server.put({ ...inNamespace('proxmox'), status: {} });
      expect((await run('status')).stdout).to.include('No operator has looked at this policy');
    });

    it('keeps the screen up to date until it is stopped', async () => {
      server.put(inNamespace('proxmox'));
      const stop = new AbortController();
      const sleep = async () => {
        if (server.read('proxmox/lab')?.status?.imbalance?.value === '9.9%') stop.abort();
        const later = { ...STATUS, imbalance: { value: '9.9%', tolerance: '20.0%' } };
        server.put({ ...inNamespace('proxmox'), status: { ...later, lastEvaluationTime: 'later' } });
      };
      const watched = await runKubectlCslb(server, ['status', '-w'], {
        clock: { ...clock, sleep },
        isTerminal: true,
        env: { NO_COLOR: '1' },
        signal: stop.signal,
      });

      expect(watched.code).to.equal(0);
      expect(watched.stdout).to.include('61.5% → 9.9%');
      const terminal = openTerminal();
      terminal.write(watched.stdout);
      const shown = (await terminal.lines()).join('\n');
      expect(shown.match(/BalancePolicy lab/g)).to.have.lengthOf(1);
      expect(shown).to.include('61.5% → 9.9%');
    });
  });

  describe('why', () => {
    beforeEach(() => server.put(inNamespace('proxmox')));

    for (const [vmid, sentence] of [
      ['104', 'The plan migrates guest 104 from pve1 to pve2. Reason: pve1 uses the most memory.'],
      ['105', 'because Proxmox HA moves it along with guest 104'],
      [
        '110',
        'Guest 110 cannot migrate at present (Locked): It is locked, for example by a backup or a snapshot. Wait until its task',
      ],
      ['120', 'is left alone until 01:00 UTC (in 1h), because its last 2 migrations failed.'],
      ['121', 'from pve1 to pve2, ended 2h ago (Failed): No bridge vmbr7.'],
      ['130', 'Guest 130 is migrating from pve1 to pve2 (Running, 40%).'],
      [
        '999',
        'The status lists only some of the blocked guests. To check this guest, run the standalone `cslb why 999`, without kubectl.',
      ],
    ] as const) {
      it(`explains guest ${vmid}`, async () => {
        const { stdout } = await run('why', vmid);
        expect(stdout.replaceAll('\n', ' ')).to.include(sentence);
      });
    }

    const failingTarget = (since: string) => ({ failingTargets: [{ node: 'pve2', failures: 2, since }] });
    const cooldown = (vmid: number, until: string, failures: number) => ({
      cooldowns: [{ vmid, until, failures }],
    });
    for (const [situation, status, isNamed] of [
      ['the guest is in its backoff', cooldown(104, '2026-01-08T01:00:00Z', 1), true],
      ['the policy pauses', { activity: 'MigrationsFailing' }, true],
      ['a target is in its backoff', failingTarget('2026-01-07T23:55:00Z'), true],
      ["a target's backoff has ended", failingTarget('2026-01-07T23:45:00Z'), false],
      ["the guest's backoff has ended", cooldown(104, '2026-01-07T23:00:00Z', 1), false],
      ['the guest rests after a success', cooldown(104, '2026-01-08T01:00:00Z', 0), false],
      ['only another guest is in its backoff', cooldown(120, '2026-01-08T01:00:00Z', 1), false],
    ] as const) {
      it(`names ${isNamed ? 'the' : 'no'} retry for plain kubectl if ${situation}`, async () => {
        server.put({ ...inNamespace('proxmox'), status: { ...STATUS, ...status } });
        const retry =
          /\n {2}kubectl annotate .* -n proxmox bpol lab pve-cslb.io\/retry-nodes="\$\(date\)" --kubeconfig /;
        expect(retry.test((await run('why', '104')).stdout)).to.equal(isNamed);
      });
    }

    for (const state of ['Running', 'Overdue'] as const) {
      it(`${state === 'Overdue' ? 'points' : 'does not point'} to the task of a migration that is ${state}`, async () => {
        const migrations = [runningEntry(130, { state })];
        server.put({ ...inNamespace('proxmox'), status: { ...STATUS, migrations } });
        const text = (await run('why', '130')).stdout.replaceAll('\n', ' ');
        expect(text.includes('exceeded its timeout: check its task on pve1.')).to.equal(state === 'Overdue');
      });
    }

    it('reports that a migration does not converge', async () => {
      const migrations = [{ ...runningEntry(130), notConverging: true, allowedDowntime: '12.8s' }];
      server.put({ ...inNamespace('proxmox'), status: { ...STATUS, migrations } });
      expect((await run('why', '130')).stdout.replaceAll('\n', ' ')).to.include(
        'not converging within the allowed downtime of 12.8s',
      );
    });

    it("puts one period between a failure's message and the migration's reason", async () => {
      for (const message of ['No space left on device.', 'No space left on device']) {
        const history = [endedEntry(121, { outcome: 'Failed', message, reason: 'pve1 is busy.' })];
        server.put({ ...inNamespace('proxmox'), status: { ...STATUS, history } });
        expect((await run('why', '121')).stdout.replaceAll('\n', ' ')).to.include(
          'on device. Why it was planned: pve1 is busy.',
        );
      }
    });

    it('no longer says that the plan migrates a guest that has been migrated', async () => {
      const id = `${STATUS.plan?.id}-104-1`;
      const history = [endedEntry(104, { id, endTime: '2026-01-07T23:59:00Z' })];
      server.put({ ...inNamespace('proxmox'), status: { ...STATUS, history } });
      expect((await run('why', '104')).stdout.replaceAll('\n', ' ')).to.equal(
        'The last migration of guest 104 by this policy, from pve1 to pve2, ended 1m ago (Succeeded) ',
      );
    });

    describe('with GuestReports', () => {
      const report = (name: string, first: number): StoredReport => ({
        apiVersion: 'pve-cslb.io/v1alpha1',
        kind: 'GuestReport',
        metadata: { name, namespace: 'proxmox', uid: name, resourceVersion: '1' },
        policy: 'lab',
        nodes: [
          { name: 'pve1' },
          { name: 'pve2' },
          { name: 'pve3' },
          { name: 'pve4', offline: true, closed: 'is offline' },
        ],
        obstacles: [{ detail: "rule 'db' of the policy does not allow that node", nodes: ['pve2'] }],
        guests: [
          {
            ...{ vmid: first, type: 'qemu', name: `db-${first}`, node: 'pve1', reason: 'Locked' },
            ...{ detail: 'locked (backup)', rules: ['db'], obstacles: [0] },
          },
          { vmid: first + 1, type: 'qemu', name: 'twin', node: 'pve1', reason: 'NotNeeded' },
        ],
      });

      beforeEach(() => server.put(report('lab-0', 112), report('lab-500', 500)));

      it('explains any guest, by VMID or name, and says where it could go', async () => {
        const { stdout } = await run('why', '500');
        expect(stdout.replaceAll('\n', ' ')).to.equal(
          "db-500 (500) stays on pve1: locked (backup). Wait until its task has ended. A guest that is stopped with the lock `migrate` may be the original of one on another cluster, and must then stay off. Otherwise, `qm unlock` or `pct unlock` removes a lock that a crashed task has left. Rules that apply to it: rule 'db'. Once it is free to move, it could go to pve3, if enough memory is free. The guest cannot go to pve2 because rule 'db' of the policy does not allow that node. pve4 is offline. The policy last saw it on pve1 at 23:57 UTC on Wed 7 Jan (3m ago). ",
        );
        expect(await run('why', 'db-500')).to.include({ stdout });
      });

      it("lists the other nodes only if the guest's own reason does not rule them all out", async () => {
        const detail = 'it uses devices of its node';
        const guest = { type: 'qemu', node: 'pve1', obstacles: [0] } as const;
        server.put({
          ...report('lab-500', 500),
          nodes: [{ name: 'pve1' }, { name: 'pve2' }, { name: 'pve3' }, { name: 'pve4' }],
          obstacles: [{ detail, nodes: ['pve2', 'pve3', 'pve4'] }],
          guests: [
            { ...guest, vmid: 500, name: 'gpu', reason: 'Passthrough', detail: `${detail}: hostpci0` },
            { ...guest, vmid: 501, name: 'twin', reason: 'Excluded', detail: 'excluded by VMID' },
          ],
        });
        server.put({
          ...report('lab-0', 112),
          nodes: ['pve1', 'pve2', 'pve3', 'pve4'].map((name) => ({ name })),
        });
        expect((await run('why', '500')).stdout)
          .to.include('hostpci0')
          .and.not.include('other node');
        expect((await run('why', '501')).stdout.replaceAll('\n', ' ')).to.include(
          `No other node can take it. The guest cannot go to pve2 because ${detail}. The same goes for pve3, pve4.`,
        );
      });

      it('says where an excluded guest could go without the exclusion', async () => {
        const router = { vmid: 500, type: 'qemu', name: 'router', node: 'pve1' } as const;
        server.put({
          ...report('lab-500', 500),
          guests: [{ ...router, reason: 'Excluded', detail: 'excluded by VMID' }],
        });
        expect((await run('why', '500')).stdout.replaceAll('\n', ' ')).to.include(
          'router (500) stays on pve1: excluded by VMID. To allow the move, remove that exclusion. Without the exclusion, it could go to pve2 or pve3, if enough memory is free.',
        );
      });

      it('asks for the VMID if several guests have the name', async () => {
        const { code, stderr } = await run('why', 'twin');
        expect(code).to.equal(2);
        expect(stderr).to.include("several guests are called 'twin': name one by its VMID, 113, 501.");
      });

      it('reports that there is no such guest', async () => {
        for (const [guest, sentence] of [
          ['9999', 'there is no guest 9999, or the operator has not seen it yet.'],
          ['db', "no guest is called 'db'. Did you mean db-112, db-500?"],
          ['twim', "no guest is called 'twim'. Did you mean twin?"],
          ['web', "no guest is called 'web'."],
        ] as const) {
          const stderr = `kubectl cslb: ${sentence}\n`;
          expect(await run('why', guest)).to.deep.equal({ code: 2, stdout: '', stderr });
        }
      });

      it('says so only of the clusters without the guest, and remembers one that is gone', async () => {
        expect((await run('why', '121')).stdout.replaceAll('\n', ' ')).to.match(
          /^This cluster has no guest 121, .* Its last migration /,
        );
      });

      it('uses only the status if the user may not read them', async () => {
        server.forbid(/guestreports/);
        const { stdout } = await run('why', '110');
        expect(stdout).to.include('Guest 110 cannot migrate at present (Locked)');
      });
    });

    it('takes no name without them', async () => {
      expect(await run('why', 'db')).to.include({ code: 2, stdout: '' });
      expect(await run('why')).to.include({ code: 2, stdout: '' });
    });
  });

  it('shows the plan, how to approve it, and who may not migrate', async () => {
    server.put(inNamespace('proxmox'));
    const { stdout } = await run('plan');

    expect(stdout).to.include('Plan 1-31fe5a8bf287 for lab (made 3m ago) awaits approval.');
    expect(stdout).to.match(
      /qemu\/104 +db +pve1 → pve2 +8Gi +Waiting +pve1 uses the most memory\. An\n +HA rule adds qemu\/105 db-log to\n +this migration\.\n/,
    );
    expect(stdout).to.include('kubectl cslb approve lab --namespace proxmox').and.to.include('--plan 1-31fe');
    expect(stdout).to.include('  Guest 110 (Locked): It is locked');
    expect(stdout.replaceAll(/\s+/g, ' ')).to.include('The same goes for 2 more.');
  });

  it('lists the migrations of a time, with what Proxmox said of failed ones', async () => {
    server.put(inNamespace('proxmox'));
    const recent = await run('history', '--since', '7d');
    const all = await run('history');

    expect(recent.stdout).to.match(
      /2026-01-07 22:00 +qemu\/121 .*Failed\n +No bridge vmbr7\.\n\nTotal: 1 migration \(1 failed\)\. /,
    );
    expect(recent.stdout).to.not.include('qemu/120');
    expect(all.stdout).to.match(/qemu\/120 .*\n.*qemu\/121 /);
    expect(await run('history', '--since', 'week')).to.include({ code: 2, stdout: '' });
  });

  it('mentions the migration in flight if the history is empty', async () => {
    server.put({ ...inNamespace('proxmox'), status: { ...STATUS, history: [] } });
    expect((await run('history')).stdout).to.equal(
      'The history has no migration.\n1 migration in flight will be listed here afterwards.\n',
    );
  });

  it('lists the downtime of each migration last', async () => {
    const history = (STATUS.history ?? []).map((entry) => ({ ...entry, downtime: '9.4s' }));
    server.put({ ...inNamespace('proxmox'), status: { ...STATUS, history } });

    expect((await run('history')).stdout).to.match(/OUTCOME +DOWNTIME\n.* 9\.4s\n/);
  });

  it('prints JSON with the names and fields of the status', async () => {
    server.put(inNamespace('proxmox'));
    const answers = await Promise.all(
      [['status'], ['plan'], ['history'], ['why', '110']].map(async (args) => {
        const { policies } = JSON.parse((await run(...args, '--output', 'json')).stdout);
        expect(policies).to.have.length(1);
        return policies[0];
      }),
    );

    for (const answer of answers) expect(answer).to.include({ namespace: 'proxmox', name: 'lab' });
    const [status, plan, history, why] = answers;
    expect(status).to.deep.include({ activity: 'AwaitingApproval', suspend: false, nodes: STATUS.nodes });
    expect(plan.plan).to.deep.equal(STATUS.plan);
    expect(history.history).to.deep.equal(STATUS.history);
    expect(why.facts[0]).to.include({ kind: 'Blocked' });
  });

  it('says in one line if there is no policy, and what the caller may not do', async () => {
    const missing = await run('status');
    server.put(inNamespace('proxmox'));
    const misspelled = await run('status', 'lap');
    server.forbid(/^GET all$/);
    const refused = await run('status', '--all-namespaces');

    expect(missing).to.include({ code: 2, stdout: '' });
    expect(missing.stderr).to.match(/^kubectl cslb: there is no BalancePolicy in namespace 'proxmox'.*\n$/);
    expect(misspelled.stderr).to.equal(
      "kubectl cslb: there is no BalancePolicy 'lap' in namespace 'proxmox', only lab.\n",
    );
    expect(refused.code).to.equal(2);
    expect(refused.stderr).to.match(/^kubectl cslb: .*forbidden\n$/);
  });
});
