import { APPROVE, REQUESTED_AT, RETRY_NODES } from '../../../src/api/resource.ts';
import { IGNORE_TAG, STAY_TAG } from '../../../src/balancing/exclusions.ts';
import { SECRET_TYPE } from '../../../src/controllers/pve-cluster/credentials.ts';

/** Names that people write in places other than the fields of our kinds. */

export const ANNOTATIONS: Readonly<Record<string, string>> = {
  [REQUESTED_AT]:
    'On a BalancePolicy, any new value starts an evaluation at once; on a PveCluster, a probe, even of credentials that Proxmox VE has refused. `status.lastHandledReconcileAt` then shows the first 256 characters of the value. `suspend`, mode, windows, stabilization and cooldowns still apply.',
  [APPROVE]:
    'On a BalancePolicy in mode Approve: set it to the id in `status.plan.id` to run exactly that plan, once. `status.lastHandledApproval` then shows the id.',
  [RETRY_NODES]:
    'On a BalancePolicy: set any new value after you have repaired a node on which guests did not start. It clears `status.failingTargets` and starts an evaluation at once. On a NodeMaintenance: any new value goes on after a node that has failed. `status.lastHandledRetry` then shows the first 256 characters of the value.',
};

export const TAGS: Readonly<Record<string, string>> = {
  [IGNORE_TAG]: 'The guest is never migrated, whatever a policy says. It still counts as load of its node.',
  [STAY_TAG]: 'The same, except that the guest leaves a drained node.',
};

export const SECRET_RULES = `It has the type \`${SECRET_TYPE}\` and is in the namespace of the PveCluster. It holds either \`tokenId\` and
\`tokenSecret\`, or \`username\` and \`password\`, not both. [connection.md](../guides/connection.md) has examples.`;

export const SECRET_KEYS: Readonly<Record<string, string>> = {
  tokenId: 'The id of an API token with its user, such as `balancer@pve!operator`.',
  tokenSecret: 'Its secret.',
  username: 'A user with the realm, such as `balancer@pve`.',
  password: 'The password of the user.',
  endpoints:
    'Optional: endpoints, one a line. The credentials are sent to no other; a PveCluster that names another one has the reason `CredentialsInvalid`.',
  'ca.crt':
    "Optional: the CA that has to have signed the endpoints' certificates, in PEM form. It replaces `spec.tls.caRef` of the PveCluster.",
  fingerprints:
    "Optional: SHA-256 fingerprints, one a line. The endpoints' certificates have to be one of them. They replace `spec.tls.fingerprints`. With any of these three keys `insecureSkipVerify` is refused.",
};
