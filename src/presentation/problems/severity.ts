import type { Condition } from '../../api/generated/condition.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Severity } from '../cluster-view.ts';

/** The severity of every condition reason. A new reason does not compile until it is listed here. */
const SEVERITIES: Readonly<Record<Reason, Severity | 'None'>> = {
  MigrationsFailing: 'Critical',
  MigrationsOverdue: 'Critical',
  NotQuorate: 'Critical',
  Unreachable: 'Critical',
  CertificateUntrusted: 'Critical',
  ClusterNotFound: 'Critical',
  ClusterNotReady: 'Critical',
  ClusterChanged: 'Critical',
  InvalidSpec: 'Critical',
  CredentialsNotFound: 'Critical',
  CredentialsInvalid: 'Critical',
  Unauthorized: 'Critical',
  Forbidden: 'Critical',
  NodeFailed: 'Critical',
  GateFailed: 'Critical',
  GuestHarmed: 'Critical',

  ProgressingWithRetry: 'Warning',
  GuestsLeft: 'Warning',
  NodeNotFound: 'Warning',
  NoRoomForFailures: 'Warning',
  GuestsStayDown: 'Warning',
  SearchCutShort: 'Warning',
  CooldownsFull: 'Warning',
  ForeignMigrations: 'Warning',
  LeadershipUncertain: 'Warning',
  DataIncomplete: 'Warning',
  StaleData: 'Warning',
  DuplicateCluster: 'Warning',
  RuleConflict: 'Warning',
  NoRoom: 'Warning',
  HaTakesBack: 'Warning',
  QuorumAtRisk: 'Warning',
  NodeUnavailable: 'Warning',
  CephUnhealthy: 'Warning',
  ServesStorage: 'Warning',
  NodeDegraded: 'Warning',
  ControlPlaneJoined: 'Warning',
  TieBroken: 'Warning',
  TokenExpiring: 'Warning',

  // These reasons describe how the user set up the connection, not the cluster's health.
  CertificateUnverified: 'None',
  SecretUnbound: 'None',
  IdentityUnproven: 'None',

  // These reasons are part of normal operation. A maintenance that waits for too long becomes Stalled.
  Succeeded: 'None',
  Progressing: 'None',
  Suspended: 'None',
  DryRun: 'None',
  Balanced: 'None',
  Burst: 'None',
  UnevenCpu: 'None',
  Imbalanced: 'None',
  StrategyExhausted: 'None',
  Drained: 'None',
  RoomForFailures: 'None',
  OutsideWindow: 'None',
  AwaitingApproval: 'None',
  Stabilizing: 'None',
  Watching: 'None',
  BulkShutdown: 'None',
  DailyLimitReached: 'None',
  CoolingDown: 'None',
  Migrating: 'None',
  Settling: 'None',
  DataComplete: 'None',
  Reachable: 'None',
  Authorized: 'None',
  Quorate: 'None',
  IdentityProven: 'None',
  ClusterHeld: 'None',
  NodeMaintenance: 'None',
  Maintaining: 'None',
  AwaitingNode: 'None',
  AtGate: 'None',
  BeforeReboot: 'None',
  AfterReboot: 'None',
  Complete: 'None',
  NodesLeft: 'None',
  HaBusy: 'None',
  NodeBusy: 'None',
  UpgradeUnfinished: 'None',
};

const BY_REASON = new Map(Object.entries(SEVERITIES));

/**
 * Returns a condition's severity, or undefined if it reports no problem. Use it only for condition types for
 * which True is healthy. An unknown reason from a newer operator is a warning unless the condition is True.
 */
export function severityOf({ status, reason }: Pick<Condition, 'status' | 'reason'>): Severity | undefined {
  const severity = BY_REASON.get(reason) ?? (status === 'True' ? 'None' : 'Warning');
  return severity === 'None' ? undefined : severity;
}
