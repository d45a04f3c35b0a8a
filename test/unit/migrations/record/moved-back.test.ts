import { expect } from 'chai';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import {
  countMovesBack,
  guestsLeftAlone,
  type MovedBack,
} from '../../../../src/migrations/record/moved-back.ts';
import type { ListedMigration } from '../../../../src/proxmox/inventory/listed-migrations.ts';
import { cluster, guest, haService } from '../../../support/balancing/cluster-model.ts';

const NOW = Date.parse('2026-01-10T12:00:00Z');
const WEEK_MINUTES = 7 * 24 * 60;
const ago = (minutes: number) => NOW - minutes * 60_000;

function migration(minutes: number, traits: Partial<HistoryEntry> = {}): HistoryEntry {
  const move = { id: 'a', vmid: 100, type: 'qemu', name: 'web', source: 'pve1', target: 'pve2' } as const;
  return { ...move, outcome: 'Succeeded', message: '', endTime: formatTime(ago(minutes)), ...traits };
}

function entry(count: number, minutes: number, vmid = 100, user = 'terraform@pve'): MovedBack[number] {
  return { vmid, user, count, time: formatTime(ago(minutes)) };
}

interface Situation {
  readonly entries?: MovedBack;
  readonly own?: readonly HistoryEntry[];
  readonly others?: readonly HistoryEntry[];
  readonly node?: string;
  readonly task?: Partial<ListedMigration & { state: 'Succeeded' }>;
  readonly earlierTask?: Partial<ListedMigration & { state: 'Succeeded' }>;
  readonly maintenanceNode?: string;
}

/** By default, the policy moved guest 100 off pve1 30 minutes ago, and Terraform took it back 20 minutes later. */
function countIn({ entries = [], own = [migration(30)], others = [], node = 'pve1', ...seen }: Situation) {
  const { task = {}, earlierTask, maintenanceNode } = seen;
  const back = {
    vmid: 100,
    user: 'terraform@pve',
    source: 'pve2',
    target: node,
    state: 'Succeeded',
    startTime: ago(61),
    endTime: ago(10),
    cause: 'User',
  } as const;
  const listedMigrations = [task, earlierTask ?? []].flat().map((each) => ({ ...back, ...each }));
  const traits = maintenanceNode ? { ha: haService({ maintenanceNode }) } : {};
  const guests = [guest(100, node, traits)];
  const inventory = { cluster: cluster({ guests }), listedMigrations, proxmoxTime: NOW };
  return countMovesBack(entries, { own, others, inventory, recordedUser: 'cslb@pve' });
}

describe('the count of migrations that another user has undone', () => {
  const counted: Readonly<Record<string, readonly [Situation, number]>> = {
    'after the first move back': [{}, 1],
    'after a move back that was requested from HA directly': [{ task: { cause: 'Ha' } }, 1],
    'if the same move back is seen again': [{ entries: [entry(1, 10)] }, 1],
    'after a second move back': [{ entries: [entry(1, 90)] }, 2],
    'if the earlier moves back are a week old': [{ entries: [entry(2, WEEK_MINUTES)] }, 1],
  };
  for (const [title, [situation, count]] of Object.entries(counted)) {
    it(`is ${count} ${title}`, () => {
      expect(countIn(situation)).to.deep.equal([entry(count, 10)]);
    });
  }

  const ignored: Readonly<Record<string, Situation>> = {
    'a guest that was moved on to a third node': { node: 'pve3' },
    'a guest that the policy has never moved': { own: [] },
    'a guest whose migration failed': { own: [migration(30, { outcome: 'Failed' })] },
    'a guest that the policy moved over a week ago': { own: [migration(WEEK_MINUTES + 1)] },
    "a migration from before the policy's": { task: { endTime: ago(60) } },
    "a migration of the operator's own user": { task: { user: 'cslb@pve' } },
    "the policy's own task under an admin's name": { task: { user: 'root@pam', source: 'pve1' } },
    'a guest that a maintenance has moved since': {
      others: [migration(9, { source: 'pve2', target: 'pve1' })],
    },
    'a migration whose cause is unknown': { task: { cause: 'Unknown' } },
    'a guest that HA has taken along with another': { task: { cause: 'Companion' } },
    'a guest that HA has taken off a node in maintenance': { task: { cause: 'Ha' }, maintenanceNode: 'pve2' },
    'a guest that HA has brought from a third node': { task: { cause: 'Ha', source: 'pve3' } },
    'a guest that HA has returned after the maintenances of both nodes': {
      task: { cause: 'Ha' },
      earlierTask: { cause: 'Ha', source: 'pve1', endTime: ago(15) },
    },
    'an undone migration of a maintenance': { own: [], others: [migration(30)] },
  };
  for (const [title, situation] of Object.entries(ignored)) {
    it(`ignores ${title}`, () => {
      expect(countIn(situation)).to.deep.equal([]);
    });
  }
});

describe('the guests that a policy no longer moves', () => {
  it('do not include guests that were each moved back once', () => {
    expect(guestsLeftAlone([entry(1, 10, 100), entry(1, 10, 101)])).to.deep.equal([]);
  });

  it("are all guests of a user who has moved one back twice, but not another user's", () => {
    const entries = [entry(2, 10, 100), entry(1, 10, 101), entry(1, 10, 102, 'root@pam')];

    expect(guestsLeftAlone(entries).map(({ vmid }) => vmid)).to.deep.equal([100, 101]);
  });
});
