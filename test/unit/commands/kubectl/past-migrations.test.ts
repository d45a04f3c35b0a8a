import { expect } from 'chai';
import type { BalancePolicyStatus, HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import type { ReportedGuest } from '../../../../src/api/generated/guest-report.ts';
import { systemClock } from '../../../../src/lib/clock.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import {
  clusterWith,
  minutesAgo,
  NOW,
  policyWith,
  reportWith,
} from '../../../support/policies/cluster-states.ts';
import { demoMaintenance, endedEntry } from '../../../support/policies/demo-policy.ts';

const MIGRATION = endedEntry(104, { endTime: minutesAgo(30) });
const ARRIVED: ReportedGuest = { vmid: 104, type: 'qemu', name: 'vm-104', node: 'pve2', reason: 'NotNeeded' };
const PLAIN_UNDO = 'ago. To migrate it back, run this as root on pve2: qm migrate 104 pve1 ';

describe('kubectl cslb, asked about past migrations:', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
  });
  afterEach(() => server.close());

  async function output(line: string): Promise<string> {
    const { code, stdout, stderr } = await runKubectlCslb(server, line.split(' '), {
      clock: { ...systemClock, now: () => NOW },
    });
    expect(code, stderr).to.equal(0);
    return stdout.replaceAll(/\s+/g, ' ');
  }

  function put(guest: Partial<ReportedGuest>, status: BalancePolicyStatus = {}, range?: string): void {
    server.put(
      policyWith({ history: [MIGRATION], lastEvaluationTime: minutesAgo(1), ...status }),
      reportWith([{ ...ARRIVED, ...guest }], undefined, range),
    );
  }
  const migrated = (changes: Partial<HistoryEntry>) => ({ history: [{ ...MIGRATION, ...changes }] });

  it('why and undo give the old name of a guest whose name has changed @extended', async () => {
    put({ name: 'mail' });
    for (const line of ['why mail', 'why 104 -o json', 'undo mail', 'undo 104 -o json'])
      expect(await output(line)).to.include("guest 104 was called 'vm-104', not 'mail'");
  });

  it('undo says that the way back restarts a container, and says nothing of that for a VM', async () => {
    put({ type: 'lxc' }, migrated({ type: 'lxc' }));
    expect(await output('undo 104')).to.include(
      'back, which restarts it, run this as root on pve2: pct migrate',
    );
    put({});
    expect(await output('undo 104')).to.include(PLAIN_UNDO);
  });

  it('undo names the third node to which a user has moved the guest', async () => {
    put({ node: 'pve3' });
    expect(await output('undo 104')).to.include(
      'was on pve3, and no longer on pve2. To migrate it back, run this as root on pve3: qm migrate 104 pve1',
    );
    expect(await output('undo 104 -o json')).to.include('"node": "pve3"');
  });

  for (const [situation, guest, warning] of [
    ['is deleted', { vmid: 105 }, 'Guest 104 is gone'],
    ['is back on its source', { node: 'pve1' }, 'was already back on pve1'],
    ['has left its VMID to a container', { type: 'lxc' }, 'VMID 104 now belongs to a container'],
  ] as const)
    it(`undo prints no command for a VM that ${situation}`, async () => {
      put(guest);
      expect(await output('undo 104'))
        .to.include(warning)
        .and.not.include('migrate 104');
      expect(await output('undo 104 -o json'))
        .to.include(warning)
        .and.include('"command": ""');
    });

  it('undo prints no command that takes a container to the node on which it did not start', async () => {
    put({ type: 'lxc' }, migrated({ id: 'retreat-104-0a1b2c3d', type: 'lxc' }));
    expect(await output('undo 104'))
      .to.include('That migration took guest 104 back, because it did not start on pve1.')
      .and.not.include('migrate 104');
  });

  it('undo requests a companion itself if the guest that it followed is deleted', async () => {
    const companion = { vmid: 105, type: 'lxc', name: 'log' } as const;
    put(companion, migrated({ companions: [companion] }));
    expect(await output('undo log')).to.include('on pve2: pct migrate 105 pve1');
  });

  const unremarkable: Readonly<Record<string, Parameters<typeof put>>> = {
    'the guest is unchanged': [{}],
    'the report predates the migration': [
      { node: 'pve1', name: 'old' },
      { lastEvaluationTime: minutesAgo(31) },
    ],
    'the report lags behind the status': [{ node: 'pve1', reason: 'Planned', target: 'pve2' }],
    "the guest's report is missing": [{ vmid: 200 }, {}, '200-'],
    'the history has a shortened name': [{}, migrated({ name: 'vm-…' })],
    'Proxmox reports no name': [{ name: '104' }],
    'the history has no name': [{}, migrated({ name: '' })],
  };
  for (const [situation, state] of Object.entries(unremarkable))
    it(`why and undo add no warning if ${situation}`, async () => {
      put(...state);
      expect(await output('undo 104')).to.include(PLAIN_UNDO);
      expect(await output('why 104')).not.to.include('was called');
    });

  it('undo adds no warning if the guest or the reports cannot be read', async () => {
    put({});
    server.put(reportWith([{ vmid: 104, node: 'pve2', reason: 'Unreadable' }]));
    expect(await output('undo 104')).to.include(PLAIN_UNDO);
    server.forbid(/guestreports/);
    expect(await output('undo 104')).to.include(PLAIN_UNDO);
  });

  it('why explains a guest that a user has moved on after a maintenance', async () => {
    put({ node: 'pve3' }, { history: [] });
    server.put(demoMaintenance({ history: [MIGRATION] }));
    expect(await output('why 104')).to.include('on pve3');
  });

  it('history names historyLimit only if the period reaches back to dropped entries', async () => {
    const warning = 'The history no longer has 5 earlier migrations: historyLimit is 1.';
    server.put(
      policyWith({ history: [MIGRATION], totals: { succeeded: 5, failed: 1 } }, { historyLimit: 1 }),
    );
    server.put(demoMaintenance({ history: [endedEntry(200, { endTime: minutesAgo(600) })] }));
    for (const line of ['history', 'history --since 1h', 'history -o json'])
      expect(await output(line)).to.include(warning);
    expect(await output('history --since 20m')).to.equal('The history has no migration from the last 20m. ');
    server.put(
      policyWith({ history: [MIGRATION], totals: { succeeded: 1, failed: 0 } }, { historyLimit: 1 }),
    );
    expect(await output('history')).not.to.match(/historyLimit|keeps only/);
  });

  it("history shows a run's imbalance although the PveCluster's copy lacks it, also beside another policy", async () => {
    const imbalance = { before: '59.7%', after: '8.4%' };
    const policy = policyWith({ history: [{ ...MIGRATION, imbalance }] });
    const owner = { kind: 'BalancePolicy', name: policy.metadata.name } as const;
    const otherPolicy = {
      ...policyWith({}),
      metadata: { ...policy.metadata, name: 'another', uid: 'another' },
    };
    server.put(policy, clusterWith({ history: [{ ...MIGRATION, owner }] }));
    for (const policies of [[], [otherPolicy]]) {
      server.put(...policies);
      expect(await output('history')).to.include(
        'The imbalance was 59.7% before this run, and 8.4% after it.',
      );
      const [{ history }] = JSON.parse(await output('history -o json')).clusters;
      expect(history).to.deep.equal([{ ...MIGRATION, owner, imbalance }]);
    }
  });

  it('history does not deny the migrations of a policy that keeps none', async () => {
    server.put(policyWith({ history: [], totals: { succeeded: 1, failed: 0 } }, { historyLimit: 0 }));
    expect(await output('history --since 1h')).to.equal(
      'The history no longer has 1 earlier migration: historyLimit is 0. ',
    );
  });

  it("history of a named policy leaves out another cluster's maintenance", async () => {
    put({});
    const maintenance = demoMaintenance({ history: [endedEntry(200, { endTime: minutesAgo(10) })] });
    server.put({ ...maintenance, spec: { ...maintenance.spec, clusterRef: { name: 'office' } } });
    expect(await output('history'))
      .to.include('vm-104')
      .and.include('vm-200');
    expect(await output('history lab'))
      .to.include('vm-104')
      .and.not.include('vm-200');
  });

  it("history says that a maintenance's history is full", async () => {
    server.put(demoMaintenance({ history: Array.from({ length: 50 }, (_, at) => endedEntry(100 + at)) }));
    expect(await output('history')).to.include('NodeMaintenance kernel keeps only its last 50 migrations.');
  });
});
