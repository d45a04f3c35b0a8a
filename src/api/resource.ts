/** The API group, version, kind names and annotations of our resources. */
export const GROUP = 'pve-cslb.io';
const VERSION = 'v1alpha1';
export const API_VERSION = `${GROUP}/${VERSION}` as const;

export const PVE_CLUSTER = defineKind('PveCluster', 'pveclusters');
export const BALANCE_POLICY = defineKind('BalancePolicy', 'balancepolicies');
export const NODE_MAINTENANCE = defineKind('NodeMaintenance', 'nodemaintenances');
/** The GuestReport kind, which only the operator writes. */
export const GUEST_REPORT = defineKind('GuestReport', 'guestreports');

/** Setting this annotation to a new value requests an immediate probe, evaluation or check of a maintenance. */
export const REQUESTED_AT = `${GROUP}/requested-at`;
/**
 * To approve a plan, a user sets this annotation on the BalancePolicy to the plan's ID. The approval is valid
 * for one execution of that plan.
 */
export const APPROVE = `${GROUP}/approve`;
/**
 * Setting this annotation to a new value marks failed nodes as repaired. A BalancePolicy uses them as
 * migration targets again, and a NodeMaintenance that stopped at a failed node continues.
 */
export const RETRY_NODES = `${GROUP}/retry-nodes`;
/** Setting this annotation on a PveCluster to a `harmTime` accepts the guests that were harmed until then. */
export const ACCEPT_HARM = `${GROUP}/accept-harm`;
/** Setting this annotation on a PveCluster to a change of its identity confirms that the cluster is still the same. */
export const SAME_CLUSTER = `${GROUP}/same-cluster`;
/** Setting this annotation on a PveCluster to a change of its identity discards the records of the former cluster. */
export const OTHER_CLUSTER = `${GROUP}/other-cluster`;
/**
 * While a policy or maintenance has this annotation, it is suspended, whatever `spec.suspend` says. GitOps
 * tools leave it alone, because no manifest contains it. Its value is the time of the stop.
 */
export const STOPPED = `${GROUP}/stopped`;
/**
 * Set by `kubectl cslb suspend` on a tool's object, so that the end of a stop keeps that suspension. It starts no
 * work, so its prefix keeps it out of the chart's admission policies, which might otherwise refuse a stop.
 */
export const STOPPED_BY = `kubectl.${GROUP}/stopped-by`;
/**
 * Ends the stop that an object has inherited from a deleted one, because the operator cannot set `STOPPED` on a policy.
 * On a PveCluster, it lists the UIDs of the deleted objects whose stops have ended.
 */
export const RESUMED = `${GROUP}/resumed`;
/**
 * A maintenance with this annotation is only previewed, and no resume starts it. `kubectl cslb` creates such a
 * draft for a few seconds, so that the operator answers with `status.preview`.
 */
export const DRAFT = `${GROUP}/draft`;
/** The nodes that a draft previews instead of `spec.nodes`, as a JSON list. */
export const DRAFT_NODES = `${GROUP}/draft-nodes`;
/** Setting this annotation on a NodeMaintenance to `status.gate.id` lets the node go on. */
export const PASS_GATE = `${GROUP}/pass-gate`;
/** Setting this annotation on a NodeMaintenance to `status.gate.id` fails the node. */
export const FAIL_GATE = `${GROUP}/fail-gate`;
/** The nodes of a maintenance with gates that `kubectl cslb` has created, as a JSON list. */
export const GATED_NODES = `${GROUP}/gated-nodes`;
/** The order of a maintenance's nodes in the preview that the user has accepted, separated by commas. */
export const TURN_ORDER = `${GROUP}/turn-order`;
/** The finalizer that is set on a NodeMaintenance while one of its nodes reboots. */
export const REBOOT = `${GROUP}/reboot`;
/** The label that links a GuestReport to its policy. Long policy names are shortened (see `policyLabel`). */
export const POLICY_LABEL = `${GROUP}/policy`;
/**
 * The annotation with the inclusive range of VMIDs that a GuestReport covers, such as `0-724`. The last range
 * has no end, as in `725-`. Readers can thus detect a missing report.
 */
export const REPORT_VMIDS = `${GROUP}/vmids`;

/**
 * The annotation with the time at which the cluster was read for a GuestReport, by Proxmox's clock. An evaluation that
 * changes nothing in a report leaves its time too.
 */
export const REPORT_READ_TIME = `${GROUP}/read-time`;

/** The annotation with the digest of a GuestReport's contents, by which a new operator process keeps its time. */
export const REPORT_DIGEST = `${GROUP}/digest`;

function defineKind<const K extends string, const P extends string>(kind: K, plural: P) {
  return { group: GROUP, version: VERSION, plural, kind } as const;
}
