import { expect } from 'chai';
import { locateGuest, readNodeFate } from '../../../../src/migrations/watch/locate-guest.ts';
import type { ListedGuest } from '../../../../src/migrations/watch/watch-record.ts';
import { absentNode, guest, haService, node } from '../../../support/balancing/cluster-model.ts';
import { type Answers, lookContext } from '../../../support/policies/look-context.ts';
import { harmed, msAt, watched } from '../../../support/policies/watch-entries.ts';

const OFFLINE: Answers = { bootedAt: 'Unreachable', nodes: [node('pve1'), absentNode('pve2', 'Offline')] };
const RELEASED = { kind: 'Released' };
const UNREADABLE = { kind: 'Unreadable' };
const onPve3 = (traits: object = {}) => ({
  guests: [guest(100, 'pve1', { ha: haService() }), guest(101, 'pve3', traits)],
});
const movedAt = (seconds: number) => ({ kind: 'Moved', node: 'pve3', leftTime: msAt(seconds) });
type Row = readonly [string, Answers, object, ListedGuest?];

describe('readNodeFate', () => {
  for (const [title, answers, fate, changes] of [
    ['that booted 15 s after the migration began', { bootedAt: -15 }, 'Up'],
    ['that booted 16 s after the migration began', { bootedAt: -14 }, 'WentDown'],
    ['whose reboot has started the guest', { bootedAt: -14 }, 'Up', { migration: undefined }],
    ['that a user has rebooted', { bootedAt: 16, hasShutdownTask: true }, 'ShutDown'],
    ["that is not the guest's target", { bootedAt: 16 }, 'Up', { node: 'pve1' }],
    ['that is online and does not respond', { bootedAt: 'Unreachable' }, 'Unknown'],
    ['that is offline', OFFLINE, 'WentDown'],
    ['that a user has shut down', { ...OFFLINE, hasShutdownTask: true }, 'ShutDown'],
    ['that looks offline without quorum', { ...OFFLINE, quorate: false }, 'Unknown'],
  ] as const)
    it(`is ${fate} for a node ${title}`, async () =>
      expect(await readNodeFate(lookContext(answers), watched(changes))).to.equal(fate));
});

describe('locateGuest if the node no longer has the guest', () => {
  const unreadableOn = (node: string) => ({
    guests: [],
    unreadable: [
      { vmid: 100, node: 'pve1', detail: '' },
      { vmid: 101, node, detail: '' },
    ],
  });
  const FAILED_START: Answers = { causes: { pve2: 'StartFailed' } };
  const CASES: readonly Row[] = [
    ['releases a deleted guest', { guests: [] }, RELEASED],
    ['follows a guest from the time of its departure', {}, movedAt(40)],
    ['follows a guest that is unreadable on its new node', unreadableOn('pve3'), movedAt(40)],
    ['does not judge a guest on an unknown node', unreadableOn(''), UNREADABLE],
    ['releases a guest that a user stopped before it left', { causes: { pve2: 'Intended' } }, RELEASED],
    [
      'releases a guest that a user shut down after it left',
      { causes: { pve3: 'ShutdownTimedOut' } },
      RELEASED,
    ],
    ['follows a harmed guest from now', {}, movedAt(60), harmed()],
    ['follows a guest that has left its source from now', {}, movedAt(60), watched({ node: 'pve1' })],
    [
      'confirms a guest that HA has moved after a failed start',
      { ...FAILED_START, ...onPve3({ ha: haService() }) },
      {
        kind: 'Suspect',
        harm: { state: 'Restarted', detail: 'no bridge' },
        confirmMs: 0,
        isHaManaged: true,
        node: 'pve3',
      },
    ],
    [
      "reports HA's error state of a guest that has failed to start on its next node too",
      { ...FAILED_START, ...onPve3({ status: 'stopped', ha: haService({ state: 'error' }) }) },
      {
        kind: 'Suspect',
        harm: { state: 'HaError', detail: 'no bridge' },
        confirmMs: 0,
        isHaManaged: true,
        node: 'pve3',
      },
    ],
    ['follows a VM whose start failed from its arrival', FAILED_START, movedAt(0)],
    [
      'follows a new container whose start failed from now',
      FAILED_START,
      { ...movedAt(60), failedArrival: { state: 'Restarted', detail: 'no bridge' } },
      watched({ type: 'lxc' }),
    ],
    [
      'notes that a new container whose start failed is still stopped on its next node',
      { ...FAILED_START, ...onPve3({ status: 'stopped' }) },
      { ...movedAt(60), failedArrival: { state: 'Stopped', detail: 'no bridge' } },
      watched({ type: 'lxc' }),
    ],
    [
      'follows a proven container whose start failed from its arrival',
      FAILED_START,
      movedAt(0),
      watched({ type: 'lxc', proven: true }),
    ],
  ];
  for (const [title, answers, finding, entry = watched()] of CASES)
    it(title, async () => {
      const context = lookContext({ ...onPve3(), departedAt: 40, ...answers });
      expect(await locateGuest(context, entry, true)).to.deep.equal(finding);
    });
});

describe('locateGuest if the node does not respond', () => {
  const lost = (state: string, node: string, confirmMs: number, isHaManaged: boolean) => ({
    kind: 'Suspect',
    harm: { state },
    confirmMs,
    isHaManaged,
    nodeWentDown: true,
    node,
  });
  const ha = haService();
  const CASES: readonly Row[] = [
    ['does not judge a guest on an online node', {}, UNREADABLE],
    ['does not take an unlisted guest for deleted', { guests: [] }, UNREADABLE],
    [
      'follows a guest without reading its old node',
      { ...onPve3(), causes: { pve2: 'Intended' } },
      movedAt(60),
    ],
    [
      "does not follow a guest while the node's fate is unknown",
      { ...onPve3(), bootedAt: 'Unreachable' },
      UNREADABLE,
    ],
    ['suspects a guest on an offline node', OFFLINE, lost('Stopped', 'pve2', 120_000, false)],
    [
      'confirms a guest that HA has recovered at once',
      { ...OFFLINE, ...onPve3({ ha }) },
      lost('Restarted', 'pve3', 0, true),
    ],
    [
      'confirms a guest that HA has yet to start at once',
      { ...OFFLINE, ...onPve3({ ha, status: 'stopped' }) },
      lost('Stopped', 'pve3', 0, true),
    ],
    ['releases a guest whose node a user has shut down', { ...OFFLINE, hasShutdownTask: true }, RELEASED],
    [
      'keeps a harmed guest whose node a user has shut down',
      { ...OFFLINE, hasShutdownTask: true },
      UNREADABLE,
      harmed(),
    ],
  ];
  for (const [title, answers, finding, entry = watched()] of CASES)
    it(title, async () =>
      expect(await locateGuest(lookContext(answers), entry, false)).to.deep.equal(finding),
    );
});
