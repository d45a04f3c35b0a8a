import { expect } from 'chai';
import { findCondition } from '../../../../src/api/condition-updates.ts';
import { POLICY_LIMITS } from '../../../../src/api/generated/status-limits.ts';
import { currentLoads, currentPlacement } from '../../../../src/balancing/load/average-load.ts';
import { packLoads } from '../../../../src/balancing/load/load-history.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { NO_HISTORY, planningInput } from '../../../../src/migrations/plan/planning-input.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import type { Inventory } from '../../../../src/proxmox/inventory/inventory.ts';
import { guest, node } from '../../../support/balancing/cluster-model.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import {
  BALANCED,
  type Evaluated,
  EXHAUSTED,
  MOVING,
  NOW,
  reported,
} from '../../../support/policies/reported-findings.ts';

const ACTING = { kind: 'Acting' } as const;
const CONFLICT = { kind: 'Conflict', subject: "rule 'db'", reason: 'contradicts itself' } as const;
const UNMATCHED = { kind: 'Unmatched', subject: 'tags', reason: 'matches no guest' } as const;
const UNAVAILABLE = {
  nodes: [node('pve1'), { ...node('pve2'), noGuestsReason: 'accepts no guests for an hour' }],
};
const STORED = { id: '1-old', migrationCount: 1, migrations: MOVING.plan.migrations };
const KEPT = { ...STORED, keptUntil: formatTime(NOW) };

describe('status.evaluation', () => {
  const evaluation = (given: Evaluated) => reported(given).status.evaluation;

  it('has only the result if the cluster is balanced, awaits its CPU history, or is unreadable', () => {
    const unreadable = { result: { kind: 'Undecided', reason: 'No node responds' } } as const;
    expect(evaluation({ made: BALANCED, plan: unreadable })).to.deep.equal({ result: 'Undecided' });
    expect(evaluation({ made: BALANCED })).to.deep.equal({ result: 'Balanced' });
    expect(evaluation({ made: BALANCED, plan: { cpuSpread: 'Unknown' } })).to.deep.equal({
      result: 'Undecided',
    });
  });

  it('keeps the time at which the imbalance began', () => {
    const earlier = { imbalancedSince: formatTime(NOW - 60_000) };
    expect(evaluation({})).to.include({ imbalancedSince: formatTime(NOW) });
    expect(evaluation({ before: { evaluation: earlier } })).to.include(earlier);
  });

  for (const [field, given] of Object.entries({
    ruleConflict: { plan: { problems: [CONFLICT] } },
    unmatchedExclusions: { plan: { problems: [UNMATCHED] } },
    violations: { plan: { violations: [CONFLICT] } },
    strategyFault: { plan: { advice: { fault: 'Optimize would help.' } } },
    helpfulPermissions: { plan: { impasse: { remedy: 'Add memory.' } } },
    notDrained: { spec: { strategy: 'Optimize', placement: { drainNodes: ['pve1'] } } },
  })) {
    it(`has ${field} only with that finding`, () => {
      expect(evaluation(given as Evaluated)).to.have.property(field);
      expect(evaluation({})).to.not.have.property(field);
    });
  }

  it('has no helpfulPermissions if the trial plans have failed', () => {
    const impasse = { remedy: 'Add memory.', isUntried: true } as const;
    expect(evaluation({ plan: { impasse } })).to.not.have.property('helpfulPermissions');
  });

  it('has the texts of a plan that waits, but not of a plan that starts', () => {
    expect(evaluation({ cluster: UNAVAILABLE })).to.include.keys('summary', 'remarks', 'warnings');
    expect(evaluation({ cluster: UNAVAILABLE, activity: ACTING })).to.have.keys('result', 'imbalancedSince');
  });
});

describe('status.activity', () => {
  for (const [stored, situation, given] of [
    ['Migrating', 'a plan starts', { activity: ACTING }],
    ['Idle', 'the plan is empty', { activity: ACTING, made: BALANCED }],
    ['Idle', 'a refresh has made the plan', { activity: { kind: 'AwaitingEvaluation', due: NOW } }],
    ['DryRun', 'the plan is only shown', {}],
  ] as const) {
    it(`is ${stored} if ${situation}`, () => {
      expect(reported(given).status.activity).to.equal(stored);
    });
  }
});

describe("a policy's conditions", () => {
  const delay = { reason: 'a guest is locked', advice: 'Unlock it.' };
  const basis = { relieves: [{ node: 'pve1', resource: 'cpu' }] };
  const relief = (plan?: object) => ({ proposal: { basis, statusFields: { plan } } });
  const outside = { activity: { kind: 'OutsideWindow', opens: NOW } } as const;
  const time = formatTime(NOW);
  const harmed = { vmid: 200, type: 'qemu', node: 'pve2', state: 'Stopped', since: time, harmTime: time };
  const watch = { possiblyHarmedGuests: [harmed] };
  const unmatched = { plan: { problems: [UNMATCHED] } };

  for (const [text, situation, shown, hidden] of [
    [
      'is on hold',
      'a delayed plan that is neither approved nor kept',
      [{ proposal: { delay } }],
      [{}, { proposal: { delay, approved: true } }, { proposal: { delay, isKept: true } }],
    ],
    [
      'Unlock it.',
      'a delayed plan without an approval',
      [{ proposal: { delay } }],
      [{ proposal: { delay, approved: true } }],
    ],
    [
      'will run even if the shortage ends',
      'a stored relief that awaits a window',
      [relief(KEPT), { ...relief(STORED), ...outside }],
      [relief(STORED), { ...relief(), ...outside }],
    ],
    [
      'balancing goes on',
      'a policy that does not pause',
      [{ watch }],
      [{ watch, activity: { kind: 'Watching', until: NOW } }],
    ],
    [
      'pve2 accepts no guests',
      'a node that the impasse does not name',
      [{ cluster: UNAVAILABLE }],
      [{ cluster: UNAVAILABLE, plan: { impasse: { remedy: 'Wait.', awaitedTarget: 'pve2' } } }],
    ],
    ['matches no guest', 'the operator', [unmatched], [{ ...unmatched, runner: 'Command' }]],
  ] satisfies [string, string, Evaluated[], Evaluated[]][]) {
    it(`say "${text}" only for ${situation}`, () => {
      for (const given of shown) expect(reported(given).ready).to.include(text);
      for (const given of hidden) expect(reported(given).ready).to.not.include(text);
    });
  }

  it('call the list of displaced guests full only at its limit', () => {
    function messageFor(length: number) {
      const displaced = Array.from({ length }, (_, vmid) => ({ vmid, home: 'pve1', ties: ['BackupJob'] }));
      const cluster = { guests: [guest(0, 'pve2')] };
      return findCondition(reported({ cluster, before: { displaced } }).status.conditions, 'GuestsDisplaced')
        ?.message;
    }
    expect(messageFor(POLICY_LIMITS.displaced)).to.include('is full');
    expect(messageFor(POLICY_LIMITS.displaced - 1)).to.not.include('is full');
  });
});

describe('an evaluation', () => {
  const announcements = (given: Evaluated) => Object.keys(reported(given).announced);

  it('announces no balance while a guest is unreadable', () => {
    const unreadable = [{ vmid: 101, node: 'pve1', detail: 'Proxmox reports no statistics for it' }];
    expect(announcements({ made: BALANCED, cluster: { unreadable } })).to.deep.equal([]);
  });

  for (const [names, given] of [
    [['planned'], {}],
    [['balanced'], { made: BALANCED }],
    [['exhausted'], { made: EXHAUSTED }],
    [['planned', 'ruleConflict'], { plan: { problems: [CONFLICT] } }],
    [['unmatchedExclusions', 'planned'], { plan: { problems: [UNMATCHED] } }],
  ] as const) {
    it(`announces ${names.join(' and ')} once, and not again after a restart`, () => {
      const before = { ...reported(given).status, plan: STORED };
      expect(announcements(given)).to.deep.equal(names);
      expect(announcements({ ...given, before })).to.deep.equal([]);
    });
  }

  it('announces nothing when a rule conflict or an unmatched exclusion ends', () => {
    const { status } = reported({ plan: { problems: [CONFLICT, UNMATCHED] } });
    expect(announcements({ before: { ...status, plan: STORED } })).to.deep.equal([]);
  });

  it('repeats a known plan only if a command has kept it for a window', () => {
    expect(announcements({ runner: 'Command', before: { plan: KEPT } })).to.deep.equal(['planned']);
    expect(announcements({ runner: 'Command', before: { plan: STORED } })).to.deep.equal([]);
    expect(announcements({ before: { plan: KEPT } })).to.deep.equal([]);
  });

  const duringBackupOn = (name: string): Evaluated => ({
    made: EXHAUSTED,
    cluster: {
      guests: EXHAUSTED.cluster.guests.map((guest) =>
        guest.node === name ? { ...guest, backup: 'Running' } : guest,
      ),
    },
  });

  it('warns of an exhausted strategy once, after the backup on its source', () => {
    const scratch = {};
    const first = reported({ ...duringBackupOn('pve1'), scratch });
    const later = { made: EXHAUSTED, before: first.status, scratch };
    expect(first.announced).to.deep.equal({});
    expect(announcements(later)).to.deep.equal(['exhausted']);
    expect(announcements({ ...later, ...duringBackupOn('pve1') })).to.deep.equal([]);
    expect(announcements(later)).to.deep.equal([]);
  });

  it('warns of an exhausted strategy at once during a backup on a target', () => {
    expect(announcements(duringBackupOn('pve2'))).to.deep.equal(['exhausted']);
  });

  it("warns of an exhausted Optimize only after a node's saturation has filled the default window", () => {
    const saturatedFor = (minutes: number, spec: object = {}) => {
      const samples = Array.from({ length: 15 }, (_, at) => ({
        ...packLoads(NOW - (14 - at) * 60_000, currentLoads(EXHAUSTED.cluster)),
        placement: currentPlacement(EXHAUSTED.cluster),
        saturatedNodes: 15 - at <= minutes ? ['pve1'] : [],
      }));
      const inventory = { cluster: EXHAUSTED.cluster, proxmoxTime: NOW } as Inventory;
      const settings = balanceSettings(policySpec({ strategy: 'Optimize', ...spec }));
      const request = { inventory, settings, history: NO_HISTORY, isRequested: false };
      return announcements({ made: EXHAUSTED, cluster: planningInput(request, samples, NOW).cluster });
    };
    expect(saturatedFor(10)).to.deep.equal([]);
    expect(saturatedFor(15)).to.deep.equal(['exhausted']);
    expect(saturatedFor(10, { load: { window: '15m' } })).to.deep.equal(['exhausted']);
  });

  function discarded(approval: string | undefined, { mode = 'Approve', scratch = {} } = {}) {
    const given = { before: { plan: STORED }, proposal: { whyReplaced: 'it has expired' }, scratch };
    return reported({ ...given, spec: { mode }, policy: { requests: { approval } } }).announced
      .approvalDiscarded;
  }

  it('announces a discarded approval once, and not when it is removed', () => {
    const scratch = {};
    expect(discarded(STORED.id, { scratch })).to.deep.equal([STORED.id, 'it has expired']);
    expect(discarded(STORED.id, { scratch })).to.equal(undefined);
    expect(discarded(undefined, { scratch })).to.equal(undefined);
  });

  it('gives no cause for the approval of an unknown plan, and ignores it in another mode', () => {
    expect(discarded('unknown')).to.deep.equal(['unknown', undefined]);
    expect(discarded('unknown', { mode: 'Automatic' })).to.equal(undefined);
  });

  const replaced = { whyReplaced: 'its target is full' };
  const dropped = (given: Evaluated) => reported({ before: { plan: KEPT }, ...given }).announced.dropped?.[1];

  for (const [cause, given] of Object.entries<Evaluated>({
    'its target is full': { proposal: replaced },
    'the spec was changed': { policy: { generation: 2 } },
    'the policy is suspended': { policy: { generation: 2 }, spec: { suspend: true } },
  })) {
    it(`says that a kept relief is discarded because ${cause}`, () => {
      expect(dropped(given)).to.include(`because ${cause}`);
    });
  }

  for (const [situation, given] of Object.entries<Evaluated>({
    'the last plan was not kept': { before: { plan: STORED }, proposal: replaced },
    'the relief stays': { proposal: { ...replaced, id: KEPT.id } },
    'another relief is kept instead': { proposal: { ...replaced, isKept: true } },
    'no review has replaced the relief': {},
  })) {
    it(`reports no discarded relief if ${situation}`, () => {
      expect(dropped(given)).to.equal(undefined);
    });
  }

  it('announces an exclusion that may match a hidden guest only if the exclusions are new', () => {
    const plan = { problems: [{ ...UNMATCHED, isUncertain: true } as const] };
    const scratch = {};
    const edited = { exclusions: { tags: ['db'] } };
    expect(announcements({ plan })).to.include('unmatchedExclusions');
    reported({ scratch });
    expect(announcements({ plan, scratch })).to.not.include('unmatchedExclusions');
    expect(announcements({ plan, scratch, spec: edited })).to.include('unmatchedExclusions');
  });

  it('announces an unchanged exclusion once it no longer matches a guest', () => {
    const before = reported().status;
    expect(announcements({ plan: { problems: [UNMATCHED] }, before })).to.include('unmatchedExclusions');
  });
});

describe('an evaluation while a maintenance works on a node', () => {
  const activity = { kind: 'NodeMaintenance', by: 'lab/kernels', node: 'pve3' } as const;
  const during = (given: Evaluated) => reported({ activity, maintainedNode: 'pve3', ...given });
  const balancedIn = ({ status }: ReturnType<typeof reported>) =>
    findCondition(status.conditions, 'Balanced');

  for (const [result, made] of Object.entries({ balanced: BALANCED, uneven: MOVING, exhausted: EXHAUSTED })) {
    it(`neither reports nor announces that the cluster is ${result}`, () => {
      const found = during({ made });
      expect(balancedIn(found)).to.include({ status: 'Unknown', reason: 'NodeMaintenance' });
      expect(found.ready).to.equal(
        "NodeMaintenance 'lab/kernels' works on pve3. The policy migrates nothing until that is done.",
      );
      expect([found.status.evaluation?.result, found.announced]).to.deep.equal(['Undecided', {}]);
    });
  }

  it('keeps the stabilization window running, and stores no advice for the views', () => {
    const earlier = { imbalancedSince: formatTime(NOW - 60_000) };
    const plan = {
      advice: { fault: { kind: 'Stuck', message: 'It is stuck.' }, message: '' },
      impasse: { cause: '' },
    };
    const { evaluation } = during({
      plan: plan as Evaluated['plan'] & object,
      before: { evaluation: earlier },
    }).status;
    expect(evaluation).to.include(earlier);
    expect(evaluation).not.to.have.any.keys('strategyFault', 'helpfulPermissions', 'remarks');
  });

  it('still reports a rule conflict and unmatched exclusions, but no node that would be too full', () => {
    const overfill = { kind: 'Overfill', subject: 'drainNodes', reason: 'fills pve2' } as const;
    const { ready, announced } = during({ plan: { problems: [CONFLICT, UNMATCHED, overfill] } });
    expect(announced).to.have.all.keys('ruleConflict', 'unmatchedExclusions');
    expect(ready).to.include(CONFLICT.reason).and.not.to.include(overfill.reason);
  });

  for (const [kind, title, isReported] of [
    ['NoGuests', 'a rule that matches no guest', true],
    ['Unhonoured', 'a tag that is ignored', true],
    ['Unreported', 'a threshold for a metric that no node reports', true],
    ['Overload', 'a drain that would overload the CPUs of a node', false],
    ['UnstatedCache', 'a ZFS cache that may count as load', false],
  ] as const) {
    it(`${isReported ? 'still warns' : 'does not warn'} of ${title}`, () => {
      const given = { plan: { problems: [{ kind, subject: 'it', reason: title }] } };
      expect(reported(given).ready).to.include(title);
      expect(during(given).ready?.includes(title)).to.equal(isReported);
    });
  }

  it('names the maintenance as the reason for its wait, although the load history is too short as well', () => {
    const result = { kind: 'Undecided', reason: 'The history is short', awaitsLoadHistory: true } as const;
    expect(balancedIn(during({ plan: { result } }))).to.include({
      status: 'Unknown',
      reason: 'NodeMaintenance',
    });
  });

  it('is still not Ready if too little of the cluster could be read', () => {
    const { status } = during({ plan: { result: { kind: 'Undecided', reason: 'No node responds' } } });
    expect(findCondition(status.conditions, 'Ready')).to.include({
      status: 'False',
      reason: 'DataIncomplete',
    });
  });

  it('asks for no approval while its window is closed', () => {
    const request = { kind: 'AwaitingApproval', command: 'approve it', planId: 'new', expires: NOW } as const;
    const closed = { kind: 'OutsideWindow', opens: NOW, request } as const;
    expect(reported({ activity: closed }).ready).to.include('approve it');
    expect(during({ activity: closed }).ready).not.to.match(/approv/);
  });

  it('leaves its plan to be announced by the first evaluation that has a result', () => {
    const before = { plan: STORED, evaluation: during({}).status.evaluation };
    const undecided = { result: { kind: 'Balanced' }, cpuSpread: 'Unknown' } as const;
    expect(reported({ before }).announced).to.have.property('planned');
    expect(reported({ before, plan: undecided }).announced).not.to.have.property('planned');
  });
});
