# For Kubernetes on the balanced cluster. The chart values rbac.labelNodes and rbac.evictPods add topology
# labels and pod eviction.
apiVersion: pve-cslb.io/v1alpha1
kind: PveCluster
metadata: {name: lab}
spec:
  # If DNS runs in Kubernetes, use IP addresses here and in the Secret.
  endpoints: [https://pve1.example:8006, https://pve2.example:8006]
  credentialsSecretRef: {name: lab-pve}
  # Remove this unless another Kubernetes cluster runs here. See docs/guides/kubernetes-nodes.md for its Secret.
  kubernetesClusters:
    - name: shop
      secretRef: {name: shop-nodes}
---
apiVersion: pve-cslb.io/v1alpha1
kind: BalancePolicy
metadata: {name: lab}
spec:
  clusterRef: {name: lab}
  strategy: Optimize
  mode: DryRun
  placement: {kubernetesNodes: Apart}
  migration:
    concurrency: {total: 1, perNode: 1}
    bandwidthLimit: 200Mi # leaves bandwidth for etcd and storage
  stabilization: {guestCooldown: 12h}
