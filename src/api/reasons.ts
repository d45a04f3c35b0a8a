/** The condition reasons. Their descriptions appear in the generated reference documentation. */
export const REASONS = {
  // Normal operation
  Succeeded: 'The last reconcile succeeded.',
  Progressing: 'The operator has not handled the current spec yet.',
  ProgressingWithRetry: 'The last reconcile failed and will be retried.',
  Suspended: 'Nothing starts because of a stop or `spec.suspend`. See `status.suspension`.',
  DryRun: 'The policy only plans.',

  // The balance of a cluster
  Balanced:
    'The imbalance is within the tolerance. With Optimize, required rules are also met, and drained nodes are empty.',
  Burst: 'Only a short-lived CPU spread exceeds the tolerance. `Balanced` is True.',
  UnevenCpu:
    'Only the CPU spread exceeds the tolerance, and it lasts, but no node is short of CPU or no migration pays off. `Balanced` is True.',
  Imbalanced: 'The cluster is not balanced, and a plan has not started yet. `Ready` says why.',
  StrategyExhausted: 'The cluster is not balanced, and no allowed migration helps.',
  Drained: 'The drained nodes are empty.',
  GuestsLeft: 'Guests are on a drained node, or migrating to it.',
  NodeNotFound: 'A name or pattern matches no node.',
  RoomForFailures: 'The cluster survives the losses in `placement.failures`.',
  NoRoomForFailures: 'Some guests would fit nowhere after a loss in `placement.failures`.',
  GuestsStayDown:
    'Nothing restarts the guests of a lost node: HA is disarmed, the node serves their storage, or no guest can start elsewhere.',
  SearchCutShort: 'The search timed out without a result.',
  OutsideWindow: 'Nothing starts because no window is open, or it closes too soon for an exchange of guests.',
  AwaitingApproval: 'A plan is waiting for approval.',
  Stabilizing:
    'The imbalance has not lasted for `stabilization.window` or, if sudden, for a third of `load.window`. Or the load history is still too short to compare nodes or to recognize a CPU burst, and `Balanced` is Unknown. Or an approved plan waits for an obstacle to pass.',
  DailyLimitReached:
    '`spec.maxMigrationsPerDay` is used up. Guests still migrate for rules, drains and overloaded nodes.',
  CoolingDown: 'The guests that could help are in cooldown.',
  CooldownsFull: '`status.cooldowns` is full, so nothing migrates.',
  GuestHarmed:
    'A guest is down, locked or frozen after a migration or a reboot, so nothing starts. The message has the commands.',
  Watching:
    'A guest may have been harmed by its migration, so balancing pauses until the other migrated guests have run for ten minutes.',
  MigrationsFailing: 'The policy is backing off after consecutive failures.',
  Migrating: 'Migrations are in flight.',
  Settling: 'The statistics do not reflect the last migrations yet.',
  MigrationsOverdue: 'A migration has exceeded `migration.timeout`, and blocks new ones.',
  ForeignMigrations:
    "Untracked migrations run with the operator's credentials, for example from another operator.",
  BulkShutdown: "Nothing starts while the datacenter's Bulk Shutdown or Bulk Suspend runs.",

  LeadershipUncertain: 'The Lease was not renewed in time. Nothing starts until leadership is confirmed.',

  // The state of a cluster
  DataComplete: 'All data for a plan was read.',
  DataIncomplete: 'Some data for a plan is unreadable.',
  StaleData: "A node's statistics are stale.",
  Reachable: 'An endpoint responds.',
  CertificateUnverified: 'An endpoint responds, but `insecureSkipVerify` is set.',
  Authorized: 'The credentials are valid and have all needed privileges.',
  SecretUnbound: 'The credentials work, but their Secret has `endpoints` without `ca.crt` or `fingerprints`.',
  TokenExpiring: 'The token works, but expires within two weeks.',
  Quorate: 'The cluster has a quorum.',
  NotQuorate: 'The cluster has no quorum, so it accepts no changes.',
  IdentityProven: "The cluster's own CA signed the endpoint's certificate.",
  IdentityUnproven: "The cluster's own CA did not sign the endpoint's certificate.",
  Unreachable: 'No endpoint responds.',
  CertificateUntrusted: "The endpoint's certificate fails the CA, host name or fingerprint check.",

  // Configuration
  ClusterNotFound: 'The referenced PveCluster does not exist.',
  ClusterNotReady: 'The referenced PveCluster is not Ready.',
  ClusterChanged: 'The cluster has another name or CA than before.',
  ClusterHeld: 'Another BalancePolicy or NodeMaintenance controls this physical cluster.',
  DuplicateCluster: 'An older PveCluster points to the same physical cluster.',
  RuleConflict:
    'Some rules or drained nodes of `spec.placement` cannot be met. The rest of the policy still applies.',
  InvalidSpec: 'The spec is invalid, although the API server accepted it.',
  CredentialsNotFound: 'The referenced Secret or CA is missing, or the operator may not read it.',
  CredentialsInvalid:
    'The Secret or CA has the wrong type or keys, or the Secret forbids these endpoints or TLS settings.',
  Unauthorized: 'Proxmox rejects the credentials, or requires a second factor.',
  Forbidden: 'The credentials lack a privilege.',
} as const;

/** The reasons that only node maintenance causes. */
export const MAINTENANCE_REASONS = {
  NodeMaintenance:
    'Policies wait while a maintenance works on a node, and do not judge the load. `Balanced` is Unknown.',
  Maintaining: 'A node is being drained or rebooted, or its guests return.',
  AwaitingNode: 'Guests return once their node is available, and has been up for five minutes.',
  AtGate: 'A node waits at one of `spec.gates`. The message has the command that passes the gate.',
  BeforeReboot: 'A drained node waits at the gate before its reboot.',
  AfterReboot: 'A node is back, and waits at the gate after its reboot.',
  GateFailed: 'A gate was failed, or nobody passed it in time. The node stays as it is until you retry it.',
  Complete: 'Every node is done.',
  ControlPlaneJoined: 'A reboot has put a control-plane VM beside another one, and the VM has not returned.',
  TieBroken: 'A drain has moved guests despite their ties.',
  NodesLeft: 'Some nodes still need a reboot, a drain or the return of their guests.',
  NoRoom: 'The other nodes lack the capacity for a drain.',
  HaTakesBack: 'HA would move guests back to the node, and would not evacuate them for the reboot.',
  QuorumAtRisk: 'Without the node, the cluster would lose its quorum, or the votes could not be read.',
  NodeUnavailable: 'A node is offline or in maintenance, or its state is not known.',
  HaBusy: 'Proxmox HA is moving, starting or recovering guests.',
  CephUnhealthy: 'Ceph is degraded, cannot spare the node, or is unreadable.',
  NodeBusy: 'A reboot would interrupt a task, such as a backup or migration.',
  UpgradeUnfinished: 'Packages of the node are half installed, so it might not boot.',
  ServesStorage: 'The node serves a storage that running guests use.',
  NodeDegraded: 'A rebooted node has reset itself, or takes no guests. No further node starts.',
  NodeFailed: 'A drain or reboot failed or timed out. Other nodes wait until that node recovers.',
} as const;

export type Reason = keyof typeof REASONS | keyof typeof MAINTENANCE_REASONS;
