import type { Reason } from '../../../src/api/reasons.ts';
import * as certificate from './certificate-situations.ts';
import * as cslb from './command-situations.ts';
import * as connection from './connection-situations.ts';
import * as maintenance from './maintenance-situations.ts';
import * as policy from './policy-situations.ts';
import type { Situation } from './situation.ts';

/** The situations in which a reason's advice is followed, or a sentence that says why there is none. */
type Row = readonly [Situation, ...Situation[]] | { readonly exempt: string };

const HEALTHY = { exempt: 'It says that all is well.' };
const AT_WORK = { exempt: 'The work is under way.' };
const WARNING = { exempt: 'It warns, and the work goes on.' };
const FAILOVER_VERDICT = { exempt: 'It is a verdict on the loss of a node, for which no work waits.' };
const NO_WORK = { exempt: 'The policy counts as balanced, so it has no work.' };

/** Every condition reason. A new reason does not compile until it has a row. */
export const ADVICE_BY_REASON: Readonly<Record<Reason, Row>> = {
  Suspended: [policy.suspended, policy.stopped, maintenance.suspended, cslb.suspended],
  DryRun: [policy.dryRun, cslb.dryRun],
  AwaitingApproval: [policy.awaitingApproval],
  OutsideWindow: [policy.outsideWindow, maintenance.outsideWindow, cslb.outsideWindow],
  Stabilizing: [policy.stabilizing, cslb.stabilizing],
  Imbalanced: [policy.betweenEvaluations],
  Settling: [policy.settling],
  DailyLimitReached: [policy.dailyLimit],
  CoolingDown: [policy.coolingDown],
  CooldownsFull: [policy.cooldownsFull],
  StrategyExhausted: [
    policy.onlyContainers,
    policy.smallGain,
    policy.overcommitted,
    policy.targetsJustBooted,
    cslb.onlyContainers,
  ],
  RuleConflict: [policy.misspelledDrain],
  InvalidSpec: [policy.impossibleWindow],
  GuestHarmed: [policy.pausedGuest, cslb.pausedGuest],
  Watching: [policy.watching],
  MigrationsFailing: [policy.failingMigrations],
  MigrationsOverdue: [policy.overdueMigration],
  BulkShutdown: [policy.bulkShutdown],
  ForeignMigrations: [policy.foreignMigration],
  LeadershipUncertain: [policy.unrenewedLease],
  ProgressingWithRetry: [connection.closedPort],
  DataIncomplete: [policy.failingRead, policy.unreadableNodes],
  StaleData: [policy.staleStatistics],
  NodeMaintenance: [policy.behindMaintenance],
  ClusterHeld: [policy.secondPolicy, maintenance.behindPolicy],

  Unreachable: [connection.closedPort],
  NotQuorate: [connection.lostQuorum],
  CertificateUntrusted: [
    certificate.customCertificate,
    certificate.expiredCertificate,
    certificate.replacedCa,
    certificate.renewedPin,
    certificate.customCertificateOfCslb,
    certificate.expiredCertificateOfCslb,
  ],
  CredentialsNotFound: [connection.missingSecret],
  CredentialsInvalid: [connection.opaqueSecret, connection.unlistedEndpoint],
  Unauthorized: [connection.wrongTokenSecret, connection.disabledUser],
  Forbidden: [connection.readOnlyToken, maintenance.balancingToken],
  ClusterNotFound: [connection.missingCluster],
  ClusterNotReady: [connection.policyWithoutQuorum],
  ClusterChanged: [connection.changedCluster, connection.rotatedCa],
  DuplicateCluster: [connection.duplicateCluster],

  NodeNotFound: [maintenance.misspelledNode],
  GuestsLeft: [
    maintenance.container,
    maintenance.localDisk,
    maintenance.gpu,
    maintenance.haGpu,
    maintenance.haError,
    maintenance.failedMigration,
    maintenance.refusingTargets,
    policy.containerOnDrainedNode,
    cslb.container,
    cslb.gpu,
    cslb.haGpu,
  ],
  NoRoom: [maintenance.fullNodes, cslb.fullNodes],
  HaTakesBack: [maintenance.haRule],
  QuorumAtRisk: [maintenance.lastVote],
  NodeUnavailable: [maintenance.offlineNode, cslb.offlineNode],
  AwaitingNode: [maintenance.returnToOfflineNode],
  HaBusy: [maintenance.busyHa],
  CephUnhealthy: [maintenance.cephWarning, maintenance.cephError, cslb.cephWarning],
  NodeBusy: [maintenance.backup],
  UpgradeUnfinished: [maintenance.halfInstalled],
  ServesStorage: [maintenance.servedStorage, cslb.servedStorage],
  NodeDegraded: [maintenance.resetNode, cslb.resetNode],
  NodeFailed: [maintenance.lostNode, cslb.lostNode],
  AtGate: [maintenance.gateBefore],
  BeforeReboot: [maintenance.gateBefore],
  AfterReboot: [maintenance.gateAfter],
  GateFailed: [maintenance.missedGate, cslb.failedStep],

  Succeeded: HEALTHY,
  Balanced: HEALTHY,
  Drained: HEALTHY,
  Complete: HEALTHY,
  RoomForFailures: HEALTHY,
  DataComplete: HEALTHY,
  Reachable: HEALTHY,
  Authorized: HEALTHY,
  Quorate: HEALTHY,
  IdentityProven: HEALTHY,
  Burst: NO_WORK,
  UnevenCpu: NO_WORK,
  Progressing: AT_WORK,
  Migrating: AT_WORK,
  Maintaining: AT_WORK,
  CertificateUnverified: WARNING,
  SecretUnbound: WARNING,
  TokenExpiring: WARNING,
  IdentityUnproven: WARNING,
  ControlPlaneJoined: WARNING,
  TieBroken: WARNING,
  NoRoomForFailures: FAILOVER_VERDICT,
  GuestsStayDown: FAILOVER_VERDICT,
  SearchCutShort: FAILOVER_VERDICT,
  NodesLeft: { exempt: 'It only counts nodes. `Ready` has the reason of any wait.' },
};
