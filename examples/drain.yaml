# Drains pve3 immediately, even if the policy is a dry run, and keeps it empty until you delete this object.
#   kubectl wait --for=condition=Complete nmaint/disk --timeout=2h
# After the repair, change the action to Return, which moves the guests back.
apiVersion: pve-cslb.io/v1alpha1
kind: NodeMaintenance
metadata: {name: disk}
spec:
  clusterRef: {name: lab}
  nodes: [pve3]
  action: Drain
