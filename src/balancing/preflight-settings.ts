import { findJoins } from './constraints/control-planes.ts';
import type { Cluster } from './model/cluster.ts';
import type { BalanceSettings, Plan } from './model/plan.ts';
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
  return { ...settings, controlPlanesMayLeave: [...findJoins(latest).keys()].map(({ source }) => source) };
}
