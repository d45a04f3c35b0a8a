/**
 * The condition types of our kinds. Ready, Reconciling and Stalled follow kstatus, which GitOps tools use.
 * Reconciling, Stalled, GuestsDisplaced, GuestsInterrupted and AtGate are present only while True.
 * Drained is present only if a policy sets `placement.drainNodes`.
 * SurvivesNodeLoss is present only if a policy sets `placement.failures`.
 */
export const CONDITION_TYPES = [
  'Ready',
  'Reconciling',
  'Stalled',
  // PveCluster
  'Reachable',
  'Authorized',
  'Quorate',
  'IdentityProven',
  // BalancePolicy
  'Balanced',
  'Drained',
  'DataComplete',
  'SurvivesNodeLoss',
  // NodeMaintenance
  'Complete',
  'GuestsDisplaced',
  'AtGate',
  'GuestsInterrupted',
] as const;

export type ConditionType = (typeof CONDITION_TYPES)[number];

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
      False: 'The cluster is unusable, so its policies migrate nothing.',
      Unknown: 'The first probe is pending.',
    },
    Reconciling: {
      True: 'The first probe is pending, or a failed probe will be retried.',
    },
    Stalled: { True: 'A person must act, as the message explains.' },
    Reachable: {
      True: 'An endpoint responds.',
      False: 'No endpoint responds with a trusted certificate.',
      Unknown: 'The probe failed earlier.',
    },
    Authorized: {
      True: 'The credentials are valid and have all needed privileges.',
      False: 'The Secret is unusable, or the credentials are rejected or lack a privilege.',
      Unknown: 'The probe failed earlier.',
    },
    Quorate: {
      True: 'The cluster has a quorum.',
      False: 'The cluster has no quorum, so it accepts no changes.',
      Unknown: 'The probe failed earlier.',
    },
    IdentityProven: {
      True: "The cluster's own CA signed the endpoint's certificate.",
      False: 'Duplicates in other namespaces go undetected, so their policies may migrate concurrently.',
      Unknown: 'The first probe is pending.',
    },
  },
  BalancePolicy: {
    Ready: {
      True: 'The policy is working, even if it is waiting, suspended or finds nothing to migrate.',
      False: 'The policy cannot work.',
      Unknown: 'The first evaluation is pending.',
    },
    Reconciling: {
      True: 'The spec has changed, or a failed reconcile will be retried.',
    },
    Stalled: {
      True: 'A person must act. The operator retries every minute and on changes, or at each evaluation for a `RuleConflict`.',
    },
    Balanced: {
      True: 'The imbalance is within the tolerance. With Optimize, required rules are also met, and drained nodes are empty.',
      False: 'The cluster is imbalanced, or has not been evaluated since migrations started.',
      Unknown: 'The first evaluation is pending, data is missing, or a maintenance works on a node.',
    },
    Drained: {
      True: 'All `drainNodes` exist, and no guest is on them or migrating to them. Templates do not count.',
      False: 'Guests remain, or a name matches no node.',
      Unknown:
        'A node is unreadable, the token does not see all guests, the evaluation failed, or migrations have started since.',
    },
    DataComplete: {
      True: 'The operator could read every node and guest.',
      False: 'The plan omits unreadable nodes or guests, which the message names.',
      Unknown: 'The cluster has not been evaluated.',
    },
    SurvivesNodeLoss: {
      True: 'Quorum, Ceph and capacity survive each loss. The message counts guests that stay down by design.',
      False:
        'The cluster does not survive one of these losses. The message names the worst one, and a remedy.',
      Unknown: 'Data is missing, the search timed out, or the evaluation failed.',
    },
    GuestsDisplaced: {
      True: 'A deleted maintenance has left guests away from the node that they are tied to.',
    },
  },
  NodeMaintenance: {
    Ready: {
      True: 'The maintenance is working, done, suspended or outside its windows.',
      False: 'The maintenance is blocked, as the message explains.',
      Unknown: 'The first reconcile is pending.',
    },
    Reconciling: {
      True: 'The spec has changed, or a failed reconcile will be retried.',
    },
    Stalled: {
      True: 'A person must act, as the message explains.',
    },
    Complete: {
      True: 'Every node is rebooted or, with Drain, empty. With Return, the message names the guests that stay away.',
      False: 'Some nodes remain, or need another reboot.',
      Unknown: 'The nodes have not been read.',
    },
    GuestsDisplaced: {
      True: 'Guests stay away from the node that they are tied to, or a control-plane VM stays beside another one.',
    },
    AtGate: { True: 'A node waits at the gate that the reason names, and `status.gate` describes.' },
    GuestsInterrupted: {
      True: 'Guests stay down after a boot: a drain could not start them, or their node booted outside its turn.',
    },
  },
};
