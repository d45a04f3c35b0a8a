# The default strategy with a tolerance, weights and exclusions. Nothing migrates until `kubectl cslb approve`.
apiVersion: pve-cslb.io/v1alpha1
kind: BalancePolicy
metadata: {name: lab, namespace: pve-cslb-system}
spec:
  clusterRef: {name: lab}
  strategy: Cslb                             # the default
  mode: Approve                              # or DryRun, or Automatic
  tolerance: 20%                             # how uneven the nodes' loads may be
  weights: {cpu: 40, memory: 60}             # how much each resource counts
  exclusions: {vmids: [100], names: [db-*]}  # these guests never move
