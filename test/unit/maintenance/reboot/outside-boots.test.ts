import { expect } from 'chai';
import {
  type ConditionUpdate,
  findCondition,
  withConditions,
} from '../../../../src/api/condition-updates.ts';
import type {
  MaintainedNode,
  NodeMaintenanceStatus,
} from '../../../../src/api/generated/node-maintenance.ts';
import type { StatusUpdate } from '../../../../src/api/status-store.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import {
  recordEarlyBoot,
  recordOutsideBoots,
  reportInterruptedGuests,
} from '../../../../src/maintenance/reboot/early-boots.ts';
import type { MaintenanceContext } from '../../../../src/maintenance/state/maintenance-context.ts';
import type { Inventory } from '../../../../src/proxmox/inventory/inventory.ts';
import { absentNode, cluster, guest, haService, node } from '../../../support/balancing/cluster-model.ts';

const NOW = Date.UTC(2026, 0, 4);
const minutesAgo = (minutes: number) => formatTime(NOW - minutes * 60_000);
const WAITING: MaintainedNode = { name: 'pve1', state: 'Waiting', since: minutesAgo(60) };
const DONE: MaintainedNode = { ...WAITING, state: 'Done', doneTime: minutesAgo(60) };
const STOPPED = guest(100, 'pve1', { status: 'stopped' });
const RUNNING = guest(100, 'pve1');
const complete = (status: string) => ({ conditions: [{ type: 'Complete', status }] });

interface Situation extends Partial<Cluster> {
  readonly action?: string;
  readonly entry?: MaintainedNode;
  readonly status?: object;
  readonly quorate?: boolean;
  readonly uptimeMinutes?: number;
  readonly isUnreachable?: boolean;
  /** The guests that ran when the node went down. */
  readonly interrupted?: readonly number[];
  /** What the node's tasks say about the start of guest 100. */
  readonly restart?: 'Starting' | 'LeftAlone';
  readonly hasOnboot?: boolean;
}

/** By default, pve1 has waited for an hour, and a boot ten minutes ago has left guest 100 down. */
function open(situation: Situation = {}) {
  const {
    action = 'Reboot',
    entry = WAITING,
    quorate = true,
    uptimeMinutes = 10,
    interrupted = [100],
  } = situation;
  const seen = { requests: 0, writes: 0, warnings: [] as string[] };
  const record = {
    object: { spec: { action } },
    status: { nodes: [entry], ...situation.status } as NodeMaintenanceStatus,
    async storeConditions(updates: readonly ConditionUpdate[], change: StatusUpdate<NodeMaintenanceStatus>) {
      seen.writes += 1;
      record.status = {
        ...change(record.status),
        conditions: withConditions(record.status.conditions, updates, 1, NOW),
      };
    },
  };
  const proxmox = {
    async readPower() {
      seen.requests += 1;
      if (situation.isUnreachable) throw new OperatorError('NodeUnreachable', 'No answer.');
      return { bootTime: NOW - uptimeMinutes * 60_000, shutdowns: [] };
    },
    seesAllGuests: async () => true,
    readInterruptedGuests: async () => interrupted,
    readRestarts: async () => new Map([[100, { kind: situation.restart }]]),
    startingWithNode: async (guests: readonly Guest[]) =>
      situation.hasOnboot ? guests.map(({ vmid }) => vmid) : [],
  };
  const announce = { leftDown: (message: string) => seen.warnings.push(message) };
  const context = { record, proxmox, announce, clock: { now: () => NOW } } as unknown as MaintenanceContext;
  const nodes = [node('pve2'), node('pve1', { uptimeSeconds: uptimeMinutes * 60 })];
  const inventory = {
    cluster: cluster({ nodes, guests: [STOPPED], ...situation }),
    quorate,
    proxmoxTime: NOW,
  } as Inventory;
  return {
    seen,
    checkAllNodes: () => recordOutsideBoots(context, inventory),
    checkNode: () => recordEarlyBoot(context, entry, inventory),
    refresh: () => reportInterruptedGuests(context, inventory),
    listed: () => record.status.interrupted,
    message: () => findCondition(record.status.conditions, 'GuestsInterrupted')?.message,
  };
}

describe("a boot outside a node's turn", () => {
  const unreachable = (outcome: string) => ({
    isUnreachable: true,
    status: { preview: { guests: [{ vmid: 100, outcome }] } },
  });

  for (const [title, situation] of Object.entries<Situation>({
    'the node waits': {},
    'the node has had its turn': { entry: DONE },
    'the cluster was unreachable during the round': { status: complete('Unknown') },
    'the node starts its guests, and this guest has no onboot': { restart: 'Starting' },
    'the guest is down despite onboot': { hasOnboot: true },
    'the node does not respond, and the guest ran at the preview': unreachable('Shutdown'),
  })) {
    it(`gets one warning that names only the interrupted guest if ${title}`, async () => {
      const world = open({ ...situation, guests: [STOPPED, { ...STOPPED, vmid: 101 }] });
      await world.checkAllNodes();
      expect(world.seen.warnings).to.have.length(1);
      await world.checkAllNodes();
      expect(world.listed()).to.deep.equal([100]);
      expect(world.message()).to.include('Guests of pve1 are down: 100');
      expect(world.seen.warnings).to.deep.equal([world.message()]);
    });
  }

  for (const [title, situation] of Object.entries<Situation>({
    'the maintenance only drains': { action: 'Drain' },
    'the node was given back in its turn': { status: { turn: { node: 'pve1' } } },
    'the node is being drained in a later round': { entry: { ...DONE, state: 'Draining' } },
    'the node needed no turn': { entry: { ...WAITING, state: 'Done' } },
    'the node is off': { uptimeMinutes: 0 },
    'the boot precedes the wait': { uptimeMinutes: 61 },
    'the boot precedes the round': { status: { roundTime: minutesAgo(9) } },
    'the maintenance is complete': { entry: DONE, status: complete('True') },
    'the cluster was unreachable after the round': { entry: DONE, status: complete('Unknown') },
    'the guest is on another node': { guests: [{ ...STOPPED, node: 'pve2' }] },
    'the guest is a template': { guests: [{ ...STOPPED, template: true }] },
    'HA manages the guest': { guests: [{ ...STOPPED, ha: haService() }] },
  })) {
    it(`causes no request and no warning if ${title}`, async () => {
      const world = open(situation);
      await world.checkAllNodes();
      expect(world.seen).to.deep.equal({ requests: 0, writes: 0, warnings: [] });
    });
  }

  for (const [title, situation] of Object.entries<Situation>({
    'the boot precedes the wait': { uptimeMinutes: 61 },
    'the maintenance was complete': { status: complete('True') },
    'only a guest from an earlier boot is down': { interrupted: [], status: { interrupted: [100] } },
    'a user has stopped the guest since': { restart: 'LeftAlone' },
    'the node is about to start the guest': { restart: 'Starting', hasOnboot: true },
    'the node does not respond, and the guest was stopped at the preview': unreachable('Offline'),
    'the node does not respond, and booted before the wait': {
      ...unreachable('Shutdown'),
      uptimeMinutes: 61,
    },
    'the node does not respond, and the guest has left it': {
      ...unreachable('Shutdown'),
      guests: [{ ...STOPPED, node: 'pve2' }, guest(101, 'pve1')],
    },
  })) {
    it(`is not reported at the start of the turn if ${title}`, async () => {
      const world = open(situation);
      await world.checkNode();
      expect(world.seen).to.deep.include({ writes: 0, warnings: [] });
    });
  }
});

describe('the report of interrupted guests', () => {
  const conditions = [{ type: 'GuestsInterrupted', status: 'True', message: 'Earlier.' }];
  const status = { interrupted: [100], conditions };
  const unreadable = (vmid: number) => [{ vmid, node: 'pve1', detail: 'it hangs' }];

  for (const [title, situation] of Object.entries<Situation>({
    'the guest runs': { guests: [RUNNING], nodes: [node('pve1'), absentNode('pve2', 'Unknown')] },
    'the guest is deleted': { guests: [], unreadable: unreadable(101) },
    'a new round has emptied the list': { status: { conditions } },
  })) {
    it(`ends without a warning once ${title}`, async () => {
      const world = open({ status, ...situation });
      await world.refresh();
      expect([world.listed(), world.message(), world.seen.warnings]).to.deep.equal([
        undefined,
        undefined,
        [],
      ]);
    });
  }

  it("says only that a guest may be down while its node's statistics are stale", async () => {
    const world = open({ status, guests: [RUNNING], nodes: [absentNode('pve1', 'Unknown')] });
    await world.refresh();
    expect(world.message()).to.include('may be down: 100');
  });

  it('remembers an unreadable guest, and does not call it down', async () => {
    const world = open({ status, guests: [], unreadable: unreadable(100) });
    await world.refresh();
    expect([world.listed(), world.message()]).to.deep.equal([[100], undefined]);
  });

  it('remembers an unreadable guest beside one that is down', async () => {
    const world = open({ status: { ...status, interrupted: [100, 101] }, unreadable: unreadable(101) });
    await world.refresh();
    expect(world.listed()).to.deep.equal([100, 101]);
  });

  for (const [title, situation] of Object.entries<Situation>({
    'without quorum': { status, quorate: false },
    'for a drain': { status, action: 'Drain' },
    'if no guest was interrupted': {},
  })) {
    it(`is not written ${title}`, async () => {
      const world = open(situation);
      await world.refresh();
      expect(world.seen.writes).to.equal(0);
    });
  }
});
