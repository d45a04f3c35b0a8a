/** Every test is in exactly one tier: `npm test` runs `core`, and `npm run test:extended` runs `extended`. */
export const TIERS = ['core', 'extended'] as const;
export type Tier = (typeof TIERS)[number];

/** In the title of a test or a `describe`, this tag moves part of a file to the extended tier. */
export const EXTENDED_TAG = '@extended';

/** The files whose tests are all in the extended tier. */
export const EXTENDED_FILES: readonly string[] = [
  // These build or install something first.
  'test/e2e/gitops-diff.test.ts',
  'test/e2e/packaging/npm-package.test.ts',
  'test/e2e/packaging/planning-thread.test.ts',
  'test/image/commands.test.ts',
  'test/image/image.test.ts',
  'test/image/operator.test.ts',
  'test/integration/packaging/debian-package.test.ts',
  'test/integration/packaging/executable.test.ts',
  'test/integration/third-party/python-clients.test.ts',

  // These are soak tests and long replays.
  'test/e2e/trace-replay.test.ts',
  'test/integration/maintenance/soak.test.ts',
  'test/integration/operator/recovery.test.ts',
  'test/integration/planner/bursty-load.test.ts',
  'test/integration/planner/noise.test.ts',
  'test/integration/planner/over-time.test.ts',
  'test/integration/proxmox/invalid-responses.test.ts',
  'test/integration/proxmox/large-cluster.test.ts',
  'test/integration/soak.test.ts',

  // These take about five seconds or more of a two-core machine each.
  'test/chart/approval.test.ts',
  'test/chart/documented-commands.test.ts',
  'test/chart/init.test.ts',
  'test/chart/operator-installed.test.ts',
  'test/chart/operator-monitoring.test.ts',
  'test/chart/operator-names.test.ts',
  'test/chart/operator-namespaced.test.ts',
  'test/chart/operator-network.test.ts',
  'test/chart/operator-tenants.test.ts',
  'test/chart/operator-upgrade.test.ts',
  'test/chart/operator-values.test.ts',
  'test/chart/policies-release.test.ts',
  'test/chart/server-side.test.ts',
  'test/chart/validity.test.ts',
  'test/e2e/control-plane.test.ts',
  'test/e2e/crds.test.ts',
  'test/e2e/deleted-namespace.test.ts',
  'test/e2e/demo-interrupted.test.ts',
  'test/e2e/demo.test.ts',
  'test/e2e/documented-role.test.ts',
  'test/e2e/gitops-apply.test.ts',
  'test/e2e/gitops-health.test.ts',
  'test/e2e/kubectl-cslb.test.ts',
  'test/e2e/kubernetes-nodes.test.ts',
  'test/e2e/kubernetes-reflector.test.ts',
  'test/e2e/kubernetes-status-writer.test.ts',
  'test/e2e/operator-bad-input.test.ts',
  'test/e2e/operator-conflicts.test.ts',
  'test/e2e/operator-drains.test.ts',
  'test/e2e/operator-failures.test.ts',
  'test/e2e/operator-interference.test.ts',
  'test/e2e/operator-leadership.test.ts',
  'test/e2e/operator-optimize.test.ts',
  'test/e2e/operator-profiles.test.ts',
  'test/e2e/operator-reboots.test.ts',
  'test/e2e/operator-restarts.test.ts',
  'test/e2e/operator-settings.test.ts',
  'test/e2e/page.test.ts',
  'test/e2e/reboot-scenarios.test.ts',
  'test/e2e/tenants.test.ts',
  'test/e2e/troubleshooting.test.ts',
  'test/e2e/web-ui-charts.test.ts',
  'test/integration/commands/anonymous-snapshot.test.ts',
  'test/integration/commands/balance-screen.test.ts',
  'test/integration/commands/cron.test.ts',
  'test/integration/commands/failover.test.ts',
  'test/integration/commands/node-ties.test.ts',
  'test/integration/commands/pvesh-backends.test.ts',
  'test/integration/commands/shared-state.test.ts',
  'test/integration/commands/snapshot.test.ts',
  'test/integration/demo/scenario.test.ts',
  'test/integration/operator/process.test.ts',
  'test/integration/planner/known-plans.test.ts',
  'test/integration/planner/optima.test.ts',
  'test/integration/proxmox/documented-access.test.ts',
  'test/integration/simulator/wire-shapes.test.ts',
  'test/property/balancing/capacity/failover.test.ts',
  'test/property/balancing/convergence.test.ts',
  'test/property/balancing/cslb/cslb.test.ts',
  'test/property/balancing/new-guest/capacity-for-guest.test.ts',
  'test/property/balancing/new-guest/choose-node.test.ts',
  'test/property/balancing/optimize/optimize.test.ts',
  'test/property/bench/least-cost-problem.test.ts',
  'test/property/controllers/balance-policy/ha-groups.test.ts',
  'test/property/controllers/balance-policy/high-availability.test.ts',
  'test/property/controllers/balance-policy/plan-status.test.ts',
  'test/property/maintenance/any-event-order.test.ts',
  'test/property/maintenance/crash.test.ts',
  'test/property/maintenance/kubernetes-faults.test.ts',
  'test/property/maintenance/year.test.ts',
  'test/property/proxmox/client/secrets.test.ts',
];

/** Returns the tier of a test, given its file's path from the project root and its full title. */
export function tierOf(file: string, fullTitle = ''): Tier {
  return EXTENDED_FILES.includes(file) || fullTitle.includes(EXTENDED_TAG) ? 'extended' : 'core';
}

/**
 * Returns the files to load for a tier. The extended tier loads all files, because any of them may have a
 * tagged test. Its own files come first, so that they are spread evenly over the parts.
 */
export function filesOfTier(files: readonly string[], tier: Tier | undefined): readonly string[] {
  if (tier === undefined) return files;
  const { core = [], extended = [] } = Object.groupBy(files, (file) => tierOf(file));
  return tier === 'core' ? core : [...extended, ...core];
}
