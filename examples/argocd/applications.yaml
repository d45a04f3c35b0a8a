# The operator, then the manifests in apps/proxmox.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: pve-cslb-operator
  namespace: argocd
  annotations: {argocd.argoproj.io/sync-wave: "0"}
spec:
  project: default
  source:
    repoURL: registry.example/charts
    chart: pve-cslb-operator
    targetRevision: 0.x
    helm:
      valuesObject:
        image: {registry: registry.example, repository: pve-cslb-operator, tag: dev}
        replicaCount: 2
  destination: {server: https://kubernetes.default.svc, namespace: pve-cslb-system}
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: proxmox
  namespace: argocd
  annotations: {argocd.argoproj.io/sync-wave: "1"}
spec:
  project: default
  source:
    repoURL: https://git.example/platform.git
    path: apps/proxmox
    targetRevision: main
  destination: {server: https://kubernetes.default.svc, namespace: proxmox}
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
    retry: {limit: 5, backoff: {duration: 10s, factor: 2, maxDuration: 3m}}
