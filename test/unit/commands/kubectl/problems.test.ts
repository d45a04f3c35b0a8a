import { expect } from 'chai';
import { systemClock } from '../../../../src/lib/clock.ts';
import { describeUnmet } from '../../../../src/policy/status/placement-messages.ts';
import { summarizeCluster } from '../../../../src/presentation/cluster-headline.ts';
import type { ProblemView } from '../../../../src/presentation/cluster-view.ts';
import { findProblems } from '../../../../src/presentation/problems/find-problems.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import {
  type PolicyServer,
  type Stored,
  startPolicyServer,
} from '../../../support/kubernetes/policy-server.ts';
import {
  clusterWith,
  condition,
  drainingMaintenance,
  leaseRenewed,
  MIGRATING,
  minutesAgo,
  NOW,
  OVERDUE,
  PROBLEM_STATES,
  placement,
  planFor,
  policyWith,
  reportWith,
  stalledConditions,
  threeNodes,
} from '../../../support/policies/cluster-states.ts';
import { demoMaintenance, endedEntry, runningEntry } from '../../../support/policies/demo-policy.ts';

const READY = [condition('Ready', 'True', 'Maintaining')];
const OFFLINE = { nodes: threeNodes('pve3') };
const DRAIN = placement({ drainNodes: ['pve1'] });
const GUESTS_LEFT = [condition('Drained', 'False', 'GuestsLeft')];
const VIOLATION = describeUnmet({
  unmet: { before: 0, after: 0 },
  violations: [{ subject: "rule 'db'", reason: 'is broken' }],
});
const failed = (minutes: number) => endedEntry(101, { outcome: 'Failed', endTime: minutesAgo(minutes) });

const CASES: readonly (readonly [situation: string, objects: readonly Stored[], ...titles: string[]])[] = [
  ['a healthy cluster', [policyWith(), clusterWith({}), leaseRenewed(0)]],
  ['a slow migration under a live operator', [policyWith({ ...OVERDUE, ...MIGRATING }), leaseRenewed(0)]],
  ['a Lease left by an earlier installation', [policyWith(), leaseRenewed(600)]],
  ["another program's expired Lease", [policyWith(), leaseRenewed(4, 'cert-manager')]],
  [
    'two operators of which one is dead',
    [policyWith({ ...OVERDUE, ...MIGRATING }), leaseRenewed(0), leaseRenewed(4, 'pve-cslb-b')],
    'The status may be stale',
  ],
  ['a live operator that skips the policy', [policyWith(OVERDUE), leaseRenewed(0)], 'The status is stale'],
  [
    'a long run that has just ended',
    [policyWith({ ...OVERDUE, history: [endedEntry(101, { endTime: minutesAgo(1) })] })],
  ],
  [
    'a node lost since the evaluation',
    [policyWith(), clusterWith({ nodes: { total: 3, online: 2 } })],
    '1 of 3 nodes is offline',
  ],
  [
    'a node back since the evaluation',
    [policyWith(OFFLINE), clusterWith({ nodes: { total: 3, online: 3 }, lastProbeTime: minutesAgo(1) })],
  ],
  [
    'a planned reboot',
    [
      policyWith(OFFLINE),
      demoMaintenance({
        conditions: READY,
        nodes: [{ name: 'pve3', state: 'Rebooting', since: minutesAgo(5) }],
      }),
    ],
  ],
  [
    'a drained node that is switched off',
    [policyWith({ nodes: threeNodes('pve1'), conditions: [condition('Drained', 'True', 'Drained')] }, DRAIN)],
  ],
  [
    'a reboot that ended after the last probe',
    [
      policyWith(OFFLINE),
      clusterWith({ nodes: { total: 3, online: 2 }, lastProbeTime: minutesAgo(2) }),
      demoMaintenance({
        conditions: READY,
        nodes: [{ name: 'pve3', state: 'Done', since: minutesAgo(1), doneTime: minutesAgo(1) }],
      }),
    ],
  ],
  ['an old failure', [policyWith({ history: [failed(90)] })]],
  [
    'an old failure whose guest is in cooldown',
    [policyWith({ history: [failed(90)], cooldowns: [{ vmid: 101, failures: 2, until: minutesAgo(-5) }] })],
    '1 migration failed recently',
  ],
  ['a successful retry', [policyWith({ history: [endedEntry(101, { endTime: minutesAgo(1) }), failed(5)] })]],
  [
    "a maintenance's migrations",
    [
      policyWith(),
      demoMaintenance({
        conditions: READY,
        history: [failed(5)],
        migrations: [runningEntry(102, { state: 'Overdue' })],
      }),
    ],
    'A migration is overdue',
    '1 migration failed recently',
  ],
  ['a drain in progress', [policyWith({ ...MIGRATING, plan: planFor(101), conditions: GUESTS_LEFT }, DRAIN)]],
  [
    'a drain outside its window',
    [policyWith({ activity: 'OutsideWindow', plan: planFor(101), conditions: GUESTS_LEFT }, DRAIN)],
    'The drain of pve1 is waiting',
  ],
  [
    'a broken rule under Optimize',
    [policyWith({ imbalance: { tolerance: '20.0%', unmet: 1 } })],
    'Guests violate placement rules',
  ],
  [
    'a broken rule under Cslb',
    [policyWith({ evaluation: { result: 'Balanced', violations: String(VIOLATION) } })],
    'Guests violate placement rules',
  ],
  [
    'an undecided failover check',
    [policyWith({ conditions: [condition('SurvivesNodeLoss', 'Unknown', 'SearchCutShort')] })],
    'Failover capacity is unknown',
  ],
  [
    'a maintenance that waits for a backup',
    [policyWith(), demoMaintenance({ conditions: [condition('Ready', 'False', 'NodeBusy')] })],
  ],
  [
    'a stalled policy',
    [policyWith({ conditions: stalledConditions('InvalidSpec', 'Invalid.') })],
    'Balancing has stopped',
  ],
  [
    "a newer operator's reason",
    [policyWith({ conditions: [{ ...condition('Ready', 'False', 'Balanced'), reason: 'New' }] })],
    'Balancing has stopped',
  ],
  [
    'many problems, worst first',
    [policyWith({ ...OVERDUE, ...OFFLINE, history: [failed(10)], conditions: GUESTS_LEFT }, DRAIN)],
    'The status is stale',
    'pve3 is offline',
    '1 migration failed recently',
    'The drain of pve1 is stuck',
  ],
];

describe('the problem list of kubectl cslb status', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
  });
  afterEach(() => server.close());

  const run = (...args: readonly string[]) =>
    runKubectlCslb(server, args, { clock: { ...systemClock, now: () => NOW } });
  const output = async (...args: readonly string[]) => (await run(...args)).stdout.replaceAll('\n', ' ');
  const onTerminal = async () =>
    (
      await runKubectlCslb(server, ['status'], {
        clock: { ...systemClock, now: () => NOW },
        isTerminal: true,
      })
    ).stdout;
  const titles = async () =>
    JSON.parse(await output('status', '-o', 'json')).policies[0].problems.map(
      ({ title }: ProblemView) => title,
    );

  for (const { title, detail, objects } of PROBLEM_STATES) {
    it(`reports "${title}" once`, async () => {
      server.put(...objects);
      const text = await output('status');
      expect(text).to.include(title).and.not.include('lab is balanced');
      expect(text.split(detail)).to.have.lengthOf(2);
      expect(await titles()).to.deep.equal([title]);
    });
  }

  for (const [situation, objects, ...expected] of CASES) {
    it(`${expected.length === 0 ? 'is empty for' : 'reports'} ${situation}`, async () => {
      server.put(...objects);
      expect(await titles()).to.deep.equal(expected);
    });
  }

  it('reports unreadable maintenances, but does not need the Lease', async () => {
    server.put(policyWith());
    server.forbid(/nodemaintenances|leases/);
    expect(await titles()).to.deep.equal(['NodeMaintenances are unreadable']);
  });

  it('says that a healthy status may be stale if the Lease is unreadable', async () => {
    server.put(policyWith(), leaseRenewed(0));
    expect(await output('status')).not.to.include('may be stale');
    server.forbid(/leases/);
    expect(await output('status')).to.include('It is unknown whether the operator is running');
  });

  it('accepts observed progress as a sign of life', () => {
    const facts = { name: 'lab', policy: policyWith({ ...OVERDUE, ...MIGRATING }), maintenances: [] };
    expect(findProblems({ ...facts, statusChangedAt: NOW - 60_000 }, NOW)).to.deep.equal([]);
  });

  it('shows an outdated status without green, and promises no evaluation', async () => {
    server.put(policyWith(), leaseRenewed(4));
    expect(await onTerminal())
      .to.include('Last known state')
      .and.not.include('next evaluation')
      .and.not.include('\u001b[32m');
  });

  it('keeps the problems on screen with 100 nodes, and counts no guests on an offline node', async () => {
    const more = Array.from(
      { length: 97 },
      (_, index) => ({ name: `n${index}`, guests: 1, role: 'Neutral' }) as const,
    );
    server.put(policyWith({ nodes: [...OFFLINE.nodes, ...more] }));
    expect((await onTerminal()).split('\n').slice(-5).join()).to.include('pve3 is offline');
    expect((await run('status')).stdout).to.match(/^pve3 .* -$/m);
  });

  it("lists a maintenance's migrations", async () => {
    server.put(policyWith(), drainingMaintenance());
    expect(await output('status')).to.match(/pve1 of lab is in maintenance.*vm-202.*40%.*vm-201/);
  });

  it('includes a cluster without a policy, unless a policy is named', async () => {
    const stalled = demoMaintenance({ conditions: stalledConditions('NodeFailed', 'pve2 did not return.') });
    server.put(policyWith({}, { clusterRef: { name: 'home' } }), stalled);
    expect(await output('status')).to.include('PveCluster lab Critical: Maintenance kernel is stalled');
    expect(await output('status', 'lab')).not.to.include('stalled');
  });

  it('doubts a silent maintenance if there is neither a policy nor a Lease', () => {
    const facts = { name: 'lab', maintenances: [drainingMaintenance()] };
    const later = NOW + 20 * 60_000;
    expect(findProblems(facts, NOW)).to.deep.equal([]);
    expect(summarizeCluster(facts, NOW).why).to.include('unknown whether the operator is running');
    expect(summarizeCluster(facts, later).headline).to.equal('lab: The status may be stale.');
    expect(findProblems({ ...facts, lease: { kind: 'Live' } }, later)).to.deep.equal([]);
  });

  it('explains that a planned reboot has taken the failover capacity', async () => {
    server.put(
      policyWith({ ...OFFLINE, conditions: [condition('SurvivesNodeLoss', 'False', 'NoRoomForFailures')] }),
      demoMaintenance({
        conditions: READY,
        nodes: [{ name: 'pve3', state: 'Rebooting', since: minutesAgo(1) }],
      }),
    );
    expect(await output('status')).to.include('node loss. Maintenance kernel is rebooting pve3');
  });

  describe('for an offline node', () => {
    const covering = (...ranges: readonly string[]) => ranges.map((range) => reportWith([], 'pve3', range));
    const problem = async (): Promise<ProblemView> =>
      JSON.parse(await output('status', '-o', 'json')).policies[0].problems[0];

    it('is a warning if the GuestReports cover every VMID and list no guest there', async () => {
      server.put(policyWith(OFFLINE), ...covering('1000-', '0-499', '500-999'));
      const { severity, message } = await problem();
      expect([severity, message]).to.match(/^Warning,No guests are left there/);
    });

    for (const [situation, reports] of [
      ['there is no GuestReport', []],
      ['the first GuestReport is missing', covering('500-')],
      ['a GuestReport in the middle is missing', covering('0-499', '1000-')],
      ['the last GuestReport is missing', covering('0-499')],
      ['a GuestReport predates the outage', [...covering('0-499'), reportWith([], undefined, '500-')]],
      ['a GuestReport names no range', [{ ...reportWith([], 'pve3'), metadata: policyWith().metadata }]],
    ] as const) {
      it(`is critical, with unknown guests, if ${situation}`, async () => {
        server.put(policyWith(OFFLINE), ...reports);
        const { severity, message } = await problem();
        expect([severity, message]).to.match(/^Critical,It is unknown which guests/);
      });
    }

    it('gives a lower bound of the guests if a GuestReport is missing', async () => {
      const guest = { vmid: 300, name: 'db', node: 'pve3', reason: 'NodeUnavailable' };
      server.put(policyWith(OFFLINE), reportWith([guest], 'pve3', '0-499'));
      expect((await problem()).message).to.include('This affects at least 1 guest: db (300).');
    });
  });

  it('prints the VMID of a nameless guest once', async () => {
    server.put(
      policyWith(OFFLINE),
      reportWith([{ vmid: 300, name: '300', node: 'pve3', reason: 'NodeUnavailable' }]),
    );
    expect(await output('status')).to.include('1 guest: guest 300.');
  });
});
