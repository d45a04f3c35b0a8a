/** Requeue intervals that several steps of a maintenance share. */

export const IMMEDIATE_REQUEUE_MS = 1_000;
export const REBOOT_POLL_MS = 10_000;
export const WAITING_POLL_MS = 60_000;
