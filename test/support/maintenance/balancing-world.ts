import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { guestsOn, type HarmWorld, harmWorlds } from './harm-world.ts';
import { outdatedCluster } from './host-world.ts';
import { vm } from './ordinary-clusters.ts';

/** Returns a function that opens a world in which a policy fills the empty node pve3, and no maintenance exists. */
export function balancingWorlds(): (guests?: readonly GuestDocument[], spec?: object) => Promise<HarmWorld> {
  const open = harmWorlds();
  return async (guests = guestsOn(vm, [8, 8]), spec = {}) => {
    const world = await open(outdatedCluster(guests), { suspend: true });
    world.removeMaintenance();
    world.balance(spec);
    return world;
  };
}
