import { type Filled, or, record, value, type Written } from './field-types.ts';
import { FLAG, KERNEL, NAME, TIME, VMID } from './values.ts';

/** What happens to a harmed guest. `guests/harm.ts` describes the effects. */
export const HARM_EFFECT = value({
  enum: ['crash', 'lock', 'pause', 'io-error', 'freeze', 'hang', 'panic', 'power-off', 'self-reboot'],
});
export type HarmEffect = Filled<typeof HARM_EFFECT>;

/** Harms guests some time after a migration or a start. A filter that is not set matches everything. */
export const HARM_RULE = record(
  { effect: HARM_EFFECT },
  {
    /**
     * - `arrival`: the guest begins to run on the node, and last ran on another one.
     * - `start`: the guest boots on the node.
     * - `run`: either of these.
     * - `departure`: a migration away from the node fails during the copy, and the guest stays there.
     */
    when: or(value({ enum: ['arrival', 'start', 'run', 'departure'] }), 'run'),
    after: or(TIME, '0s'),
    node: NAME,
    vmid: VMID,
    /** Limits the rule to nodes that run this kernel. */
    kernel: KERNEL,
    /** Limits the rule to nodes that have booted since the rule was added. */
    fromNextBoot: or(FLAG, false),
    /** How often the rule applies. By default there is no limit. */
    times: value({ type: 'integer', minimum: 1 }),
  },
);
export type HarmRuleDocument = Written<typeof HARM_RULE>;
export type HarmRuleSpecification = Filled<typeof HARM_RULE>;

/** What is wrong with a node after its next boot. */
export const BOOT_FAULT = record(
  { node: NAME },
  {
    /** A bridge that stays configured, but does not become active. */
    missingBridge: NAME,
    /** A CPU flag that the new kernel or microcode withdraws. */
    missingCpuFlag: NAME,
    osdsDown: or(FLAG, false),
    failStarts: or(FLAG, false),
    failContainerStarts: or(FLAG, false),
    /** A storage that stays configured, but is not active on this node. */
    missingStorage: NAME,
    /** How long the node runs before it resets itself, which it does once. */
    resetAfter: TIME,
  },
);
export type BootFaultDocument = Written<typeof BOOT_FAULT>;
export type BootFault = Filled<typeof BOOT_FAULT>;

/** What a user does to a guest in Proxmox's web UI. */
export const USER_ACTION = value({
  enum: [
    'start',
    'stop',
    'shutdown',
    'reboot',
    'reset',
    'pause',
    'hibernate',
    'resume',
    'destroy',
    'template',
  ],
});
export type UserAction = Filled<typeof USER_ACTION>;

export const BACKUP_MODE = or(value({ enum: ['snapshot', 'stop'] }), 'snapshot');
export type BackupMode = Filled<typeof BACKUP_MODE>;

const IS_FOR_VMS_ONLY: Readonly<Record<HarmEffect | UserAction, boolean>> = {
  crash: false,
  lock: false,
  pause: true,
  'io-error': true,
  freeze: true,
  hang: true,
  panic: false,
  'power-off': false,
  'self-reboot': false,
  start: false,
  stop: false,
  shutdown: false,
  reboot: false,
  reset: true,
  hibernate: true,
  resume: true,
  destroy: false,
  template: false,
};

/** Whether this type of guest can suffer the effect, or offers the action. */
export function appliesTo(type: 'qemu' | 'lxc', change: HarmEffect | UserAction): boolean {
  return type === 'qemu' || !IS_FOR_VMS_ONLY[change];
}
