// @extended: It runs a maintenance on the simulator for each row.

import { expect } from 'chai';
import type { Control } from '../../../simulator/control.ts';
import type { HarmedGuest } from '../../../src/api/generated/pve-cluster.ts';
import { pasteIntoShell } from '../../support/advice/node-shell.ts';
import { type HarmWorld, harmWorlds } from '../../support/maintenance/harm-world.ts';
import { outdatedCluster } from '../../support/maintenance/host-world.ts';
import { container, HA, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
const VMID = 100;
const DRAIN = { action: 'Drain', nodes: ['pve1'], migration: { containers: 'Restart' } };

const GUESTS = {
  'a VM': vm(VMID, 'pve1', 4),
  'an HA VM': vm(VMID, 'pve1', 4, HA),
  'a container': container(VMID, 'pve1', 4),
  'an HA container': container(VMID, 'pve1', 4, HA),
};
type GuestKind = keyof typeof GUESTS;
const VMS: readonly GuestKind[] = ['a VM', 'an HA VM'];
const HA_GUESTS: readonly GuestKind[] = ['an HA VM', 'an HA container'];
const OTHER_GUESTS: readonly GuestKind[] = ['a VM', 'a container'];

interface Fault {
  readonly title: string;
  /** The guests that this fault can bring into the state. */
  readonly guests: readonly GuestKind[];
  cause(control: Control): void;
  /** Which of the message's command lines applies. By default, it is the first. */
  readonly line?: number;
}

const crash = (control: Control) => control.harmGuest(VMID, 'crash');
const halt = (control: Control) => control.setGuestStatus(VMID, 'internal-error');

function failEveryStart(control: Control): void {
  for (const node of NODES) control.failStarts(node);
  crash(control);
}

/** Real HA gets here by itself, because a lock makes each of its starts fail. */
function lockInErrorState(control: Control): void {
  crash(control);
  control.lockGuest(VMID, 'migrate');
  control.setHaState(VMID, 'error');
}

function withLock({ title, guests, cause }: Fault): Fault {
  return {
    title: `${title} and is locked`,
    guests,
    cause(control) {
      cause(control);
      control.lockGuest(VMID, 'migrate');
    },
  };
}

const CRASH: Fault = { title: 'has crashed', guests: OTHER_GUESTS, cause: crash };
const PAUSE: Fault = { title: 'is paused', guests: VMS, cause: (each) => each.harmGuest(VMID, 'pause') };
const HALT: Fault = { title: 'is halted', guests: VMS, cause: halt };
const HA_ERROR: Fault = { title: 'HA has given up on', guests: HA_GUESTS, cause: failEveryStart };

const FAULTS: Readonly<Record<HarmedGuest['state'], readonly Fault[]>> = {
  Stopped: [CRASH, withLock({ ...CRASH, guests: [...OTHER_GUESTS, ...HA_GUESTS] })],
  Paused: [PAUSE, withLock(PAUSE)],
  IoError: [{ title: 'has an I/O error', guests: VMS, cause: (each) => each.harmGuest(VMID, 'io-error') }],
  Halted: [HALT, withLock(HALT)],
  Frozen: [
    { title: 'is frozen', guests: VMS, cause: (each) => each.harmGuest(VMID, 'freeze') },
    { title: 'hangs in QEMU', guests: VMS, cause: (each) => each.harmGuest(VMID, 'hang'), line: 1 },
  ],
  Locked: [
    {
      title: 'runs with a lock',
      guests: [...OTHER_GUESTS, ...HA_GUESTS],
      cause: (each) => each.harmGuest(VMID, 'lock'),
    },
  ],
  // This guest runs already, so its only command accepts the harm.
  Restarted: [{ title: 'HA has restarted after a crash', guests: HA_GUESTS, cause: crash }],
  HaError: [HA_ERROR, { ...withLock(HA_ERROR), cause: lockInErrorState }],
};

/** Harms the guest once a drain has moved it, waits until the drain reports that, and repairs the nodes. */
async function harmAfterMigration(world: HarmWorld, { cause }: Fault, state: string): Promise<void> {
  await world.minutes(10, () => world.watched().some(({ node }) => node !== 'pve1'));
  await world.minutes(0.5);
  cause(world.control);
  await world.minutes(10, () => world.harmed()[0]?.state === state);
  await world.minutes(1);
  expect(world.harmed()[0]).to.include({ vmid: VMID, state });
  for (const node of NODES) world.control.allowStarts(node);
}

async function followAdvice(world: HarmWorld, { line = 0 }: Fault): Promise<void> {
  const message = world.stalled()?.message ?? '';
  const [, commands, node] = [...message.matchAll(/`((?:qm|pct|ha-manager) [^`]+)` on (\w+)/g)][line] ?? [];
  if (commands === undefined) world.accept(message);
  else await pasteIntoShell(world, commands, node);
}

describe('the printed repair command', () => {
  const open = harmWorlds();

  // CI tries each fault on its last kind of guest, which is one of HA's if the fault can strike those.
  for (const [state, faults] of Object.entries(FAULTS))
    for (const fault of faults)
      for (const kind of fault.guests)
        it(`brings up ${kind} that ${fault.title}, and the drain completes${searchUnless(kind === fault.guests.at(-1))}`, async () => {
          const world = await open(outdatedCluster([GUESTS[kind]]), DRAIN);
          await harmAfterMigration(world, fault, state);
          await followAdvice(world, fault);
          const isComplete = await world.finish(10);
          await world.minutes(1);
          expect(world.guest(VMID))
            .to.include({ status: 'running', lock: undefined })
            .and.not.have.property('hanging');
          expect(isComplete, world.ready()?.message).to.equal(true);
        });

  for (const [fault, kind, state] of [
    [HALT, 'a VM', 'Halted'],
    [HA_ERROR, 'an HA VM', 'HaError'],
  ] as const)
    it(`does not let the work go on while it has stopped ${kind} that ${fault.title}`, async () => {
      const world = await open(outdatedCluster([GUESTS[kind]]), DRAIN);
      await harmAfterMigration(world, fault, state);
      await followAdvice(world, fault);
      await world.minutes(3, () => world.harmed().length === 0);
      expect(world.guest(VMID)?.status).to.equal('running');
      expect(world.watched().map(({ vmid }) => vmid)).to.deep.equal([VMID]);
    });

  it('is not needed for a halted VM that a user stops for good', async () => {
    const world = await open(outdatedCluster([GUESTS['a VM']]), DRAIN);
    await harmAfterMigration(world, HALT, 'Halted');
    world.control.actAsUser(VMID, 'stop');
    expect(await world.finish(3)).to.equal(true);
  });
});
