# Put this file into apps/proxmox with a Secret from ../secrets.
# Add no sync waves: a suspended or unhealthy object would keep every commit from the later ones.
apiVersion: pve-cslb.io/v1alpha1
kind: PveCluster
metadata:
  name: lab
spec:
  endpoints: [https://pve1.example:8006, https://pve2.example:8006]
  credentialsSecretRef: {name: lab-pve}
---
apiVersion: pve-cslb.io/v1alpha1
kind: BalancePolicy
metadata:
  name: lab
spec:
  clusterRef: {name: lab}
  mode: Approve
---
# Optional: monthly kernel reboots.
apiVersion: pve-cslb.io/v1alpha1
kind: NodeMaintenance
metadata:
  name: kernel
spec:
  clusterRef: {name: lab}
  nodes: ["*"]
  action: Reboot
  windows: [{schedule: "0 1 1 * *", duration: 5h}]
