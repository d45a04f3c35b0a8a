# Review each plan with `kubectl cslb plan`, and start it with `kubectl cslb approve`.
apiVersion: pve-cslb.io/v1alpha1
kind: BalancePolicy
metadata: {name: lab}
spec:
  clusterRef: {name: lab}
  mode: Approve
  approvalTimeout: 12h # then a new plan replaces it
  maxMigrations: 3
  historyLimit: 100
