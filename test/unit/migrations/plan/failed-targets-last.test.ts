import { expect } from 'chai';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import type { Cluster } from '../../../../src/balancing/model/cluster.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { NO_OTHER_MIGRATIONS } from '../../../../src/migrations/migration-context.ts';
import { planFailedTargetsLast } from '../../../../src/migrations/plan/failed-targets-last.ts';
import { historyOf, type MigrationHistory } from '../../../../src/migrations/plan/planning-input.ts';
import { cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';
import { inventoryAt } from '../../../support/policies/watch-entries.ts';

const INVENTORY = inventoryAt(0, {});
const DRAIN = optimize({ placement: { drainNodes: ['pve1'] }, relieveAbove: { cpu: 0.9, memory: 0.9 } });
const CLUSTER = cluster({
  nodes: [
    node('pve1', { memoryUsedGib: 10 }),
    node('pve2', { memoryUsedGib: 50 }),
    node('pve3', { memoryUsedGib: 10 }),
  ],
  guests: [guest(100, 'pve1', { memoryBytes: gib(10), memoryMaxBytes: gib(10) })],
});

const timeBefore = (hours: number) => formatTime(INVENTORY.proxmoxTime - hours * 3_600_000);

function ended(
  vmid: number,
  target: string,
  outcome: HistoryEntry['outcome'],
  hoursAgo: number,
): HistoryEntry {
  const move = {
    id: `${vmid}-${hoursAgo}`,
    vmid,
    type: 'qemu',
    name: 'web',
    source: 'pve1',
    target,
  } as const;
  return { ...move, outcome, message: '', memory: '10Gi', endTime: timeBefore(hoursAgo) };
}

/** Plans the drain after these migrations, which are newest first. All of those to pve3 have failed. */
async function targetsAfter(migrations: readonly HistoryEntry[]): Promise<readonly string[]> {
  const failed = migrations.filter(({ target }) => target === 'pve3');
  const failingTargets = [{ node: 'pve3', failures: failed.length, since: failed[0]?.endTime ?? '' }];
  return await targetsOfDrain(
    CLUSTER,
    historyOf({ history: migrations, failingTargets }, NO_OTHER_MIGRATIONS),
  );
}

async function targetsOfDrain(model: Cluster, history: MigrationHistory): Promise<readonly string[]> {
  const plan = await planFailedTargetsLast(model, { history, inventory: INVENTORY }, async (open) =>
    makePlan(open, DRAIN),
  );
  return plan.migrations.map(({ target }) => target);
}

describe('the target of VM 100, for which pve3 has more room than pve2,', () => {
  const failure = (vmid: number, hoursAgo: number) => ended(vmid, 'pve3', 'Failed', hoursAgo);
  for (const [situation, migrations, target] of [
    ['one other guest has failed to reach pve3', [failure(101, 2)], 'pve3'],
    ['VM 100 has failed to reach pve3', [failure(100, 2)], 'pve2'],
    [
      'VM 100 has failed to reach pve3, and another guest has moved to pve2 since',
      [ended(101, 'pve2', 'Succeeded', 1), failure(100, 2)],
      'pve2',
    ],
    ['two other guests failed to reach pve3 23 hours ago', [failure(101, 23), failure(102, 23)], 'pve2'],
    ['two other guests failed to reach pve3 25 hours ago', [failure(101, 25), failure(102, 25)], 'pve3'],
  ] as const) {
    it(`is ${target} if ${situation}`, async () => {
      expect(await targetsAfter(migrations)).to.deep.equal([target]);
    });
  }
});

const failingTarget = (node: string, failures: number) => ({ node, failures, since: timeBefore(3) });

describe('a drain whose two targets have both failed repeatedly', () => {
  it('avoids only the target with more failures', async () => {
    const model = cluster({
      nodes: [node('pve1', { memoryUsedGib: 20 }), node('pve2'), node('pve3')],
      guests: [100, 101].map((vmid) =>
        guest(vmid, 'pve1', { memoryBytes: gib(10), memoryMaxBytes: gib(10) }),
      ),
    });
    const targetsWith = (...failingTargets: ReturnType<typeof failingTarget>[]) =>
      targetsOfDrain(model, historyOf({ failingTargets }, NO_OTHER_MIGRATIONS));
    expect(await targetsWith()).to.have.members(['pve2', 'pve3']);
    expect(await targetsWith(failingTarget('pve2', 3), failingTarget('pve3', 2))).to.deep.equal([
      'pve3',
      'pve3',
    ]);
  });
});

describe('the target of VM 100, after two failures to reach pve3,', () => {
  const failingTargets = [failingTarget('pve3', 2)];
  const HISTORIES = {
    'the drain': historyOf({ failingTargets }, NO_OTHER_MIGRATIONS),
    'another owner': historyOf({}, { ...NO_OTHER_MIGRATIONS, failingTargets }),
  };
  const ROOMY = { memoryUsedGib: 10 };
  const BUSY = { memoryUsedGib: 10, cpuUsedShare: 0.85 };
  const FULL = { memoryUsedGib: 83 };
  for (const [owner, situation, pve2, pve3, target] of [
    ['another owner', 'pve2 has room for it', { memoryUsedGib: 30 }, ROOMY, 'pve2'],
    ['another owner', 'it would overload the CPUs of pve2', BUSY, ROOMY, 'pve3'],
    ['another owner', 'it would overfill the memory of pve2', FULL, ROOMY, 'pve3'],
    [
      'another owner',
      'it would overload the CPUs of either node',
      { ...BUSY, cpuUsedShare: 0.87 },
      BUSY,
      'pve2',
    ],
    ['another owner', 'it would overfill either node', { memoryUsedGib: 84 }, FULL, 'pve2'],
    [
      'another owner',
      'it would overfill pve2, but only overload the CPUs of pve3',
      { ...BUSY, ...FULL },
      BUSY,
      'pve3',
    ],
    ['the drain', 'it overloads the CPUs of pve2', BUSY, ROOMY, 'pve2'],
  ] as const) {
    it(`is ${target} if ${owner} had those failures, and ${situation}`, async () => {
      const model = cluster({
        nodes: [
          node('pve1', { memoryUsedGib: 10, cpuUsedShare: 0.125 }),
          node('pve2', pve2),
          node('pve3', pve3),
        ],
        guests: [guest(100, 'pve1', { memoryBytes: gib(10), memoryMaxBytes: gib(10), cpuUsedShare: 1 })],
      });
      expect(await targetsOfDrain(model, HISTORIES[owner])).to.deep.equal([target]);
    });
  }
});

describe("a drain's first plan, which sends VM 100 to pve3,", () => {
  async function plansMade(record: Parameters<typeof historyOf>[0], model = CLUSTER) {
    const plans: Plan[] = [];
    const request = { history: historyOf(record, NO_OTHER_MIGRATIONS), inventory: INVENTORY };
    const chosen = await planFailedTargetsLast(model, request, async (open) => {
      plans.push(makePlan(open, DRAIN));
      return plans.at(-1) as Plan;
    });
    return { count: plans.length, targets: chosen.migrations.map(({ target }) => target) };
  }

  it('is the only one if just another target has failed repeatedly', async () => {
    expect(await plansMade({ failingTargets: [failingTarget('pve2', 2)] })).to.deep.equal({
      count: 1,
      targets: ['pve3'],
    });
  });

  it('stays if VM 100 has reached pve3 before, and only another guest has failed once', async () => {
    const history = [ended(101, 'pve3', 'Failed', 1), ended(100, 'pve3', 'Succeeded', 2)];
    const { targets } = await plansMade({ history, failingTargets: [failingTarget('pve3', 1)] });
    expect(targets).to.deep.equal(['pve3']);
  });

  it('is the only one if its guests have failed only on a target whose failures are forgotten', async () => {
    const guests = [100, 101].map((vmid) =>
      guest(vmid, 'pve1', { memoryBytes: gib(10), memoryMaxBytes: gib(10) }),
    );
    const model = cluster({
      nodes: [node('pve1', { memoryUsedGib: 20 }), node('pve2'), node('pve3')],
      guests,
    });
    const history = [100, 101].map((vmid) => ended(vmid, 'pve2', 'Failed', 30));
    expect((await plansMade({ history, failingTargets: [failingTarget('pve3', 1)] }, model)).count).to.equal(
      1,
    );
  });

  it('stays if pve3 has failed repeatedly, but no other node has room', async () => {
    const model = { ...CLUSTER, nodes: CLUSTER.nodes.filter(({ name }) => name !== 'pve2') };
    expect((await plansMade({ failingTargets: [failingTarget('pve3', 2)] }, model)).targets).to.deep.equal([
      'pve3',
    ]);
  });
});
