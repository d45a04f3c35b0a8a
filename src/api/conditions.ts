/**
 * The condition types of our kinds. Ready, Reconciling and Stalled follow kstatus, which GitOps tools use.
 * Reconciling and Stalled are present only while True. Drained is present only if a policy sets `drainNodes`,
 * and SurvivesNodeLoss only if it sets `failures`.
 */
export const CONDITION = {
  Ready: 'Ready',
  Reconciling: 'Reconciling',
  Stalled: 'Stalled',
  // PveCluster
  Reachable: 'Reachable',
  Authorized: 'Authorized',
  Quorate: 'Quorate',
  IdentityProven: 'IdentityProven',
  // BalancePolicy
  Balanced: 'Balanced',
  Drained: 'Drained',
  DataComplete: 'DataComplete',
  SurvivesNodeLoss: 'SurvivesNodeLoss',
  // NodeMaintenance
  Complete: 'Complete',
} as const;

export type ConditionType = keyof typeof CONDITION;

export type ConditionMeanings = Readonly<
  Partial<Record<ConditionType, Readonly<Partial<Record<'True' | 'False' | 'Unknown', string>>>>>
>;

/** What each status of each condition means, by kind. The documentation is generated from these tables. */
export const CONDITION_MEANINGS: Readonly<
  Record<'PveCluster' | 'BalancePolicy' | 'NodeMaintenance', ConditionMeanings>
> = {
  PveCluster: {
    Ready: {
      True: 'The operator can work with the cluster.',
      False:
        'The operator cannot work with the cluster; reason and message say why. Its BalancePolicies migrate nothing.',
      Unknown: 'The operator has not probed the cluster yet.',
    },
    Reconciling: {
      True: 'The operator has not probed the cluster yet, or the last probe failed and the operator tries again.',
    },
    Stalled: { True: 'A person must act; reason and message say what to do.' },
    Reachable: {
      True: 'An endpoint answers.',
      False: 'No endpoint answers with a trusted certificate.',
      Unknown: 'The probe failed before it could find out.',
    },
    Authorized: {
      True: 'The credentials are valid and have all needed privileges.',
      False: 'The operator cannot use the Secret, Proxmox refuses the credentials, or they lack a privilege.',
      Unknown: 'The probe failed before it could find out.',
    },
    Quorate: {
      True: 'The cluster has a quorum.',
      False: 'The cluster has no quorum, so it accepts no changes.',
      Unknown: 'The probe failed before it could find out.',
    },
    IdentityProven: {
      True: 'The endpoint has a certificate of the cluster that it claims to be. Only one policy at a time migrates guests there, even with policies in several namespaces.',
      False:
        'The endpoint has no such certificate. The operator then does not compare this PveCluster with those of other namespaces, and their policies may migrate guests of the same cluster at the same time.',
      Unknown: 'The operator has not probed the cluster yet.',
    },
  },
  BalancePolicy: {
    Ready: {
      True: 'The policy does its job. This includes that it migrates, waits for its window or for approval, is suspended, or finds no allowed migration.',
      False: 'The policy cannot do its job; reason and message say why.',
      Unknown: 'The operator has not evaluated the policy yet.',
    },
    Reconciling: {
      True: 'The operator has not handled the last change of the spec yet, or the last cycle failed and the operator tries again.',
    },
    Stalled: {
      True: 'A person must act; reason and message say what to do. The operator checks again every minute, and when the policy or its PveCluster changes. It checks a `RuleConflict` at each evaluation.',
    },
    Balanced: {
      True: 'The imbalance is within the tolerance. With Optimize, required rules are also met, and drained nodes are empty.',
      False:
        'The imbalance is above the tolerance, or guests migrate, or the operator has not evaluated the cluster again after that.',
      Unknown: 'The operator has not evaluated the cluster, or could not read everything that a plan needs.',
    },
    Drained: {
      True: 'All nodes of `drainNodes` exist, and the last evaluation found no guest on them or on its way there. Templates do not count; the message names them.',
      False:
        'The last evaluation found guests there, or a name or pattern that matches no node. The message names them, and says what keeps the guests.',
      Unknown:
        'The operator could not read a drained node, the last evaluation failed, or migrations have begun since. The operator looks again when they have ended.',
    },
    DataComplete: {
      True: 'The operator could read every node and guest.',
      False:
        'The operator could not read some nodes or guests, and left them out of the plan. The message names them.',
      Unknown: 'The operator has not evaluated the cluster.',
    },
    SurvivesNodeLoss: {
      True: 'Quorum and Ceph hold, and the guests have a place, if any node or domain is lost, or any two nodes with `failures: 2`. The message counts the guests that stay down all the same.',
      False:
        'The cluster does not survive one of these losses. The message names the worst one, and a remedy.',
      Unknown: 'Something could not be read yet, the search ran out of time, or the last evaluation failed.',
    },
  },
  NodeMaintenance: {
    Ready: {
      True: 'The maintenance does its job, also while it waits for its window, is suspended, or has nothing left to do.',
      False: 'Something keeps it from its job; reason and message say what it waits for.',
      Unknown: 'The maintenance was not looked at yet.',
    },
    Reconciling: {
      True: 'The spec as it is now was not taken up yet, or the last cycle failed and is tried again.',
    },
    Stalled: {
      True: 'A person must act; reason and message say on what. After a node has failed, the annotation `pve-cslb.io/retry-nodes` lets it go on.',
    },
    Complete: {
      True: 'With the action Reboot, every node is done; one on which a newer kernel is installed later makes it False again. With Drain, the node is empty.',
      False: 'Nodes are left to do; the message says how many.',
      Unknown: 'The nodes were not looked at yet, or could not be.',
    },
  },
};
