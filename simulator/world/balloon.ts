import type { Guest } from './guest.ts';

/** What QEMU has heard from a VM's balloon driver (docs/development/proxmox-api.md §4.6). */
export interface BalloonReport {
  /** When the driver last reported, in seconds since the epoch. */
  readonly timeSeconds: number;
  /** Whether the report had the memory figures. */
  readonly hasFigures: boolean;
}

const POLL_SECONDS = 2;
/** Windows loads its driver this long after it began to boot, however late the balloon service starts. */
const WINDOWS_DRIVER_MS = 15_000;

/** Whether a VM has a balloon device. `balloon: 0` removes it. */
export function hasBalloonDevice({ config }: Guest): boolean {
  return Number(config.balloon) !== 0;
}

/** Whether a VM that has booted reports its own view of its memory. */
export function reportsMemory(guest: Guest): boolean {
  return hasBalloonDevice(guest) && (guest.balloonDriver === 'linux' || guest.balloonDriver === 'windows');
}

/** Returns the driver's last report to the VM's present process. The driver reports only while the kernel runs. */
export function lastBalloonReport(guest: Guest, now: number): BalloonReport | undefined {
  const { haltedSince = now, bootTime, bootMs, startTime, balloonDriver } = guest;
  const polled = (time: number) => Math.floor(time / 1_000 / POLL_SECONDS) * POLL_SECONDS;
  const ranMs = haltedSince - bootTime;
  if (reportsMemory(guest) && ranMs >= bootMs) return { timeSeconds: polled(haltedSince), hasFigures: true };
  if (balloonDriver.startsWith('windows') && ranMs >= WINDOWS_DRIVER_MS)
    return { timeSeconds: polled(Math.max(bootTime + WINDOWS_DRIVER_MS, startTime)), hasFigures: false };
  // After a reboot within the same process, QEMU still shows the last report from before.
  const hasReported = reportsMemory(guest) && bootTime - startTime >= bootMs;
  return hasReported ? { timeSeconds: polled(bootTime), hasFigures: true } : undefined;
}
