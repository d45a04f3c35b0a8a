import type { WatchedGuest } from '../../api/generated/pve-cluster.ts';

/** Whether a watched or harmed guest is listed because a node's reboot has started it, and not for a migration. */
export function isStartedByReboot({ migration }: Pick<WatchedGuest, 'migration'>): boolean {
  return migration === undefined;
}
