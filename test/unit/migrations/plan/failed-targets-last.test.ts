import { expect } from 'chai';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { planFailedTargetsLast } from '../../../../src/migrations/plan/failed-targets-last.ts';
import { NO_HISTORY } from '../../../../src/migrations/plan/planning-input.ts';
import { cluster, gib, guest, node } from '../../../support/balancing/cluster-model.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';
import { inventoryAt } from '../../../support/policies/watch-entries.ts';

const INVENTORY = inventoryAt(0, {});
const DRAIN = optimize({ placement: { drainNodes: ['pve1'] } });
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
  const history = { ...NO_HISTORY, ended: migrations, failingTargets };
  const plan = await planFailedTargetsLast(CLUSTER, { history, inventory: INVENTORY }, async (open) =>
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
