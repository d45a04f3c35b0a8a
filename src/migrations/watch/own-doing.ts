import type { HarmedGuest } from '../../api/generated/pve-cluster.ts';
import type { GuestHarm } from './harm-messages.ts';
import { hasFailedToStart } from './watch-state.ts';

const MAY_BE_OWN_DOING: Readonly<Record<HarmedGuest['state'], boolean>> = {
  Stopped: true,
  Restarted: true,
  Frozen: true,
  Paused: false,
  IoError: false,
  Halted: false,
  Locked: false,
  HaError: false,
};

/** Whether a guest can get into this state by itself. It can neither lock itself nor make its start fail. */
export function mayBeOwnDoing(harm: GuestHarm): boolean {
  return MAY_BE_OWN_DOING[harm.state] && !harm.locked && !hasFailedToStart(harm);
}
