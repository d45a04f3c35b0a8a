// Generated from crds/ by `npm run generate`. Do not edit.

/** The most entries, the most characters or the highest value of a BalancePolicy's status fields. */
export const POLICY_LIMITS = {
  'conditions[].message': 1024,
  'cooldowns': 1000,
  'cooldowns[].failures': 1000,
  'dailyMigrations': 25,
  'departures': 64,
  'displaced': 64,
  'evaluation.violations': 1024,
  'failingTargets': 16,
  'failingTargets[].failures': 1000,
  'hardToMigrate': 128,
  'history[].companions[].name': 20,
  'history[].message': 160,
  'loadSeries': 96,
  'migrations[].name': 64,
  'migrations[].reason': 160,
  'nodes': 128,
  'nodes[].failover.message': 384,
  'plan.blocked': 52,
  'plan.blocked[].examples': 5,
  'plan.blocked[].examples[].name': 48,
  'plan.migrations': 100,
  'plan.migrations[].name': 64,
  'plan.migrations[].reason': 256,
  'summary[]': 256,
} as const;

/** The most entries, the most characters or the highest value of a NodeMaintenance's status fields. */
export const MAINTENANCE_LIMITS = {
  'away': 256,
  'displaced': 128,
  'hold.cordoned': 32,
  'nodes': 64,
  'nodes[].guests': 8,
  'nodes[].guests[].name': 32,
  'nodes[].guests[].reason': 160,
  'nodes[].message': 512,
  'preview.blockers': 20,
  'preview.blockers[].message': 400,
  'preview.blockers[].vmids': 32,
  'preview.guests': 100,
  'preview.guests[].name': 32,
  'preview.guests[].reason': 160,
  'preview.notes': 16,
  'preview.notes[].message': 300,
  'preview.targets': 64,
  'reboot.bridges': 64,
  'reboot.bridges[]': 32,
  'reboot.cephDaemons': 128,
  'reboot.cephDaemons[]': 72,
  'reboot.guests': 256,
  'reboot.interfaces': 32,
  'reboot.interfaces[]': 32,
  'reboot.storages': 128,
  'reboot.zones': 32,
  'reboot.zones[]': 16,
} as const;

/** The most entries, the most characters or the highest value of a PveCluster's status fields. */
export const CLUSTER_LIMITS = {
  'kubernetes.nodes': 300,
  'kubernetes.problem': 256,
} as const;
