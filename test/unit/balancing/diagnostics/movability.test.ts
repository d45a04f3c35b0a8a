import { expect } from 'chai';
import { assessMovability } from '../../../../src/balancing/diagnostics/movability.ts';
import type { Cluster, Guest } from '../../../../src/balancing/model/cluster.ts';
import type { ExaminedGuest, NodeTie } from '../../../../src/balancing/model/guest-examination.ts';
import { movabilityText, summarizeMovability } from '../../../../src/presentation/movability-summary.ts';
import {
  cluster,
  examined,
  guest,
  haService,
  node,
  type SettingsTraits,
  settings,
  volume,
} from '../../../support/balancing/cluster-model.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const LOCAL = volume({ storage: 'local', local: true });

type Traits = Partial<Guest>;

const vm = (found: Partial<ExaminedGuest> = {}): Traits => ({ examination: examined(found) });
const container = (found: Partial<ExaminedGuest> = {}): Traits => ({ ...vm(found), type: 'lxc' });
const tied = (kind: NodeTie['kind'], harm: NodeTie['harm']) =>
  vm({ ties: [{ kind, harm, detail: '', nodes: NODES }] });
const times = (count: number, traits: Traits) => Array.from({ length: count }, () => traits);

function assess(guests: readonly Traits[], policy: SettingsTraits = {}, traits: Partial<Cluster> = {}) {
  return assessMovability(
    cluster({
      nodes: NODES.map((name) => node(name, { memoryUsedGib: 100 })),
      guests: guests.map((each, position) =>
        guest(100 + position, 'pve1', { examination: undefined, ...each }),
      ),
      storages: [
        { name: 'local', shared: false, nodes: NODES },
        { name: 'nas', shared: true, nodes: ['pve1'], inactiveNodes: ['pve2', 'pve3'] },
      ],
      ...traits,
    }),
    settings({ containers: 'Never', ...policy }),
  );
}

function summaryOf(...args: Parameters<typeof assess>) {
  const summary = summarizeMovability(assess(...args));
  return summary && { isFew: summary.isFew, text: movabilityText(summary) };
}

describe('what can move on three full nodes', () => {
  const cases: readonly (readonly [string, Traits, readonly string[], SettingsTraits?])[] = [
    ['an examined VM', vm(), []],
    ['a VM in cooldown', { ...vm(), cooldownUntil: '2026-01-01T00:00:00Z', settling: true }, []],
    ['a locked VM with a device', { ...vm({ devices: ['usb0'] }), lock: 'backup' }, ['Devices']],
    ['a VM that HA is just migrating', { ...vm(), ha: haService({ state: 'migrate' }) }, []],
    [
      'a VM with a device that HA is just starting',
      { ...vm({ devices: ['usb0'] }), ha: haService({ state: 'request_start' }) },
      ['Devices'],
    ],
    ['a VM that HA has given up on', { ...vm(), ha: haService({ state: 'error' }) }, ['Rules']],
    ['a VM whose NAS is inactive on the other nodes', vm({ volumes: [volume({ storage: 'nas' })] }), []],
    [
      'a VM whose storage the token cannot see',
      vm({ volumes: [volume({ storage: 'hidden' })] }),
      ['Unexamined'],
    ],
    ['a VM that was not read', {}, ['Unexamined']],
    ['a VM whose read failed', { examination: { kind: 'Unread', detail: '' } }, ['Unexamined']],
    ['a container', container(), ['Restart']],
    ['a container that was not read', { type: 'lxc' }, ['Restart', 'Unexamined']],
    ['a container with a local disk', container({ volumes: [LOCAL] }), ['Restart', 'LocalDisks']],
    [
      'such a container if it may restart',
      container({ volumes: [LOCAL] }),
      ['LocalDisks'],
      { containers: 'Restart' },
    ],
    ['a container with a device', container({ devices: ['dev0'] }), ['Devices']],
    [
      'a replicated VM',
      { ...vm({ volumes: [{ ...LOCAL, replicated: true }] }), replicationTargets: ['pve3'] },
      ['Replicas'],
    ],
    ['a VM whose disk no other node could store', vm({ volumes: [LOCAL], allowedNodes: [] }), ['NoTarget']],
    ['a VM whose backup job is bound to its node', tied('BackupJob', 'Later'), ['Backups']],
    ['a VM whose backup jobs could not be read', tied('BackupJob', 'Unread'), ['Unexamined']],
    ['a VM on a network of its node', tied('LocalNetwork', 'Outage'), ['Ties']],
    ['an excluded container', container(), ['Excluded'], { exclusions: { types: ['lxc'] } }],
    ['a VM if the other nodes are excluded', vm(), ['NoTarget'], { exclusions: { nodes: ['pve2', 'pve3'] } }],
  ];
  for (const [title, traits, reasons, policy] of cases) {
    it(`counts ${title} as ${reasons.join(' and ') || 'movable'}`, () => {
      expect(assess([traits], policy)).to.deep.equal({
        guests: 1,
        movable: reasons.length === 0 ? 1 : 0,
        others: reasons.length === 0 ? [] : [{ reasons, count: 1 }],
      });
    });
  }

  it('says which setting frees how many guests, and each cost once', () => {
    const guests = [
      ...times(4, vm()),
      ...times(8, container()),
      ...times(3, container({ volumes: [LOCAL] })),
      ...times(4, vm({ devices: ['hostpci0'] })),
    ];
    expect(summaryOf(guests)).to.deep.equal({
      isFew: true,
      text:
        'Only 4 of 19 running guests can move. 8 containers need `migration.containers: Restart` (each move restarts the container); ' +
        '4 use passthrough devices; 3 containers need `migration.containers: Restart` and `migration.localDisks: true` (each move copies the disks).',
    });
  });

  it('gives a range, and does not call it few, while guests are not examined', () => {
    expect(summaryOf([vm(), ...times(9, {})])).to.deep.equal({
      isFew: false,
      text: 'At least 1 of 10 running guests can move. 9 have not been fully checked yet.',
    });
  });

  it('does not call it few if the user has excluded the others', () => {
    expect(summaryOf([vm(), ...times(9, container())], { exclusions: { types: ['lxc'] } })?.isFew).to.equal(
      false,
    );
  });

  it('says nothing about a cluster with only stopped guests and templates', () => {
    expect(summaryOf([{ status: 'stopped' }, { template: true }])).to.equal(undefined);
  });
});
