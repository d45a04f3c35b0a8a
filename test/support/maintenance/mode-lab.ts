import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { openHaLab } from './ha-lab.ts';
import { NODES, using } from './ha-sites.ts';
import { container, HA, ordinaryCluster, vm } from './ordinary-clusters.ts';

/** Labs whose admin puts pve3 into HA's maintenance mode. */

export const END_MODE = 'ha-manager crm-command node-maintenance disable pve3';
export const NEIGHBOURS = [using(vm, 100, 'pve1', 6), using(vm, 200, 'pve2', 6)];
/** The guests of pve3. HA manages only the first. */
export const OWN_GUESTS = [
  using(vm, 300, 'pve3', 4, HA),
  using(vm, 301, 'pve3', 4),
  using(container, 302, 'pve3', 2),
];

export async function openModeLab(
  guests: readonly GuestDocument[] = [...NEIGHBOURS, ...OWN_GUESTS],
  changes: Partial<ScenarioDocument> = {},
) {
  const lab = await openHaLab(ordinaryCluster(guests, { nodes: NODES, ...changes }));
  async function passMinutes(minutes: number): Promise<void> {
    for (let step = 0; step < 3 * minutes; step += 1) await lab.pass(20_000);
  }
  return {
    ...lab,
    passMinutes,
    /** Begins or ends the mode of pve3, and gives HA time to move its guests. */
    async setMode(isOn: boolean, minutes = 5): Promise<void> {
      lab.control.setMaintenance('pve3', isOn);
      await passMinutes(minutes);
    },
    guestsOn: (name: string) =>
      [...lab.cluster.guests.values()].flatMap(({ vmid, node }) => (node === name ? vmid : [])),
    /** The migrations that have been started, without the requests to HA. */
    moves: () =>
      lab.cluster.tasks.all().flatMap(({ type, migration }) => (type !== 'hamigrate' && migration) || []),
  };
}
