# Reboots every node once. Each waits for playbook.yml before and after its reboot.
apiVersion: pve-cslb.io/v1alpha1
kind: NodeMaintenance
metadata: {name: patch-night}
spec:
  clusterRef: {name: lab}
  nodes: ["*"]
  action: Reboot
  onlyIf: Always # the new kernel arrives only at the gate
  gates: [BeforeReboot, AfterReboot]
  timeouts: {gate: 1h}
