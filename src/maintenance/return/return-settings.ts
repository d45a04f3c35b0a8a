import type { Cluster } from '../../balancing/model/cluster.ts';
import { mergeExclusions } from '../../balancing/model/exclusion-kinds.ts';
import { withoutOptOut } from '../../balancing/model/exclusions.ts';
import type { PlacementRule } from '../../balancing/model/placement.ts';
import { indexCluster } from '../../balancing/rules/cluster-index.ts';
import { keepsTogether } from '../../balancing/rules/rule-types.ts';
import type { PlanSettings } from '../../migrations/plan/planning-input.ts';
import { absentGuests, type GuestHome, type Homes, isTied } from '../homes/guest-homes.ts';
import {
  drainSettings,
  maintenanceSettings,
  type PolicySpec,
  withoutDefaultLimit,
  withoutDrainedTargets,
} from '../moves/inherited-settings.ts';

/** Returns the spec under which no other guests move than these. */
function movingOnly(spec: PolicySpec, vmids: ReadonlySet<number>, { guests }: Cluster): PolicySpec {
  const otherVmids = guests.map(({ vmid }) => vmid).filter((vmid) => !vmids.has(vmid));
  return { ...spec, exclusions: mergeExclusions(spec.exclusions, [{ vmids: otherVmids }]) };
}

/**
 * Returns the settings that migrate guests back to their homes. The policy's own rules take precedence. A guest that
 * is at home never moves, not even to make room. The default limit on configured memory does not apply, because the
 * home has held its guests before.
 *
 * @param homes All known homes. An absent guest may follow a returning one, to which a rule binds it.
 * @param newcomers The guests that may leave another guest's home to make room.
 */
export function returnSettings(
  inherited: PolicySpec,
  returning: Homes,
  homes: Homes,
  cluster: Cluster,
  newcomers: readonly number[] = [],
): PlanSettings {
  const { nodes } = cluster;
  const drawnVmids = new Set(drawnByPreferences(inherited, cluster));
  const movableVmids = absentGuests(homes, cluster)
    .map(({ vmid }) => vmid)
    .filter((vmid) => returning.has(vmid) || !drawnVmids.has(vmid));
  const spec = movingOnly(inherited, new Set([...movableVmids, ...newcomers]), cluster);
  const placement = { ...spec.placement, drainNodes: [] };
  const settings = maintenanceSettings(withoutDrainedTargets(spec, nodes), placement, [
    'Rules',
    'Preferences',
  ]);
  const pinSettings = withReturnPins(withoutDefaultLimit(settings), absentGuests(returning, cluster));
  return withoutOptOut(
    { ...pinSettings, placement: { ...pinSettings.placement, movesProxlbGroups: true } },
    'StayTag',
    'Exclusion',
  );
}

/** Returns the guests that a preferred rule could move by themselves, and that follow no other guest. */
function drawnByPreferences(spec: PolicySpec, cluster: Cluster): readonly number[] {
  const { placementRules, partnersOf } = indexCluster(cluster, maintenanceSettings(spec, spec.placement, []));
  const boundVmids = new Set(placementRules.filter(keepsTogether).flatMap(({ vmids }) => vmids));
  return placementRules
    .flatMap(({ enforcement, vmids }) => (enforcement === 'Preferred' ? vmids : []))
    .filter((vmid) => !boundVmids.has(vmid) && partnersOf(vmid).length === 0);
}

/** Adds the rules that draw guests to their homes. A tied guest's rule is required, so that no limit of its home stops it. */
function withReturnPins(settings: PlanSettings, absent: readonly GuestHome[]): PlanSettings {
  const pins = [...Map.groupBy(absent, ({ home }) => home)]
    .flatMap(([home, ofHome]) =>
      [...Map.groupBy(ofHome, isTied)].map(([areTied, guests]) => ({ home, areTied, guests })),
    )
    .map(
      ({ home, areTied, guests }, at): PlacementRule => ({
        name: at === 0 ? 'return-after-reboot' : `return-after-reboot (${at + 1})`,
        type: 'Pin',
        guests: { vmids: guests.map(({ vmid }) => vmid), tags: [], pools: [] },
        nodes: [home],
        enforcement: areTied ? 'Required' : 'Preferred',
        isReturn: true,
      }),
    );
  return { ...settings, placement: { ...settings.placement, rules: [...settings.placement.rules, ...pins] } };
}

/** Returns the settings that move stopped guests from one node to their home. Only a drain moves a stopped guest. */
export function stoppedReturnSettings(
  inherited: PolicySpec,
  { node, home }: { readonly node: string; readonly home: string },
  guests: readonly GuestHome[],
  cluster: Cluster,
): PlanSettings {
  const spec = movingOnly(inherited, new Set(guests.map(({ vmid }) => vmid)), cluster);
  const otherNodes = cluster.nodes.map(({ name }) => name).filter((name) => name !== node && name !== home);
  const exclusions = { ...spec.exclusions, nodes: [...spec.exclusions.nodes, ...otherNodes] };
  const settings = drainSettings({ ...spec, exclusions }, node, 'Drain', cluster.nodes);
  return withReturnPins(settings, guests);
}
