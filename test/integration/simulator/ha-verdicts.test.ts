// @extended: It is slow.
import { expect } from 'chai';
import { selectNode } from '../../../simulator/ha/placement.ts';
import { queueMove } from '../../../simulator/ha/requests.ts';
import { turnOff } from '../../../simulator/nodes/power.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { HaRuleDocument } from '../../../simulator/scenario/ha-document.ts';
import type { Cluster } from '../../../simulator/world/cluster.ts';
import { type Guest, serviceId } from '../../../simulator/world/guest.ts';
import { moveGuest } from '../../../simulator/world/guest-changes.ts';
import {
  type HaRecordedGuest,
  type HaRecordedRule,
  type HaRecording,
  type HaVerdict,
  readHaRecordings,
  splitRequest,
  vmidOf,
} from '../../support/proxmox-api/ha-verdicts.ts';
import { createWorld } from '../../support/simulator/scenarios.ts';

/** More rounds than any recorded cluster needs to converge. */
const MAX_ROUNDS = 20;

describe("The simulator's HA", () => {
  const recordings = readHaRecordings();

  it('finds the same conflicting rules as Proxmox', () => {
    for (const recording of recordings) {
      const { ha } = worldOf(recording);
      const expected = recording.rules.filter(({ errors }) => errors !== undefined).map(({ rule }) => rule);
      expect([...ha.ruleErrors.keys()].sort(), JSON.stringify(recording)).to.deep.equal(expected.sort());
    }
  });

  it('responds to every recorded request as Proxmox did, and moves the same guests afterwards', () => {
    for (const recording of recordings) {
      const cluster = worldOf(recording);
      // HA breaks ties by the number of running guests. A recording only reveals that number if all guests
      // are started.
      const tellsAll = Object.values(recording.guests).every(({ state = 'started' }) => state === 'started');
      for (const [request, { verdict, moved, afterwards = [] }] of Object.entries(recording.requests)) {
        const { sid, target } = splitRequest(request);
        placeGuests(cluster, recording);
        const outcome = outcomeOf(cluster, sid, target);
        const what = `${request} of ${JSON.stringify(recording)}`;
        expect(outcome.verdict, what).to.equal(verdict);
        expect(outcome.moved, what).to.deep.equal(moved ?? (verdict === 'refused' ? [] : [sid]));
        if (tellsAll) expect(outcome.afterwards, what).to.deep.equal(afterwards);
      }
    }
  });
});

function worldOf({ nodes, guests, rules }: HaRecording): Cluster {
  const cluster = createWorld({
    // Later releases reject the moves that 9.1 undoes.
    cluster: { name: 'lab', version: '9.1' },
    nodes: Object.entries(nodes).map(([name, state]) => ({
      name,
      cpus: 16,
      memory: '64Gi',
      maintenance: state === 'maintenance',
    })),
    pools: [],
    guests: Object.entries(guests).map(([sid, guest]) => guestDocument(sid, guest)),
    ha: { rules: rules.map(ruleDocument) },
  });
  for (const [name, state] of Object.entries(nodes)) {
    if (state === 'offline') turnOff(cluster, cluster.node(name));
  }
  return cluster;
}

function guestDocument(
  sid: string,
  { node, failback = 1, state = 'started' }: HaRecordedGuest,
): GuestDocument {
  return {
    vmid: vmidOf(sid),
    type: sid.startsWith('vm') ? 'qemu' : 'lxc',
    node,
    cpus: 1,
    memory: '1Gi',
    status: state === 'stopped' || state === 'disabled' ? 'stopped' : 'running',
    ha: { failback: failback === 1, state },
    haState: state === 'disabled' ? 'stopped' : state,
  };
}

function ruleDocument(rule: HaRecordedRule): HaRuleDocument {
  const common = { name: rule.rule, resources: rule.resources.split(','), disabled: rule.disable === 1 };
  const { affinity = 'positive' } = rule;
  return rule.type === 'resource-affinity'
    ? { ...common, type: rule.type, affinity }
    : {
        ...common,
        type: rule.type,
        affinity,
        nodes: (rule.nodes ?? '').split(','),
        strict: rule.strict === 1,
      };
}

function guestsOf(cluster: Cluster): readonly Guest[] {
  return [...cluster.guests.values()].sort((left, right) => (serviceId(left) < serviceId(right) ? -1 : 1));
}

function placeGuests(cluster: Cluster, { guests }: HaRecording): void {
  for (const guest of guestsOf(cluster)) arrive(cluster, guest, guests[serviceId(guest)]?.node ?? guest.node);
}

/** Completes a migration instantly, as in the recordings. */
function arrive(cluster: Cluster, guest: Guest, node: string): void {
  if (guest.node !== node) moveGuest(cluster, guest, node);
  if (guest.service) Object.assign(guest.service, { node, request: undefined });
}

function outcomeOf(cluster: Cluster, sid: string, target: string): Required<HaVerdict> {
  const guests = guestsOf(cluster);
  const guest = guests.find((each) => serviceId(each) === sid);
  if (!guest) throw new Error(`no guest ${sid}`);
  queueMove(cluster, guest, target);
  const moved = guests.filter(({ service }) => service?.request !== undefined);
  for (const each of moved) arrive(cluster, each, target);
  const afterwards = settle(cluster, guests);
  const isUndone = moved.some((each) => afterwards.some((move) => move.startsWith(`${serviceId(each)}:`)));
  const followed = afterwards.length > 0 ? 'others-follow' : 'stays';
  return {
    verdict: moved.length === 0 ? 'refused' : isUndone ? 'undone' : followed,
    moved: moved.map(serviceId),
    afterwards,
  };
}

/** Runs HA until it moves no more guests. */
function settle(cluster: Cluster, guests: readonly Guest[]): readonly string[] {
  const moves: string[] = [];
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    const before = moves.length;
    for (const guest of guests.filter(({ service }) => service?.state === 'started')) {
      const node = selectNode(cluster, guest);
      if (node === undefined || node === guest.node) continue;
      moves.push(`${serviceId(guest)}:${guest.node}>${node}`);
      arrive(cluster, guest, node);
    }
    if (moves.length === before) break;
  }
  return moves;
}
