# Put this file into apps/proxmox with a Secret from ../secrets (wave 0). A NodeMaintenance gets wave 3.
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
