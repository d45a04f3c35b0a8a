import {
  ACCEPT_HARM,
  APPROVE,
  DRAFT,
  DRAFT_NODES,
  FAIL_GATE,
  GATED_NODES,
  OTHER_CLUSTER,
  PASS_GATE,
  REQUESTED_AT,
  RESUMED,
  RETRY_NODES,
  SAME_CLUSTER,
  STOPPED,
  STOPPED_BY,
  TURN_ORDER,
} from '../../../src/api/resource.ts';
import { SECRET_TYPE } from '../../../src/resources/secret-data.ts';

export const ANNOTATIONS: Readonly<Record<string, string>> = {
  [REQUESTED_AT]:
    'Any new value evaluates a BalancePolicy, checks a NodeMaintenance or probes a PveCluster immediately, even with rejected credentials. Mode, `suspend`, windows, stabilization and cooldowns still apply.',
  [APPROVE]: 'Executes the plan with this `status.plan.id` once, in Approve mode.',
  [RETRY_NODES]:
    "Any new value ends a BalancePolicy's backoffs, and lets it use the nodes that are often powered off or that somebody has emptied. On a NodeMaintenance, it retries a failed node, failed migrations, and a `Return` that has left guests away.",
  [ACCEPT_HARM]:
    'On a PveCluster, [accepts](../guides/harmed-guests.md#accepting-harm) the guests whose `harmTime` is not after this time, such as `2026-01-08T03:00:00Z`. A time in the future is ignored.',
  [SAME_CLUSTER]:
    'On a PveCluster with the reason `ClusterChanged`, confirms that it is [the same cluster](../guides/proxmox.md#a-new-ca-or-another-cluster). The message has the value.',
  [OTHER_CLUSTER]:
    "Says that it is another cluster, which discards the PveCluster's history and harmed guests.",
  [DRAFT]:
    'A NodeMaintenance with it is only previewed, and cannot be resumed. `kubectl cslb` creates such objects as `draft-…`, and the operator deletes those after two minutes.',
  [DRAFT_NODES]: 'The nodes that a draft previews instead of `spec.nodes`, as a JSON list.',
  [PASS_GATE]: 'Passes the gate of a NodeMaintenance that has this `status.gate.id`.',
  [FAIL_GATE]: 'Fails the gate that has this `status.gate.id`, and with it the node. It wins over a pass.',
  [GATED_NODES]:
    'The nodes of a NodeMaintenance with gates that `kubectl cslb` has created, as a JSON list. They apply if `spec.nodes` is `[_none_]`.',
  [TURN_ORDER]:
    'The order in which a NodeMaintenance takes its nodes, unless one is blocked, such as `pve3,pve1,pve2`. `kubectl cslb` sets it to the order of the preview that you accept.',
  [STOPPED]:
    '[Stops](../guides/gitops.md#emergency-stop) a BalancePolicy or NodeMaintenance, whatever `suspend` says, until it is removed. The value should be the time, such as `2026-01-08T03:00:00Z`.',
  [STOPPED_BY]:
    'Suspends an object that a GitOps tool manages, so that the end of a stop keeps that suspension. `kubectl cslb` sets it to `suspend`, or to `suspend,stop` during a stop.',
  [RESUMED]:
    'Any value ends the stop that an object has [inherited](../guides/gitops.md#emergency-stop) from a deleted one. On a PveCluster, `kubectl cslb resume --all` lists the UIDs of the deleted objects whose stops it has ended. Keep it out of Git.',
};

export const SECRET_RULES = `The [Secret](../guides/proxmox.md#connect-a-cluster-with-helm) has the type \`${SECRET_TYPE}\`, and holds either a token or a password.
If it has \`ca.crt\` or \`fingerprints\`, \`insecureSkipVerify\` is rejected.`;

export const SECRET_KEYS: Readonly<Record<string, string>> = {
  tokenId: 'An API token, such as `cslb@pve!operator`.',
  tokenSecret: "The token's secret.",
  username: 'A user with realm, such as `cslb@pve`.',
  password: "The user's password.",
  endpoints: 'Optional. The only endpoints that may receive the credentials, one per line.',
  'ca.crt': 'Optional. The CA certificate as PEM. Replaces `spec.tls.caRef`.',
  fingerprints:
    'Optional. The accepted SHA-256 fingerprints, one per line. Replaces `spec.tls.fingerprints`.',
};
