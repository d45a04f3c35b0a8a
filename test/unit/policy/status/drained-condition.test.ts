import { expect } from 'chai';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import type { Activity } from '../../../../src/policy/status/activity.ts';
import { drainedCondition } from '../../../../src/policy/status/drained-condition.ts';
import { absentNode, cluster, guest, node } from '../../../support/balancing/cluster-model.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

interface Situation {
  readonly drain: readonly string[];
  readonly nodes?: Cluster['nodes'];
  readonly guests?: readonly Guest[];
  readonly unreadable?: Cluster['unreadable'];
  readonly incoming?: Cluster['incoming'];
  readonly strategy?: 'Cslb' | 'Optimize';
  readonly activity?: Activity;
  readonly seesAllGuests?: boolean;
}

/** Returns the condition as `True Drained: the message`, for a cluster in which pve1 has a guest. */
function drainedIn(situation: Situation): string {
  const { drain, nodes = [], guests = [], strategy = 'Optimize', activity = { kind: 'Acting' } } = situation;
  const { seesAllGuests = true } = situation;
  const others = ['pve1', 'pve2', 'pve3'].filter((name) => !nodes.some((each) => each.name === name));
  const model = cluster({
    nodes: [...others.map((name) => node(name)), ...nodes],
    guests: [guest(101, 'pve1'), ...guests],
    unreadable: situation.unreadable ?? [],
    incoming: situation.incoming ?? [],
  });
  const plan = makePlan(model, optimize({ strategy, placement: { drainNodes: drain } }));
  const spec = policySpec({ strategy, placement: { drainNodes: drain } });
  const update = drainedCondition({ spec, cluster: model, seesAllGuests, plan, activity });
  return update.status === 'Absent' ? 'Absent' : `${update.status} ${update.reason}: ${update.message}`;
}

const CASES: Readonly<Record<string, readonly [Situation, string]>> = {
  'a policy without drainNodes': [{ drain: [] }, 'Absent'],
  'empty nodes': [{ drain: ['pve2', 'pve3'] }, 'True Drained: No guest is left on pve2, pve3.'],
  'guests that can leave': [
    { drain: ['pve3'], guests: [guest(301, 'pve3'), guest(302, 'pve3', { status: 'stopped' })] },
    'False GuestsLeft: pve3 still has 2 guests. The drain is under way.',
  ],
  'guests that cannot leave': [
    {
      drain: ['pve2', 'pve3'],
      guests: [
        guest(201, 'pve2', { lock: 'backup' }),
        guest(301, 'pve3', { status: 'paused' }),
        guest(302, 'pve3'),
      ],
    },
    'False GuestsLeft: pve2 still has 1 guest, pve3 still has 2 guests. These cannot leave now: 201 (locked (backup)); 301 (not running but paused).',
  ],
  'a suspended policy': [
    { drain: ['pve3'], guests: [guest(301, 'pve3')], activity: { kind: 'Suspended' } },
    'False GuestsLeft: pve3 still has 1 guest. The policy is suspended: nothing migrates until it is resumed.',
  ],
  'a strategy that does not drain': [
    { drain: ['pve3'], guests: [guest(301, 'pve3')], strategy: 'Cslb' },
    'False GuestsLeft: pve3 still has 1 guest. The strategy Cslb does not drain nodes: set spec.strategy to Optimize.',
  ],
  'a template': [
    { drain: ['pve3'], guests: [guest(900, 'pve3', { template: true, status: 'stopped' })] },
    'True Drained: No guest is left on pve3. Templates do not count: 900 on pve3.',
  ],
  'a guest that is migrating to the node': [
    { drain: ['pve3'], incoming: [{ node: 'pve3', vmid: 101, bytes: 1 }] },
    'False GuestsLeft: pve3 still has 1 guest. These cannot leave now: 101 (a migration may bring it there).',
  ],
  'a guest that has just arrived': [
    {
      drain: ['pve3'],
      guests: [guest(301, 'pve3')],
      incoming: [{ node: 'pve3', vmid: 301, bytes: 1 }],
    },
    'False GuestsLeft: pve3 still has 1 guest. The drain is under way.',
  ],
  'a guest that cannot be read': [
    { drain: ['pve3'], unreadable: [{ vmid: 301, node: 'pve3', detail: 'it is odd' }] },
    'False GuestsLeft: pve3 still has 1 guest. These cannot leave now: 301 (could not be read: it is odd).',
  ],
  'a guest whose node is unknown': [
    { drain: ['pve3'], unreadable: [{ vmid: 301, node: '', detail: 'it is odd' }] },
    'Unknown DataIncomplete: Not known: where guest 301 is (it is odd).',
  ],
  'a node without statistics': [
    { drain: ['pve2', 'pve3'], nodes: [absentNode('pve3', 'Unknown')] },
    'Unknown DataIncomplete: Not known: node pve3 (the node is Unknown).',
  ],
  'a token that cannot see all guests': [
    { drain: ['pve3'], seesAllGuests: false },
    'Unknown DataIncomplete: Not known: guests that the credentials may not see (they lack VM.Audit on /vms or have the role NoAccess, or their privileges could not be read).',
  ],
  'a node that is off and empty': [
    { drain: ['pve3'], nodes: [absentNode('pve3', 'Offline')] },
    'True Drained: No guest is left on pve3.',
  ],
  'a node that went off with its guests': [
    {
      drain: ['pve3'],
      nodes: [absentNode('pve3', 'Offline')],
      guests: [guest(301, 'pve3', { status: 'unknown' })],
    },
    'False GuestsLeft: pve3 still has 1 guest. These cannot leave now: 301 (its node is offline).',
  ],
  'a node name in the wrong case, even beside a correct name': [
    { drain: ['pve2', 'PVE3'], guests: [guest(301, 'pve3')] },
    'False NodeNotFound: The cluster has no node PVE3 (did you mean pve3?).',
  ],
  'a pattern that matches nothing': [
    { drain: ['old-*'] },
    'False NodeNotFound: The cluster has no node old-*.',
  ],
};

describe('the condition Drained', () => {
  for (const [what, [situation, expected]] of Object.entries(CASES)) {
    it(`is ${expected.split(' ')[0]} for ${what}`, () => {
      expect(drainedIn(situation)).to.equal(expected);
    });
  }

  it('names the most frequent reasons with their guests if there are many reasons', () => {
    const locks = ['rollback', 'backup', 'clone', 'snapshot', 'backup', 'backup'];
    const guests = locks.map((lock, index) => guest(301 + index, 'pve3', { lock }));
    expect(drainedIn({ drain: ['pve3'], guests })).to.match(
      /^False GuestsLeft: pve3 still has 6 guests\. These cannot leave now: 302, 305, 306 \(locked \(backup\)\); 301 .*; 303 .*; and others, see status\.plan\.blocked\.$/,
    );
  });
});
