import type { Control } from '../../../simulator/control.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { BootFaultDocument, HarmEffect } from '../../../simulator/scenario/harm-document.ts';
import { HA } from '../maintenance/ordinary-clusters.ts';
import type { Dice } from './dice.ts';

/** What the operator is doing when the harm happens. */
export type Work = 'Balance' | 'Drain' | 'Reboot';

/** One way in which a run goes wrong. */
export interface HarmKind {
  readonly works: readonly Work[];
  /** The traits of all guests. By default, VMs, containers and HA guests are mixed. */
  readonly guests?: Partial<GuestDocument>;
  /** Settings of the maintenance. */
  readonly spec?: object;
  /**
   * - `None`: nothing is harmed, and users and backups do what looks like harm.
   * - `Guest`: the operator must list a guest, and finish once an admin has repaired it.
   * - `Node`: the maintenance must stall.
   */
  readonly victim: 'None' | 'Guest' | 'Node';
  /** How many guests may be harmed, and how many nodes rebooted, before the operator stops. */
  readonly limits?: { readonly guests?: number; readonly reboots?: number };
  /**
   * Set if a guest can do this to itself. Under balancing, the `Second` such guest stalls the cluster, and a single
   * one is only a `PossiblyHarmed`.
   */
  readonly underBalancing?: 'PossiblyHarmed' | 'Second';
  inject(control: Control, dice: Dice, work: Work): void;
}

export const NODES = ['pve1', 'pve2', 'pve3'];
const ALL: readonly Work[] = ['Balance', 'Drain', 'Reboot'];
const VMS = { type: 'qemu' } as const;
const CONTAINERS = { type: 'lxc' } as const;

const seconds = ({ between }: Dice, least: number, most: number) => `${Math.round(between(least, most))}s`;

/** The node that receives guests, or the new kernel, harms each guest before a second may follow. */
function onArrival(effect: HarmEffect, guests: Partial<GuestDocument>): HarmKind {
  return {
    ...{ works: ALL, guests, victim: 'Guest', limits: { guests: 1, reboots: 1 } },
    ...(['crash', 'freeze', 'hang'].includes(effect) && { underBalancing: 'Second' }),
    inject(control, dice, work) {
      const where = work === 'Reboot' ? { fromNextBoot: true } : { node: 'pve3' };
      control.addHarm({ effect, when: 'arrival', after: seconds(dice, 0, 60), ...where });
    },
  };
}

function onSource(effect: HarmEffect, guests: Partial<GuestDocument>): HarmKind {
  return {
    ...{ works: ALL, guests, victim: 'Guest' },
    ...(effect === 'crash' && { underBalancing: 'PossiblyHarmed' }),
    inject: (control, dice) =>
      control.addHarm({ effect, when: 'departure', after: seconds(dice, 0, 60), times: 1 }),
  };
}

function afterBoot(fault: (dice: Dice) => Omit<BootFaultDocument, 'node'>): HarmKind {
  return {
    ...{ works: ['Reboot'], guests: VMS, victim: 'Node', limits: { reboots: 1 } },
    inject(control, dice) {
      for (const node of NODES) control.addBootFault({ node, ...fault(dice) });
    },
  };
}

export const HARM_KINDS = {
  'no harm': { works: ALL, victim: 'None', inject: () => undefined },
  'VMs that crash': onArrival('crash', VMS),
  'containers that exit': onArrival('crash', CONTAINERS),
  'VMs that pause': onArrival('pause', VMS),
  'VMs with I/O errors': onArrival('io-error', VMS),
  'VMs that freeze': onArrival('freeze', VMS),
  'VMs whose QEMU hangs': onArrival('hang', VMS),
  'guests that stay locked': onArrival('lock', {}),
  'VMs that HA restarts': onArrival('crash', { ...VMS, ...HA }),
  'a node that panics with its first guest': onArrival('panic', { ...VMS, config: { onboot: 1 } }),
  'a VM that crashes on its source': onSource('crash', VMS),
  'a VM that stays paused on its source': onSource('pause', VMS),
  'a container that stays locked on its source': onSource('lock', CONTAINERS),
  'a guest that crashes minutes later': {
    ...{ works: ALL, guests: VMS, victim: 'Guest', underBalancing: 'PossiblyHarmed' },
    inject: (control, dice) => control.addHarm({ effect: 'crash', after: seconds(dice, 120, 420), times: 1 }),
  },
  'containers that exit after their node has booted': {
    ...{ works: ['Reboot'], guests: CONTAINERS, victim: 'Guest', limits: { reboots: 1 } },
    spec: { guestsThatCannotMove: 'Shutdown', migration: { containers: 'Never' } },
    inject: (control, dice) =>
      control.addHarm({ effect: 'crash', when: 'start', after: seconds(dice, 15, 60) }),
  },
  'a missing bridge': afterBoot(() => ({ missingBridge: 'vmbr0' })),
  'OSDs that stay down': afterBoot(() => ({ osdsDown: true })),
  'a kernel on which no guest starts': afterBoot(() => ({ failStarts: true })),
  'a node that resets itself': afterBoot((dice) => ({ resetAfter: seconds(dice, 60, 240) })),
} as const satisfies Readonly<Record<string, HarmKind>>;

export type HarmName = keyof typeof HARM_KINDS;

export function harmsDuring(work: Work): readonly HarmName[] {
  const kinds = Object.entries<HarmKind>(HARM_KINDS);
  return kinds.flatMap(([name, { works }]) => (works.includes(work) ? [name as HarmName] : []));
}
