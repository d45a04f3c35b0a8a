import type { Guest } from '../../../src/balancing/model/cluster.ts';
import type { HaRule, NodeAffinity } from '../../../src/balancing/model/high-availability.ts';
import type { NodeTurn } from '../../../src/maintenance/preview/preview-maintenance.ts';
import { summarizePreview } from '../../../src/maintenance/preview/summarize-preview.ts';
import { haService, NO_HA } from '../balancing/cluster-model.ts';
import { type DrainTraits, decidedDrain } from './decided-drain.ts';
import { liveVm, withRoom } from './tight-cluster.ts';

/** Decides the turn of a node whose HA guests have a home, on a cluster model. Sizes are in GiB of 100 per node. */

export const DRAIN: Lab = { spec: { action: 'Drain' } };
export const MIGRATE: Lab = { haOnReboot: 'Migrate' };

export interface Lab extends DrainTraits {
  /** The GiB that pve2 and pve3 have left below the memory limit. Each has 10 more until it is full. */
  readonly room?: readonly number[];
  readonly guests?: readonly Guest[];
  readonly rules?: readonly HaRule[];
  /** Changes to the nodes, by name. */
  readonly nodes?: Readonly<Record<string, object>>;
  readonly nativeRebalancing?: boolean;
}

export const haVm = (vmid: number, size: number, traits: Partial<Guest> = {}) =>
  liveVm(vmid, size, { ha: haService(), ...traits });
export const withDevice = (vmid: number, traits: Partial<Guest> = {}, size = 1) =>
  liveVm(vmid, size, traits, { devices: ['hostpci0'] });
export const STOPPED = { status: 'stopped', ha: haService({ state: 'stopped' }) } as const;

/** Returns a rule that prefers these nodes in this order. */
export function home(vmids: readonly number[], names = ['pve1', 'pve2'], strict = false): NodeAffinity {
  const nodes = names.map((name, at) => ({ name, priority: names.length - at }));
  return { kind: 'NodeAffinity', name: `home-${names[0]}`, vmids, nodes, strict, affinity: 'Positive' };
}

/** Decides the turn of pve1. By default it has only VM 100 of 10 GiB, which HA would move to pve2. */
export function decide({
  room = [30, 30],
  guests = [haVm(100, 10)],
  rules = [home([100])],
  nativeRebalancing = false,
  nodes = {},
  ...traits
}: Lab) {
  const cluster = withRoom(room, guests, { ha: { ...NO_HA, rules, nativeRebalancing } });
  return decidedDrain(
    { ...cluster, nodes: cluster.nodes.map((each) => ({ ...each, ...nodes[each.name] })) },
    traits,
  );
}

export async function turnOf(lab: Lab, guests: NodeTurn['guests'] = []): Promise<NodeTurn> {
  const stuck = (await decide(lab)).guests.filter(({ why }) => why);
  const nothing = { migrations: [], proposed: [], targets: [], obstacles: [], brokenTies: [], notes: [] };
  return { ...nothing, node: 'pve1', guests, stuck, returnsHome: true };
}

export const adviceFor = async (lab: Lab) => summarizePreview([await turnOf(lab)]).advice;
