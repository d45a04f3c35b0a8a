import { expect } from 'chai';
import { whyNoLongerPossible } from '../../../src/balancing/constraints/recheck.ts';
import type { Guest } from '../../../src/balancing/model/cluster.ts';
import { NO_PLACEMENT } from '../../../src/balancing/model/placement.ts';
import type { BalanceSettings, PlannedMigration } from '../../../src/balancing/model/plan.ts';
import { type ClusterIndex, indexCluster } from '../../../src/balancing/rules/cluster-index.ts';
import { haNodeBlock } from '../../../src/balancing/rules/ha-placement.ts';
import { settings } from '../../support/balancing/cluster-model.ts';
import {
  type HaRecordedGuest,
  type HaRecording,
  readHaRecordings,
  splitRequest,
  vmidOf,
} from '../../support/proxmox-api/ha-verdicts.ts';
import { inventoryOf, type Responses } from '../../support/proxmox-api/recorded-inventory.ts';

const GIB = 2 ** 30;

/** Returns settings that allow the move. Stopped guests and their groups only leave drained nodes. */
function policyFor({ vmid, node }: Guest, index: ClusterIndex): BalanceSettings {
  const moved = [vmid, ...index.movesWith(vmid)];
  const drainNodes = moved.some((each) => index.guest(each)?.status === 'stopped') ? [node] : [];
  return settings({
    strategy: 'Optimize',
    containers: 'Restart',
    placement: { ...NO_PLACEMENT, drainNodes },
  });
}

interface Request {
  readonly guest: Guest;
  readonly target: string;
  /** All guests that HA moved. */
  readonly moved: readonly number[];
  readonly index: ClusterIndex;
}

/** Migrations that HA would accept and not undo, but that the planner avoids. */
const CAUTION: readonly { readonly why: string; applies(request: Request): boolean }[] = [
  {
    why: 'HA gathers a group from several nodes by one request. A plan weighs one node that is relieved, and records one.',
    applies: ({ moved, index }) => new Set(moved.map((each) => index.guest(each)?.node)).size > 1,
  },
  {
    why: 'A group on two nodes comes together where most of it is. If both parts might move, a plan could swap them.',
    applies: ({ guest, target, moved, index }) => {
      const joined = index
        .partnersOf(guest.vmid)
        .filter((partner) => index.isOnOrMigratingTo(partner, target));
      return joined.length > 0 && joined.length <= moved.length;
    },
  },
  {
    why: 'HA asks for the right node only when it starts a guest. One that leaves a drained node goes there at once, if it can.',
    applies: ({ guest, target, index }) =>
      guest.status === 'stopped' && haNodeBlock(guest, target, index) !== undefined,
  },
  {
    why: 'HA does not count a guest that it is to ignore. Rules that name it hold again once that is over.',
    applies: ({ moved, target, index }) =>
      moved
        .flatMap((each) => index.rulesOf(each))
        .filter((rule) => rule.kind === 'ResourceAffinity' && rule.affinity === 'Negative')
        .some(({ vmids }) =>
          vmids.some((each) => index.guest(each)?.ha === undefined && index.isOnOrMigratingTo(each, target)),
        ),
  },
];

describe('What the planner expects of HA', () => {
  it('is what HA did with every recorded request, but for cautious exceptions', async () => {
    for (const recording of readHaRecordings()) {
      const { cluster } = await inventoryOf(responsesOf(recording));
      const index = indexCluster(cluster, settings());
      for (const [request, verdict] of Object.entries(recording.requests)) {
        const { sid, target } = splitRequest(request);
        const moved = (verdict.moved ?? [sid]).map(vmidOf);
        const guest = index.guest(vmidOf(sid));
        if (!guest) throw new Error(`no guest ${sid}`);
        const migration = migrationOf(guest, target, index);
        const why = whyNoLongerPossible(migration, cluster, policyFor(guest, index));
        const what = `${request} of ${JSON.stringify(recording)}: ${why ?? 'allowed'}`;
        if (why === undefined) {
          expect(verdict.verdict, what).to.equal('stays');
          expect(
            [migration, ...migration.companions].map(({ vmid }) => vmid),
            what,
          ).to.have.members(moved);
        } else if (verdict.verdict === 'stays') {
          const isCaution = CAUTION.some(({ applies }) => applies({ guest, target, moved, index }));
          expect(isCaution, what).to.equal(true);
        }
      }
    }
  });
});

function migrationOf(guest: Guest, target: string, index: ClusterIndex): PlannedMigration {
  const companions = index.movesWith(guest.vmid).flatMap((each) => index.guest(each) ?? []);
  return { ...guest, source: guest.node, target, companions, reason: '' };
}

/** The recording as the API would show it. */
function responsesOf({ nodes, guests, rules }: HaRecording): Responses {
  const states = Object.entries(nodes).map(
    ([node, state]) => [node, state === 'offline' ? 'unknown' : state] as const,
  );
  return {
    '/cluster/resources': [
      ...states.map(([node, hastate]) => ({
        id: `node/${node}`,
        type: 'node',
        node,
        status: hastate === 'unknown' ? 'offline' : 'online',
        hastate,
        uptime: 1_000_000,
        cpu: 0.1,
      })),
      ...Object.entries(guests).map(([sid, guest]) => ({
        type: sid.startsWith('vm') ? 'qemu' : 'lxc',
        vmid: vmidOf(sid),
        node: guest.node,
        status: isRunning(guest) ? 'running' : 'stopped',
        hastate: serviceState(guest),
        uptime: 1_000_000,
        cpu: 0.1,
        maxcpu: 1,
        mem: GIB,
        maxmem: GIB,
      })),
    ],
    ...Object.fromEntries(states.map(([node]) => [`/nodes/${node}/status`, NODE_STATUS])),
    '/cluster/ha/resources': Object.entries(guests).map(([sid, { failback, state }]) => ({
      sid,
      failback,
      state,
    })),
    '/cluster/ha/rules': rules,
    '/cluster/ha/status/manager_status': {
      manager_status: {
        node_status: Object.fromEntries(states),
        service_status: Object.fromEntries(
          Object.entries(guests).map(([sid, guest]) => [
            sid,
            { node: guest.node, state: serviceState(guest) },
          ]),
        ),
      },
    },
  };
}

const NODE_STATUS = {
  uptime: 1_000_000,
  pveversion: 'pve-manager/9.2.11/0123456789abcdef',
  cpuinfo: { cpus: 16, cores: 16, sockets: 1 },
  memory: { total: 512 * GIB, used: 16 * GIB, free: 496 * GIB },
  loadavg: ['1.00', '1.00', '1.00'],
};

function isRunning({ state = 'started' }: HaRecordedGuest): boolean {
  return state !== 'stopped' && state !== 'disabled';
}

function serviceState(guest: HaRecordedGuest): string {
  return guest.state === 'ignored' || isRunning(guest) ? (guest.state ?? 'started') : 'stopped';
}
