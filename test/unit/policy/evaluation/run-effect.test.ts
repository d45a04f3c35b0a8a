import { expect } from 'chai';
import type { HistoryEntry } from '../../../../src/api/generated/balance-policy.ts';
import type { NodeRole } from '../../../../src/balancing/model/plan.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import {
  type EffectReading,
  noteRunStart,
  withRunEffect,
} from '../../../../src/policy/evaluation/run-effect.ts';
import type { Policy } from '../../../../src/policy/policy.ts';
import { endedEntry } from '../../../support/policies/demo-policy.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';

const MINUTE = 60_000;
const NOW = Date.UTC(2026, 0, 5, 12);
const POLICY: Policy = { uid: 'uid', generation: 1, spec: policySpec(), status: {}, requests: {} };
const PAIR = { before: '59.7%', after: '8.4%' };

function loads(value: number | undefined, thirdRole: NodeRole = 'Neutral'): EffectReading['plan'] {
  const node = { cpuUsedShare: 0, memoryUsedShare: 0, weight: 0, guests: 0 };
  return {
    imbalance: { value, tolerance: 0.2, mean: undefined, deviation: undefined, resources: [] },
    nodes: (['Source', 'Target', thirdRole] as const).map((role, at) => ({
      ...node,
      name: `pve${at}`,
      role,
    })),
  };
}

/** Returns a migration of the run whose end was seen just now. */
function migration(vmid: number, minutesSinceStart = 2, changes: Partial<HistoryEntry> = {}): HistoryEntry {
  const times = { startTime: formatTime(NOW - minutesSinceStart * MINUTE), endTime: formatTime(NOW) };
  return endedEntry(vmid, { id: `1-abc-${vmid}-0a1b2c3d`, ...times, ...changes });
}

/** Returns an inventory that lists one successful migration. */
function listing(vmid: number, minutesSinceEnd: number): EffectReading['inventory'] {
  const task = {
    vmid,
    user: 'cslb@pve',
    source: 'pve1',
    target: 'pve2',
    startTime: 0,
    cause: 'User',
  } as const;
  return {
    proxmoxTime: NOW,
    listedMigrations: [
      { ...task, state: 'Succeeded', endTime: NOW - minutesSinceEnd * MINUTE },
      { ...task, state: 'Running' },
    ],
  };
}

/** Returns an inventory that lists a migration which has started after the run's, and has just ended. */
function laterListing(vmid: number, source: string): EffectReading['inventory'] {
  const { listedMigrations } = listing(vmid, 0);
  const startTime = NOW - MINUTE;
  return {
    proxmoxTime: NOW,
    listedMigrations: listedMigrations.map((task) => ({ ...task, source, startTime })),
  };
}

interface Situation extends Partial<EffectReading> {
  readonly history?: readonly HistoryEntry[];
  readonly policy?: Policy;
}

function statusAfter({ history = [migration(100)], policy = POLICY, ...reading }: Situation) {
  const status = noteRunStart(POLICY, '1-abc', loads(0.597))({ history });
  const inventory = { proxmoxTime: NOW, listedMigrations: [] };
  return withRunEffect(status, policy, { plan: loads(0.084), inventory, isMaintaining: false, ...reading });
}

describe('the effect of a run', () => {
  const recorded: Readonly<Record<string, Situation>> = {
    'nothing else has changed': {},
    'another guest has migrated before it': { inventory: listing(200, 3) },
    'its own task has started after its request': { inventory: laterListing(100, 'pve1') },
    'HA has taken a companion along': {
      history: [migration(100, 2, { companions: [{ vmid: 200, type: 'qemu', name: 'log' }] })],
      inventory: laterListing(200, 'pve1'),
    },
    "another guest's migration has only just begun": {
      inventory: { proxmoxTime: NOW, listedMigrations: laterListing(200, 'pve1').listedMigrations.slice(1) },
    },
    'a node has become overloaded': { plan: loads(0.084, 'Overloaded') },
    'a new generation has the same spec': { policy: { ...POLICY, generation: 2 } },
    'a command has asked about the run, and the next one does not': {
      policy: { ...POLICY, generation: 2, spec: policySpec({ mode: 'Approve' }), statedMode: 'Automatic' },
    },
    'a migration of three hours has ended an hour ago': {
      history: [migration(100, 240)],
      inventory: listing(100, 60),
    },
    'only its first migration is older than an hour': { history: [migration(101), migration(100, 90)] },
  };
  for (const [title, situation] of Object.entries(recorded))
    it(`is recorded if ${title}`, () => {
      const { history = [migration(100)] } = situation;
      expect(statusAfter(situation)).to.deep.equal({
        history: history.map((entry) => ({ ...entry, imbalance: PAIR })),
      });
    });

  const givenUp: Readonly<Record<string, Situation>> = {
    'the run has started nothing': { history: [] },
    'its task has ended over an hour before that was seen': {
      history: [migration(100, 70)],
      inventory: listing(100, 61),
    },
    'its task is old and no longer listed': { history: [migration(100, 61)], inventory: listing(200, 1) },
    'the spec has changed': { policy: { ...POLICY, generation: 2, spec: policySpec({ tolerance: '5%' }) } },
    'a maintenance works on a node': { isMaintaining: true },
    'another guest has migrated since': { inventory: laterListing(200, 'pve1') },
    'a guest of an earlier run has migrated since': {
      history: [
        migration(100),
        migration(200, 90, { id: '1-def-200-0', endTime: formatTime(NOW - 89 * MINUTE) }),
      ],
      inventory: laterListing(200, 'pve1'),
    },
    'its guest has migrated again since': { inventory: laterListing(100, 'pve2') },
    'a node has gone offline': { plan: loads(0.084, 'Offline') },
    'a node has been drained': { plan: loads(0.084, 'Maintenance') },
    'a node has left the cluster': { plan: { ...loads(0.084), nodes: loads(0.084).nodes.slice(1) } },
    'there is no figure': { plan: loads(undefined) },
    'a node has lacked statistics for over an hour': {
      history: [migration(100, 61)],
      plan: loads(0.084, 'Unknown'),
    },
  };
  for (const [title, situation] of Object.entries(givenUp))
    it(`is given up if ${title}`, () => {
      expect(statusAfter(situation)).to.deep.equal({ history: situation.history ?? [migration(100)] });
    });

  it('waits for a node without statistics', () => {
    const status = statusAfter({ plan: loads(0.01, 'Unknown') });
    expect(status.history).to.deep.equal([migration(100)]);
    const reading = { plan: loads(0.084), inventory: listing(100, 1), isMaintaining: false };
    expect(withRunEffect(status, POLICY, reading).history?.[0]?.imbalance).to.deep.equal(PAIR);
  });

  it('is left off a failed migration, and off the migrations of other runs', () => {
    const history = [
      migration(102, 1, { outcome: 'Failed' }),
      migration(101),
      migration(100, 3, { id: '1-def-100-0' }),
    ];
    expect(statusAfter({ history }).history?.map(({ imbalance }) => imbalance)).to.deep.equal([
      undefined,
      PAIR,
      undefined,
    ]);
  });

  it('has both figures from real use, also where a plan shows load averages', () => {
    const status = noteRunStart(POLICY, '1-abc', { ...loads(0.2), imbalanceByUse: 0.597 })({
      history: [migration(100)],
    });
    const plan = { ...loads(1.091), imbalanceByUse: 0.084 };
    const reading = { plan, inventory: listing(100, 1), isMaintaining: false };
    expect(withRunEffect(status, POLICY, reading).history?.[0]?.imbalance).to.deep.equal(PAIR);
  });

  it('is not made up for a run whose start is not recorded', () => {
    const status = { history: [migration(100)] };
    const reading = { plan: loads(0.084), inventory: listing(100, 1), isMaintaining: false };
    expect(withRunEffect(status, POLICY, reading)).to.equal(status);
  });

  it('is not awaited if no plan starts, or if there is no figure before it', () => {
    expect(noteRunStart(POLICY, undefined, loads(0.5))({})).to.deep.equal({});
    expect(noteRunStart(POLICY, '1-abc', loads(undefined))({})).to.deep.equal({});
  });
});
