import { expect } from 'chai';
import type { Sighting } from '../../../../src/migrations/guest-watch.ts';
import { lookAtGuest } from '../../../../src/migrations/watch/look-at-guest.ts';
import type { ListedGuest } from '../../../../src/migrations/watch/watch-record.ts';
import { guest } from '../../../support/balancing/cluster-model.ts';
import { type Answers, lookContext, UNREACHABLE } from '../../../support/policies/look-context.ts';
import { harmed, msAt, timeAt, watched } from '../../../support/policies/watch-entries.ts';

const WELL = { kind: 'Well', hasHeartbeat: false, wasRestarted: false };
const STARTED = { ...WELL, wasRestarted: true };
const BUSY = { kind: 'Busy' };
const RELEASED = { kind: 'Released' };
const suspect = (state: string, confirmSeconds: number, more: object = {}) => ({
  kind: 'Suspect',
  harm: { state, locked: false },
  confirmMs: confirmSeconds * 1_000,
  isHaManaged: false,
  ...more,
});
const locked = (state: string, confirmSeconds: number) =>
  suspect(state, confirmSeconds, { harm: { state, locked: true } });
const listedWith = (traits: object) => ({ guests: [guest(100, 'pve2'), guest(101, 'pve2', traits)] });
const HA = { haManaged: true, haState: 'started' };

type Row = readonly [
  title: string,
  entry: ListedGuest,
  answers: Answers,
  finding: object,
  last?: Partial<Sighting>,
];

function itFinds(rows: readonly Row[]): void {
  for (const [title, entry, answers, finding, last] of rows)
    it(title, async () => {
      const look = await lookAtGuest(lookContext(answers), entry, last as Sighting | undefined);
      expect(look.finding).to.deep.equal(finding);
    });
}

describe('lookAtGuest for a guest that does not run', () => {
  const stopped = (more: Answers = {}) => ({ ...more, reading: { status: 'stopped', ...more.reading } });
  const onRequest = (reading: object) => stopped({ reading, causes: { pve1: 'Intended', pve2: 'Intended' } });
  const LEFT_BEHIND = watched({ type: 'lxc', node: 'pve1' });
  const STARTING = stopped({ causes: { pve2: 'Pending' } });
  const BACKUP = listedWith({ activeTask: 'vzdump', backup: 'Running' });
  itFinds([
    ['releases a deleted guest', watched(), { reading: { kind: 'Absent' }, guests: [] }, RELEASED],
    [
      'does not judge an unreachable guest',
      watched(),
      { reading: UNREACHABLE, guests: [] },
      { kind: 'Unreadable' },
    ],
    [
      'waits for the migration that has locked a harmed guest',
      harmed(),
      stopped({ reading: { lock: 'migrate' }, ...listedWith({ activeTask: 'qmigrate' }) }),
      BUSY,
    ],
    [
      'reports a new lock of a harmed guest that no task holds',
      harmed(),
      stopped({ reading: { lock: 'migrate' } }),
      locked('Stopped', 20),
    ],
    ['gives a stopped guest 20 s', watched(), stopped(), suspect('Stopped', 20)],
    [
      "releases a guest whose node's slow clock dates its shutdown before the migration",
      watched(),
      stopped({ bootedAt: 30, hasShutdownTask: true, shutDownAt: -150 }),
      RELEASED,
    ],
    [
      'blames a reset after a reboot on the node, although the reboot has left a shutdown task',
      watched({ migration: undefined }),
      stopped({ bootedAt: 30, hasShutdownTask: true, shutDownAt: -1 }),
      suspect('Stopped', 20, { nodeWentDown: true }),
    ],
    ['gives HA a minute', watched(), stopped({ reading: HA }), suspect('Stopped', 60, { isHaManaged: true })],
    ['gives a start ten minutes', watched(), STARTING, suspect('Stopped', 600)],
    ['waits for the start of a harmed guest', harmed(), STARTING, BUSY],
    ['waits for HA to start a container on its source', LEFT_BEHIND, onRequest(HA), BUSY],
    [
      'waits for a quorum to start a container again',
      watched({ restart: 'Allowed' }),
      stopped({ quorate: false }),
      BUSY,
    ],
    [
      'gives a container 20 s until its restart',
      watched({ restart: 'Allowed' }),
      stopped(),
      suspect('Stopped', 20),
    ],
    [
      'gives a stopped guest 20 s without a quorum too',
      watched(),
      stopped({ quorate: false }),
      suspect('Stopped', 20),
    ],
    [
      'reports a locked container without a quorum',
      watched({ restart: 'Allowed' }),
      { quorate: false, reading: { lock: 'migrate' } },
      locked('Locked', 20),
    ],
    ['releases a container that a user has stopped', LEFT_BEHIND, onRequest({}), RELEASED],
    ['releases an HA VM that was stopped on its source', watched({ node: 'pve1' }), onRequest(HA), RELEASED],
    [
      'releases an HA container that was stopped on its target',
      watched({ type: 'lxc' }),
      onRequest(HA),
      RELEASED,
    ],
    [
      'releases a guest whose node a user has rebooted',
      watched(),
      stopped({ bootedAt: 30, hasShutdownTask: true }),
      RELEASED,
    ],
    [
      'blames a node that has reset itself',
      watched(),
      stopped({ bootedAt: 30 }),
      suspect('Stopped', 20, { nodeWentDown: true }),
    ],
    ['waits for a migration', watched(), stopped(listedWith({ activeTask: 'qmigrate' })), BUSY],
    ['gives a backup five minutes', watched(), stopped(BACKUP), suspect('Stopped', 300)],
    [
      'gives a backup job five minutes',
      watched(),
      stopped(listedWith({ backup: 'Running' })),
      suspect('Stopped', 300),
    ],
    ['seeks no other cause for a harmed guest', harmed(), stopped(BACKUP), suspect('Stopped', 20)],
    [
      'explains no pause by a boot or a backup',
      watched(),
      { ...BACKUP, bootedAt: 30, reading: { status: 'paused' } },
      suspect('Paused', 20),
    ],
  ]);
});

describe('lookAtGuest for a running guest', () => {
  const crashed = (detail?: string) =>
    suspect('Restarted', 0, { harm: { state: 'Restarted', locked: false, detail } });
  const CRASHED = crashed();
  const RECOVERED = { ...CRASHED, isHaManaged: true };
  const EARLY: Answers = { handedOverAt: -25, startedAt: 111 };
  const START: Answers = { arrivedAt: -10, startedAt: 16, reading: { uptimeSeconds: 44 } };
  const BY_HA: Answers = { arrivedAt: -10, startedAt: 1, reading: HA };
  const REPAIRED = watched({ startTime: timeAt(0), disturbed: true });
  const AHEAD = (uptimeSeconds: number): Answers => ({ startedAt: 100, reading: { uptimeSeconds } });
  itFinds([
    [
      'takes a first start within 135 s for the arrival, because clocks differ',
      watched(),
      { startedAt: 135 },
      WELL,
    ],
    ['takes a later first start for a crash', watched(), { startedAt: 136 }, CRASHED],
    [
      "takes an HA guest's first start after 121 s for a crash",
      watched(),
      { startedAt: 121, reading: HA },
      RECOVERED,
    ],
    ['takes a second start for a crash', watched(), START, CRASHED],
    [
      'counts an arrival that a slow clock dates before the migration',
      watched(),
      { ...START, arrivedAt: -150 },
      CRASHED,
    ],
    [
      'ignores a start before the margin of a reboot',
      watched({ migration: undefined }),
      { ...START, arrivedAt: -31 },
      WELL,
    ],
    [
      "takes a repaired guest's late start task for the repair if its process is older",
      REPAIRED,
      AHEAD(45),
      WELL,
    ],
    [
      "takes a repaired guest's late start task for a crash if its process is new",
      REPAIRED,
      AHEAD(44),
      CRASHED,
    ],
    ["takes HA's start after a second for a crash", watched(), BY_HA, RECOVERED],
    ['takes no start on the source for the arrival', watched({ node: 'pve1' }), { startedAt: 1 }, CRASHED],
    ['takes a first start 136 s after the handover for a crash', watched(), EARLY, CRASHED],
    ['ignores the handover of a container', watched({ type: 'lxc' }), EARLY, WELL],
    ['ignores the handover of a VM without a source', watched({ source: undefined }), EARLY, WELL],
    ['ignores the handover of a proven VM', watched({ proven: true }), EARLY, WELL],
    ['ignores the handover of a disturbed VM', watched({ disturbed: true }), EARLY, WELL],
    ['ignores the handover of a harmed VM', harmed(), { ...EARLY, startedAt: -9, reading: HA }, WELL],
    [
      'keeps the error of a failed start while the guest runs on another node',
      harmed({ state: 'Restarted', detail: 'no bridge', node: 'pve3' }),
      {},
      crashed('no bridge'),
    ],
    [
      'keeps a container listed that runs on its source after a retreat',
      harmed({ detail: 'no bridge', node: 'pve1', retreat: 'Starting' }),
      {},
      crashed('no bridge'),
    ],
    [
      'keeps a guest listed whose node went down, even if it runs there after a failed start',
      harmed({ state: 'Restarted', detail: 'no bridge', nodeWentDown: true }),
      {},
      crashed('no bridge'),
    ],
    [
      'finds a guest well that runs on the node on which its start had failed',
      harmed({ state: 'Restarted', detail: 'no bridge' }),
      {},
      WELL,
    ],
    [
      'takes a recovery from a dead node for no repair',
      harmed({ node: 'pve3', nodeWentDown: true }),
      {},
      CRASHED,
    ],
    ['finds a guest well that has outlived the outage of its node', harmed({ nodeWentDown: true }), {}, WELL],
    ["notes a user's restart", watched(), { restart: 'User' }, STARTED],
    ['gives a migration lock 20 s', watched(), { reading: { lock: 'migrate' } }, locked('Locked', 20)],
    ['skips the tasks of the process that was well', watched(), START, WELL, { wellProcessStart: msAt(12) }],
    ['reads the tasks of a new process', watched(), START, CRASHED, { wellProcessStart: msAt(11) }],
    [
      'blames a restart on a node that has reset itself',
      watched(),
      { ...START, bootedAt: 16 },
      { ...CRASHED, nodeWentDown: true },
    ],
    [
      'excuses no crash by a migration',
      watched(),
      { ...START, ...listedWith({ activeTask: 'qmigrate' }) },
      CRASHED,
    ],
    ['expects a start after a failed migration', watched({ restart: 'Allowed' }), START, STARTED],
    [
      "takes HA's start after a failed migration for a crash",
      watched({ restart: 'Allowed' }),
      BY_HA,
      RECOVERED,
    ],
    [
      'expects a start after a user has taken a guest off its rebooted node',
      watched({ migration: undefined, node: 'pve3' }),
      START,
      STARTED,
    ],
    ['reports a crash on a rebooted node', watched({ migration: undefined }), START, CRASHED],
    ['reports a crash after a user has moved a migrated guest on', watched({ node: 'pve3' }), START, CRASHED],
    ['keeps a Restarted guest harmed', harmed({ state: 'Restarted' }), {}, CRASHED],
    ['lets a user repair a Restarted guest', harmed({ state: 'Restarted' }), { restart: 'User' }, STARTED],
    ['takes the start of a harmed guest for its repair', harmed(), START, STARTED],
    [
      "still reports a harmed guest after HA's start if no task shows its arrival",
      harmed(),
      { startedAt: 1, reading: HA },
      RECOVERED,
    ],
    ["takes HA's start for no repair", harmed(), BY_HA, RECOVERED],
    ['lets a user repair an HA guest', harmed(), { ...BY_HA, restart: 'User' }, STARTED],
    ["takes a start at the node's boot for no repair", harmed({ nodeWentDown: true }), START, CRASHED],
    ["takes the end of HA's error state for a repair", harmed({ state: 'HaError' }), BY_HA, STARTED],
  ]);

  for (const [title, reading, expected] of [
    ["remembers the start of a well guest's process", { uptimeSeconds: 50 }, msAt(10)],
    ['remembers no process without an uptime', {}, undefined],
    ['remembers no process of a locked guest', { uptimeSeconds: 50, lock: 'migrate' }, undefined],
  ] as const)
    it(title, async () =>
      expect((await lookAtGuest(lookContext({ reading }), watched(), undefined)).wellProcessStart).to.equal(
        expected,
      ),
    );
});

describe('lookAtGuest for a VM whose balloon driver has reported', () => {
  const VM = watched({ heartbeat: true });
  const BOOTED = watched({ heartbeat: true, migration: undefined });
  const ALIVE = { ...WELL, hasHeartbeat: true };
  const FROZEN = suspect('Frozen', 120);
  const beat = (seconds: number) => ({ heartbeatTime: msAt(seconds) });
  const RESET: Answers = { restart: 'User', startedAt: 5 };
  itFinds([
    ['accepts a heartbeat of 29 s ago', VM, { reading: beat(31) }, ALIVE],
    ['suspects a heartbeat of 30 s ago', VM, { reading: beat(30) }, FROZEN],
    ['accepts an old heartbeat that has advanced', VM, { reading: beat(20) }, ALIVE, beat(10)],
    ['suspects a fresh heartbeat that stands still', VM, { reading: beat(50) }, FROZEN, beat(50)],
    ['suspects an old heartbeat after a look without any', VM, { reading: beat(20) }, FROZEN, {}],
    ['suspects a heartbeat that has vanished', VM, { seconds: 29 }, FROZEN, beat(10)],
    ['waits 30 s for the first heartbeat', VM, { seconds: 29 }, BUSY],
    ['suspects silence after 30 s', VM, { seconds: 30 }, FROZEN],
    ['waits for a snapshot', VM, { reading: { lock: 'snapshot' } }, BUSY],
    ['excuses no silence by a migration lock', VM, { reading: { lock: 'migrate' } }, locked('Frozen', 120)],
    ['waits eight minutes for a boot', BOOTED, { seconds: 479 }, BUSY],
    ['suspects a longer boot', BOOTED, { seconds: 480 }, FROZEN],
    ['suspects silence after a finished boot', BOOTED, { reading: beat(20) }, FROZEN],
    [
      "excuses silence by a user's reset, which keeps the process",
      VM,
      { ...RESET, reading: { uptimeSeconds: 60 } },
      STARTED,
      { wellProcessStart: msAt(0) },
    ],
    ['ignores a heartbeat within 15 s of a reset', VM, { ...RESET, reading: beat(20) }, STARTED],
    ['suspects silence once the VM has reported after a reset', VM, { ...RESET, reading: beat(21) }, FROZEN],
    [
      'expects no heartbeat yet from a Stopped VM that was started',
      harmed({ heartbeat: true }),
      RESET,
      STARTED,
    ],
    [
      'keeps a Frozen VM harmed until it reports',
      harmed({ heartbeat: true, state: 'Frozen' }),
      RESET,
      FROZEN,
    ],
  ]);
});

describe('lookAtGuest for a guest that runs on its source', () => {
  const onSource = (changes: object = {}) => watched({ node: 'pve1', ...changes });
  const TO_TARGET = { kind: 'Moved', node: 'pve2', leftTime: msAt(60) };
  const ARRIVED = { handedOverAt: -10 };
  const RESET = { ...ARRIVED, bootedAt: 30 };
  itFinds([
    ['turns to a target that went down with the guest', onSource(), RESET, TO_TARGET],
    [
      'turns to a target that could not start the guest',
      onSource(),
      { ...ARRIVED, causes: { pve2: 'StartFailed' } },
      TO_TARGET,
    ],
    ['ignores a target on which nothing has failed', onSource(), ARRIVED, WELL],
    [
      'ignores a failed start on a target that the guest never reached',
      onSource(),
      { causes: { pve2: 'StartFailed' } },
      WELL,
    ],
    [
      'turns to a target at whose start of a container the migration has failed',
      onSource({ type: 'lxc', restart: 'Allowed' }),
      { causes: { pve2: 'StartFailed' } },
      TO_TARGET,
    ],
    [
      "ignores a target without a failed start after a container's failed migration",
      onSource({ type: 'lxc', restart: 'Allowed' }),
      {},
      WELL,
    ],
    ['ignores a target that a user has rebooted', onSource(), { ...RESET, hasShutdownTask: true }, WELL],
    [
      'ignores a later boot of the target of a proven guest',
      onSource({ proven: true }),
      { ...RESET, bootedAt: 300 },
      WELL,
    ],
    ['ignores the target of a disturbed guest', onSource({ disturbed: true }), RESET, WELL],
    ['ignores the target of a harmed guest', harmed({ node: 'pve1' }), RESET, WELL],
    ['ignores the target once the guest is on a third node', watched({ node: 'pve3' }), RESET, WELL],
  ]);
});
