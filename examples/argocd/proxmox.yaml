# Put this file into apps/proxmox with a Secret from ../secrets (wave 0).
apiVersion: pve-cslb.io/v1alpha1
kind: PveCluster
metadata:
  name: lab
  annotations: {argocd.argoproj.io/sync-wave: "1"}
spec:
  endpoints: [https://pve1.example:8006, https://pve2.example:8006]
  credentialsSecretRef: {name: lab-pve}
---
apiVersion: pve-cslb.io/v1alpha1
kind: BalancePolicy
metadata:
  name: lab
  annotations: {argocd.argoproj.io/sync-wave: "2"}
spec:
  clusterRef: {name: lab}
  strategy: Optimize
  mode: Approve
---
# Optional: monthly kernel reboots. Keep this wave last, because a waiting maintenance blocks later ones.
apiVersion: pve-cslb.io/v1alpha1
kind: NodeMaintenance
metadata:
  name: kernel
  annotations: {argocd.argoproj.io/sync-wave: "3"}
spec:
  clusterRef: {name: lab}
  nodes: ["*"]
  action: Reboot
  windows: [{schedule: "0 1 1 * *", duration: 5h}]
