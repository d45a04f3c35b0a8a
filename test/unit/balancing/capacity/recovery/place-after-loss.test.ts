import { expect } from 'chai';
import { buildFailoverModel } from '../../../../../src/balancing/capacity/model/failover-model.ts';
import { singleNodes, wholeDomains } from '../../../../../src/balancing/capacity/model/loss.ts';
import type { LossPlacement } from '../../../../../src/balancing/capacity/model/verdict.ts';
import { placeAfterLoss } from '../../../../../src/balancing/capacity/recovery/place-after-loss.ts';
import { type Cluster, type Guest, withStats } from '../../../../../src/balancing/model/cluster.ts';
import type { BalanceSettings } from '../../../../../src/balancing/model/plan.ts';
import {
  absentNode,
  cluster,
  examined,
  gib,
  guest,
  haService,
  NO_HA,
  node,
  volume,
} from '../../../../support/balancing/cluster-model.ts';
import { optimize, rule } from '../../../../support/balancing/placement-settings.ts';

const HA = { ha: haService() };

function sized(vmid: number, onNode: string, gibs: number, traits: Partial<Guest> = {}): Guest {
  return guest(vmid, onNode, { memoryBytes: gib(gibs), memoryMaxBytes: gib(gibs), ...traits });
}

/** Nodes of 100 GiB, filled by their guests. */
function filled(names: readonly string[], guests: readonly Guest[], traits: Partial<Cluster> = {}): Cluster {
  const nodes = names.map((name) => {
    const used = guests.filter((each) => each.node === name).reduce((sum, each) => sum + each.memoryBytes, 0);
    return node(name, { memoryUsedGib: used / gib(1) });
  });
  return cluster({ nodes, guests, ...traits });
}

function lose(name: string, given: Cluster, settings: BalanceSettings = optimize()): LossPlacement {
  return placeAfterLoss(buildFailoverModel(given, settings), { name, nodes: [name] });
}

function unplaced({ unplaced }: LossPlacement): readonly (readonly [number, string | undefined])[] {
  return unplaced.map(({ guest: { vmid }, haNode }) => [vmid, haNode]);
}

function waiting({ waiting }: LossPlacement): readonly (readonly [number, string])[] {
  return waiting.map(({ guest: { vmid }, why }) => [vmid, why]);
}

describe('the loss of a node', () => {
  it('names the guests without a place, the largest first', () => {
    const guests = [sized(100, 'a', 30), sized(101, 'a', 50), sized(102, 'b', 80), sized(103, 'c', 80)];
    const verdict = lose('a', filled(['a', 'b', 'c'], guests));

    expect([verdict.answer, verdict.guests, unplaced(verdict)]).to.deep.equal([
      'No',
      2,
      [
        [101, undefined],
        [100, undefined],
      ],
    ]);
    expect(lose('b', filled(['a', 'b', 'c'], guests)).answer).to.equal('No');
    expect(lose('a', filled(['a', 'b', 'c', 'd'], guests)).answer).to.equal('Yes');
  });

  it('lets other guests make room, unless they may not move', () => {
    const guests = [sized(100, 'a', 60), sized(101, 'b', 30), sized(102, 'b', 30), sized(103, 'c', 60)];
    const given = filled(['a', 'b', 'c'], guests);

    expect(lose('a', given).answer).to.equal('Yes');
    expect(lose('a', given, optimize({ exclusions: { types: ['qemu'] } })).answer).to.equal('No');
  });

  it('sends guests of HA to the node with the fewest, whatever its memory', () => {
    const small = [110, 111, 112].map((vmid) => sized(vmid, 'b', 1, HA));
    const guests = [sized(100, 'a', 20, HA), ...small, sized(120, 'c', 90, HA)];
    const given = filled(['a', 'b', 'c'], guests);

    expect(unplaced(lose('a', given))).to.deep.equal([[100, 'c']]);
    const inStaticMode = { ...given, ha: { ...NO_HA, scheduler: 'static' as const } };
    expect(lose('a', inStaticMode).answer).to.equal('Yes');
    const byHand = given.guests.map((each) => (each.vmid === 100 ? { ...each, ha: undefined } : each));
    expect(lose('a', { ...given, guests: byHand }).answer).to.equal('Yes');
  });

  it('counts all running guests as HA does since Proxmox VE 9.2, and before that only those of HA', () => {
    const small = [110, 111, 112].map((vmid) => sized(vmid, 'b', 1));
    const guests = [sized(100, 'a', 20, HA), ...small, sized(120, 'c', 90, HA)];
    const answers = ['8.4.1', '9.1.5', '9.2.1'].map((pveVersion) => {
      const { nodes, ...given } = filled(['a', 'b', 'c'], guests);
      const updated = nodes.map((each) =>
        each.availability === 'Online' ? { ...each, stats: { ...each.stats, pveVersion } } : each,
      );
      return lose('a', { ...given, nodes: updated }).answer;
    });

    expect(answers).to.deep.equal(['Yes', 'No', 'No']);
  });

  it('follows the rules of HA', () => {
    const guests = [sized(100, 'a', 20, HA), sized(101, 'b', 1, HA), sized(102, 'c', 90, HA)];
    const strict = {
      ...{
        kind: 'NodeAffinity' as const,
        name: 'home',
        vmids: [100],
        strict: true,
        affinity: 'Positive' as const,
      },
      nodes: [{ name: 'a', priority: 0 }],
    };
    const apart = { kind: 'ResourceAffinity' as const, name: 'apart', affinity: 'Negative' as const };
    const under = (...rules: Cluster['ha']['rules']) =>
      lose('a', filled(['a', 'b', 'c'], guests, { ha: { ...NO_HA, rules } }));

    expect(unplaced(under(strict))).to.deep.equal([[100, undefined]]);
    expect(unplaced(under({ ...apart, vmids: [100, 101] }))).to.deep.equal([[100, 'c']]);
    const among = under({ ...apart, vmids: [100, 101, 102] });
    expect([among.answer, waiting(among)]).to.deep.equal(['Yes', [[100, 'KeptApart']]]);
  });

  it('separately reports guests that always wait for their node', () => {
    const local = examined({ volumes: [volume({ storage: 'local', local: true, replicated: false })] });
    const replicated = examined({ volumes: [volume({ storage: 'local', local: true, replicated: true })] });
    const guests = [
      sized(100, 'a', 90, { examination: local }),
      sized(101, 'a', 90, { examination: examined({ devices: ['hostpci0'] }) }),
      sized(102, 'a', 10, { examination: replicated, replicationTargets: ['b'] }),
      sized(103, 'b', 80),
    ];
    const storages = [{ name: 'local', shared: false, nodes: ['a', 'b', 'c'] }];
    const verdict = lose('a', filled(['a', 'b', 'c'], guests, { storages }));

    expect([verdict.answer, waiting(verdict)]).to.deep.equal([
      'Yes',
      [
        [100, 'LocalDisk'],
        [101, 'Passthrough'],
      ],
    ]);
  });

  it('respects required rules, and lets one of three guests wait that must be on three nodes', () => {
    const guests = [sized(100, 'a', 1), sized(101, 'b', 1), sized(102, 'c', 1)];
    const given = filled(['a', 'b', 'c'], guests);
    const under = (...rules: BalanceSettings['placement']['rules']) =>
      lose('a', given, optimize({ placement: { rules } }));

    expect(unplaced(under(rule('Pin', [100], { nodes: ['a'] })))).to.deep.equal([[100, undefined]]);
    const apart = under(rule('AntiAffinity', [100, 101, 102]));
    expect([apart.answer, waiting(apart)]).to.deep.equal(['Yes', [[100, 'KeptApart']]]);
    expect(under(rule('Spread', [100, 101, 102])).answer).to.equal('Yes');
  });

  it('keeps guests of an Affinity together', () => {
    const guests = [sized(100, 'a', 30), sized(101, 'a', 30), sized(102, 'b', 60), sized(103, 'c', 60)];
    const together = optimize({
      placement: { rules: [rule('Affinity', [100, 101])] },
      exclusions: { vmids: [102, 103] },
    });

    expect(lose('a', filled(['a', 'b', 'c'], guests)).answer).to.equal('Yes');
    expect(lose('a', filled(['a', 'b', 'c'], guests), together).answer).to.equal('No');
  });

  it('starts the guests of two Affinities together if the rules share one', () => {
    const guests = [
      ...[100, 101, 102].map((vmid) => sized(vmid, 'a', 20)),
      sized(103, 'b', 45),
      sized(104, 'c', 45),
    ];
    const rules = [
      rule('Affinity', [100, 102], { name: 'one' }),
      rule('Affinity', [102, 101], { name: 'two' }),
    ];
    const { answer, restarts, migrations } = lose(
      'a',
      filled(['a', 'b', 'c'], guests),
      optimize({ placement: { rules } }),
    );

    expect([answer, migrations.length]).to.deep.equal(['Yes', 1]);
    expect(restarts.map((each) => each.node)).to.deep.equal(Array(3).fill(migrations[0]?.source));
  });

  it('leaves excluded and drained nodes and the reserve alone', () => {
    const given = filled(['a', 'b'], [sized(100, 'a', 95)]);

    expect(lose('a', given).answer).to.equal('Yes');
    expect(lose('a', given, optimize({ exclusions: { nodes: ['b'] } })).answer).to.equal('No');
    expect(lose('a', given, optimize({ placement: { drainNodes: ['b'] } })).answer).to.equal('No');
    expect(lose('a', given, optimize({ placement: { memoryReserveFraction: 0.1 } })).answer).to.equal('No');
    expect(lose('a', given, optimize({ exclusions: { nodes: ['a'] } })).answer).to.equal('Yes');
  });

  it('is unknown if HA may use a node with unknown statistics, or the time is up', () => {
    const { nodes, ...given } = filled(['a'], [sized(100, 'a', 10, HA)]);
    expect(lose('a', { ...given, nodes: [...nodes, absentNode('b', 'Unknown')] }).answer).to.equal('Unknown');

    const sizes = [30, 29, 28, 27, 26, 25, 24, 23, 22, 21, 20, 19];
    const guests = [
      sized(99, 'a', 60),
      ...sizes.map((size, each) => sized(100 + each, 'bcde'[each % 4] ?? 'b', size)),
    ];
    const known = buildFailoverModel(filled(['a', 'b', 'c', 'd', 'e'], guests), optimize());
    const hurried = placeAfterLoss(known, { name: 'a', nodes: ['a'] }, () => true);
    expect(hurried?.answer).to.equal('Unknown');
  });

  const tie = { kind: 'Snippet', detail: 'it needs a file', nodes: ['b'] } as const;
  for (const [doubt, traits] of [
    ['a tie that may be harmless', { ties: [{ ...tie, harm: 'Possible' }] }],
    ['a tie that could not be read', { ties: [{ ...tie, harm: 'Unread' }] }],
    ['an old QEMU', { lacks: [{ kind: 'Machine', node: 'b', machine: '10.1', newest: '9.2' }] }],
    ['huge pages', { needs: { vcpus: 1, cpus: 0, numaNodes: 0, hugepages: 'Gigabyte' } }],
  ] as const) {
    it(`is unknown because of ${doubt} only if the guest would fit, with and without HA`, () => {
      const answer = (gibs: number, ha: Partial<Guest>) => {
        const doubtful = sized(100, 'a', gibs, { ...ha, examination: examined(traits) });
        const given = filled(['a', 'b'], [doubtful, sized(101, 'b', 60)]);
        const capable = withStats(given, ({ stats }) => ({ cpuFlags: [...stats.cpuFlags, 'pdpe1gb'] }));
        return lose('a', capable).answer;
      };

      expect([answer(30, {}), answer(30, HA)]).to.deep.equal(['Unknown', 'Unknown']);
      expect([answer(50, {}), answer(50, HA)]).to.deep.equal(['No', 'No']);
    });
  }

  it('is a no if a guest with an uncertain obstacle and another guest fit only one at a time', () => {
    const doubtful = sized(100, 'a', 30, { examination: examined({ ties: [{ ...tie, harm: 'Possible' }] }) });

    const given = filled(['a', 'b'], [doubtful, sized(101, 'a', 30), sized(102, 'b', 60)]);

    expect(lose('a', given).answer).to.equal('No');
  });

  it('is that of each node which is not off, or of whole domains', () => {
    const nodes = [node('c'), node('a'), absentNode('b', 'Offline'), absentNode('d', 'Maintenance')];
    expect(singleNodes({ nodes }).map(({ name }) => name)).to.deep.equal(['a', 'c', 'd']);
    const domains = [
      { name: 'east', nodes: ['a', 'b'] },
      { name: 'west', nodes: ['*'] },
      { name: 'empty', nodes: ['x'] },
    ];
    expect(wholeDomains({ nodes }, { domains })).to.deep.equal([
      { name: 'east', nodes: ['a', 'b'] },
      { name: 'west', nodes: ['c', 'd'] },
    ]);
  });
});
