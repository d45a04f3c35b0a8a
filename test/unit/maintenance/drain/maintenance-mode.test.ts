import { expect } from 'chai';
import type { NodeMaintenanceSpec } from '../../../../src/api/generated/node-maintenance.ts';
import { MAINTENANCE_LIMITS } from '../../../../src/api/generated/status-limits.ts';
import { describeWait } from '../../../../src/api/wait.ts';
import type { ClusterNode, Guest } from '../../../../src/balancing/model/cluster.ts';
import { withNodesInMode } from '../../../../src/balancing/model/maintenance-mode.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import { fateOf } from '../../../../src/maintenance/drain/guest-fate.ts';
import { stuckGuests } from '../../../../src/maintenance/state/stuck-guests.ts';
import {
  absentNode,
  cluster,
  examined,
  guest,
  haService,
  NO_HA,
  node,
  volume,
} from '../../../support/balancing/cluster-model.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';
import { decidedDrain } from '../../../support/maintenance/decided-drain.ts';

interface Situation {
  readonly source?: ClusterNode;
  readonly guest?: Partial<Guest>;
  readonly nodes?: readonly string[];
  readonly nativeRebalancing?: boolean;
}

const IN_MODE = { ...node('pve1'), byRequest: true } as const;
const UNREAD = { ...absentNode('pve1', 'Maintenance'), byRequest: true } as const;
const HA_MOVING = { ...UNREAD, isHaMoving: true } as const;
const ha = haService();
const DEVICE = { examination: examined({ devices: ['hostpci0'] }) };
const STOPPED_HA = { status: 'stopped', ha: haService({ state: 'stopped' }) } as const;
const SKIPPED = "the plan's own reason";

/** Returns the remedies and the phrase for a guest on pve1 that the plan of a drain does not move. */
function stayOf({
  source = IN_MODE,
  nodes = ['pve1'],
  nativeRebalancing = false,
  ...situation
}: Situation): string {
  const subject = guest(101, 'pve1', { examination: examined(), ...situation.guest });
  const model = cluster({
    nodes: [source, node('pve2')],
    guests: [subject],
    ha: { ...NO_HA, nativeRebalancing },
  });
  const spec = { action: 'Drain', nodes } as NodeMaintenanceSpec;
  const scope = {
    spec,
    haOnReboot: 'Freeze',
    index: indexCluster(model, optimize({ placement: { drainNodes: ['pve1'] } })),
    degradedNodes: [],
    drainCommand: 'cslb drain pve1',
  } as const;
  const fate = fateOf(subject, { block: 'Locked', reason: SKIPPED }, scope);
  return fate.kind === 'Stays' ? `${fate.stay.remedies.join()}: ${fate.stay.phrase}` : fate.kind;
}

describe("a guest that a drain leaves on a node in HA's maintenance mode", () => {
  const WAITS_FOR_HA = /^Wait: HA first moves its own guests off pve1/;
  const NEEDS_OWN_DRAIN = /^ActOnGuests: only a maintenance of pve1 alone .*`cslb drain pve1`/;
  const WAITS_AS_USUAL = new RegExp(`^Wait: ${SKIPPED}$`);
  const BOTH = ['pve1', 'pve2'];

  for (const [title, situation, expected] of [
    [
      'is named with its target if HA keeps failing to move it',
      { source: HA_MOVING, guest: { ha: haService({ target: 'pve2', isMoveFailing: true }) } },
      /^ActOnGuests: .*pve2/,
    ],
    [
      'waits for HA if HA manages it, whatever the maintenance selects',
      { source: HA_MOVING, guest: { ha }, nodes: BOTH },
      WAITS_FOR_HA,
    ],
    ['waits for HA if it has no HA', { source: HA_MOVING }, WAITS_FOR_HA],
    [
      'needs a drain of that node alone, even while HA moves others',
      { source: HA_MOVING, nodes: BOTH },
      NEEDS_OWN_DRAIN,
    ],
    [
      'needs a drain of that node alone if HA has left it there',
      { guest: { ha }, nodes: BOTH },
      NEEDS_OWN_DRAIN,
    ],
    ["waits while the node's statistics are missing", { source: UNREAD }, /^Wait: the node is Maintenance$/],
    ['waits as usual if it is free to move', { guest: { ha } }, WAITS_AS_USUAL],
    ['waits as usual during a backup', { guest: { ha, lock: 'backup' } }, WAITS_AS_USUAL],
    [
      'is advised to stop if HA has no other node for it',
      { guest: { ha, ...DEVICE } },
      /HA has no other node for it.*--state stopped/,
    ],
    ['names only its device if it has no HA', { guest: DEVICE }, /^(?!.*HA has no other node).*hostpci0/],
    [
      'names only its device if HA keeps it stopped',
      { guest: { ...STOPPED_HA, ...DEVICE } },
      /^(?!.*HA has no other node).*hostpci0/,
    ],
    [
      'is advised to copy its local disk if HA keeps it stopped',
      {
        guest: {
          ...STOPPED_HA,
          examination: examined({ volumes: [volume({ local: true, replicated: false })] }),
        },
      },
      /^CopyLocalDisks/,
    ],
    [
      'is left to its owner if it is stopped, and HA balances its guests itself',
      { guest: STOPPED_HA, nativeRebalancing: true },
      /^ActOnGuests: .*balances its guests itself/,
    ],
  ] as const)
    it(title, () => expect(stayOf(situation)).to.match(expected));
});

describe("the message of a node that HA's maintenance mode keeps from a rolling reboot", () => {
  it('has room for the command that drains the node, although its guests have long names', () => {
    const why = {
      reason: 'GuestsLeft',
      message: stayOf({ nodes: ['*'] }),
      stalled: true,
      remedies: [],
    } as const;
    const guests = [1, 2, 3, 4, 5, 6].map((at) => ({ vmid: 100_000_000 + at, name: 'a'.repeat(63), why }));
    const wait = stuckGuests('pve1', guests, 'cslb') ?? expect.fail();
    expect(describeWait(wait).slice(0, MAINTENANCE_LIMITS['nodes[].message'])).to.include(
      '`cslb drain pve1`',
    );
  });
});

describe("a maintenance of a node in HA's maintenance mode", () => {
  const source = { ...UNREAD, stats: IN_MODE.stats };
  const model = cluster({
    nodes: [source, node('pve2'), node('pve3')],
    guests: [guest(101, 'pve1', { examination: examined() })],
  });
  const planner: typeof makePlan = (given, settings) => makePlan(withNodesInMode(given, settings), settings);

  for (const [nodes, vmids] of [
    [['pve1'], [101]],
    [['*'], []],
  ] as const)
    it(`plans ${vmids.length} of 1 migrations if it selects ${nodes}`, async () => {
      const { drain } = await decidedDrain(model, { spec: { nodes: [...nodes] }, planner });
      expect(drain.plan.migrations.map(({ vmid }) => vmid)).to.deep.equal(vmids);
    });
});
