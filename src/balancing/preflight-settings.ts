import { controlPlaneBlock, controlPlaneOf } from './constraints/control-planes.ts';
import type { Cluster } from './model/cluster.ts';
import { type BalanceSettings, type Plan, targetsOf } from './model/plan.ts';
import { reliefSettings } from './shared-relief.ts';

interface LatestPlan {
  readonly plan: Plan;
  readonly cluster: Cluster;
  readonly settings: BalanceSettings;
}

/**
 * Returns the settings by which a policy's migrations are checked before they start. They allow the exceptions that the
 * latest plan has needed. A plan that has waited for approval gets the same, so it keeps an exception only while that is
 * still needed.
 */
export function preflightSettings(latest: LatestPlan): BalanceSettings {
  const settings = latest.plan.relief ? reliefSettings(latest.settings) : latest.settings;
  return { ...settings, controlPlanesMayLeave: sourcesOfJoins(latest) };
}

/** Returns the nodes from which the plan sends a control-plane VM to the node of another. */
function sourcesOfJoins({ plan: { migrations }, cluster, settings }: LatestPlan): readonly string[] {
  const vms = cluster.guests.filter((guest) => controlPlaneOf(guest) !== undefined);
  const targets = targetsOf(migrations);
  return migrations.flatMap((migration) => {
    const { source, target } = migration;
    const moved = vms.filter(({ vmid }) => targetsOf([migration]).has(vmid));
    const arrivals = vms.filter((vm) => targets.get(vm.vmid) === target && !moved.includes(vm));
    return controlPlaneBlock(moved, target, { cluster, settings }, arrivals) ? [source] : [];
  });
}
