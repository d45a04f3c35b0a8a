// @extended: It is slow.
import { expect } from 'chai';
import { meaningOf } from '../../../../src/api/block-reasons.ts';
import type { BalancePolicyStatus, BlockedEntry } from '../../../../src/api/generated/balance-policy.ts';
import type { ReportedGuest } from '../../../../src/api/generated/guest-report.ts';
import { BLOCK_REMEDIES } from '../../../../src/policy/impasse/block-remedies.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { createPolicyWorld } from '../../../support/policies/policy-world.ts';

const LACK = 'that node lacks vmbr1, which it needs';

function reported(vmid: number, reason: string, more: Partial<ReportedGuest> = {}): ReportedGuest {
  return { vmid, type: 'qemu', name: `vm${vmid}`, node: 'pve1', reason, ...more };
}

function coolingDown(vmid: number, until: string): ReportedGuest {
  return reported(vmid, 'CoolingDown', { detail: `in cooldown until ${until}`, until });
}

interface Situation {
  readonly hasReport?: boolean;
  readonly result?: string;
  readonly reportedGuests?: readonly ReportedGuest[];
  readonly failsReports?: boolean;
  /** The time of the command. By default, it runs just after the evaluation. */
  readonly now?: number;
}

/** Runs a command for an evaluated policy whose plan blocks these guests, and returns its output as one line. */
async function outputFor(
  words: string,
  guests: readonly ReportedGuest[],
  {
    hasReport = true,
    result = 'Imbalanced',
    reportedGuests = guests,
    failsReports = false,
    now,
  }: Situation = {},
): Promise<string> {
  const world = createPolicyWorld();
  world.apply('lab', { spec: { mode: 'DryRun' } });
  await world.run(16_000);
  const policy = world.policy();
  const blocked = [...Map.groupBy(guests, ({ reason }) => reason)].map(
    ([reason, group]): BlockedEntry => ({
      reason,
      count: group.length,
      examples: group.slice(0, 5).map(({ vmid, name = '' }) => ({ vmid, name })),
    }),
  );
  const status = {
    ...policy.status,
    plan: { ...policy.status?.plan, blocked },
    evaluation: { ...policy.status?.evaluation, result },
    movability: { guests: 20, movable: 19, others: [{ reasons: ['NoTarget'], count: 1 }] },
  } as BalancePolicyStatus;
  const server = await startPolicyServer();
  server.put({ ...policy, status });
  if (hasReport)
    server.put({
      apiVersion: 'pve-cslb.io/v1alpha1',
      kind: 'GuestReport',
      metadata: { name: 'lab-0', namespace: 'lab', uid: 'lab-0', resourceVersion: '1' },
      policy: 'lab',
      nodes: [{ name: 'pve1' }, { name: 'pve2' }, { name: 'pve3' }],
      obstacles: [{ detail: LACK, nodes: ['pve2', 'pve3'] }],
      guests: reportedGuests,
    });
  if (failsReports) server.overload(/guestreports/, Number.POSITIVE_INFINITY, 'nothing');
  const { stdout } = await runKubectlCslb(server, [...words.split(' '), '--namespace', 'lab'], {
    clock: { ...world.clock, now: () => now ?? world.clock.now() },
  }).finally(() => server.close());
  return stdout.replaceAll(/\s+/g, ' ');
}

describe('kubectl cslb, for guests that cannot migrate,', () => {
  const EXCLUDED = [
    reported(901, 'Excluded', { detail: 'excluded by its tag db' }),
    reported(902, 'Excluded', { detail: 'excluded by VMID' }),
    reported(903, 'Excluded', { detail: 'excluded by VMID' }),
  ];
  const WITHOUT_BRIDGE = [reported(901, 'NetworkMissing', { obstacles: [0] })];

  it('lists each reported cause in the plan, the most frequent first, and the remedy once', async () => {
    expect(await outputFor('plan', EXCLUDED))
      .to.include(
        `Guest 902 vm902 (Excluded): excluded by VMID. The same goes for guest 903 vm903. ${BLOCK_REMEDIES.Excluded} Guest 901 vm901 (Excluded): excluded by its tag db. 19 of`,
      )
      .and.not.match(/auto-rebalance|could not be read/);
  });

  it("gives the reason's general meaning if there is no report", async () => {
    expect(await outputFor('plan', EXCLUDED, { hasReport: false })).to.match(
      /Guest 901 \(Excluded\): It is excluded .*auto-rebalance.* The same goes for guests 902, 903\./,
    );
  });

  it('names all guests that the status counts if the reports have only some of them', async () => {
    expect(await outputFor('plan', EXCLUDED, { reportedGuests: EXCLUDED.slice(0, 1) })).to.match(
      /Guest 901 \(Excluded\): It is excluded .* The same goes for guests 902, 903\./,
    );
  });

  it("gives the reason's general meaning, and says why, if the API server fails to list the reports", async () => {
    expect(await outputFor('plan', EXCLUDED, { failsReports: true }))
      .to.include('Guest 901 (Excluded): It is excluded')
      .and.include('The exact causes could not be read: ');
  });

  it('takes no cause and no advice from a report that lacks a guest which the status names', async () => {
    const reportedGuests = [reported(900, 'Locked', { detail: 'lock backup', advice: 'Await the backup.' })];
    expect(await outputFor('plan', [reported(901, 'Locked')], { reportedGuests }))
      .to.include('Guest 901 (Locked): It is locked')
      .and.not.include('lock backup')
      .and.not.include('Await the backup.');
  });

  it('takes no cause from a report whose wait had ended before the last evaluation', async () => {
    expect(await outputFor('plan', [coolingDown(901, '2000-01-01T00:00:00Z')]))
      .to.include(`Guest 901 (CoolingDown): ${meaningOf('CoolingDown')}`)
      .and.not.include('in cooldown until');
  });

  it('leaves out the guests whose wait has ended since the last evaluation', async () => {
    const [ended, waiting] = [
      coolingDown(901, '2098-01-01T00:00:00Z'),
      coolingDown(902, '2099-01-01T00:00:00Z'),
    ];
    const now = Date.parse('2098-06-01T00:00:00Z');
    expect(await outputFor('plan', [ended, waiting], { now }))
      .to.include('Guest 902 vm902 (CoolingDown)')
      .and.not.include('Guest 901');
    expect(await outputFor('plan', [ended], { now }))
      .to.include('Plan ')
      .and.not.include('CoolingDown');
  });

  it('names the guests whose causes are too many to list', async () => {
    const guests = [1, 2, 3, 4, 5, 6, 7].map((at) => reported(900 + at, 'Locked', { detail: `lock ${at}` }));
    expect(await outputFor('plan', guests)).to.match(
      /lock 5\. Guest 906 \(Locked\): It is locked.* The same goes for guest 907\./,
    );
  });

  it('leaves the remedy to the verdict of an exhausted plan', async () => {
    expect(await outputFor('plan', EXCLUDED, { result: 'Exhausted' }))
      .to.include('excluded by VMID')
      .and.not.include(BLOCK_REMEDIES.Excluded);
  });

  it('shows the end of a wait as a local time', async () => {
    const guests = [reported(901, 'CoolingDown', { detail: 'in cooldown until 2099-01-01T00:00:00Z' })];
    expect(await outputFor('plan', guests)).to.match(/in cooldown until \d\d:\d\d /);
  });

  it('leads from the status to the plan, and from there to what each target lacks', async () => {
    expect(await outputFor('status', WITHOUT_BRIDGE)).to.include(
      'run `kubectl cslb plan lab --namespace lab',
    );
    expect(await outputFor('plan', WITHOUT_BRIDGE)).to.include(
      'run `kubectl cslb why 901 lab --namespace lab',
    );
    expect(await outputFor('why 901 lab', WITHOUT_BRIDGE)).to.include(
      `The guest cannot go to pve2 because ${LACK}. The same goes for pve3.`,
    );
  });

  it('names no command that would add nothing', async () => {
    expect(await outputFor('status', [reported(901, 'LocalDisk')])).to.not.include('kubectl cslb plan');
    expect(await outputFor('plan', [reported(901, 'NoRoom')])).to.not.include('kubectl cslb why');
  });
});
