# The operator, and the manifests in apps/proxmox. A failed sync, as before the CRDs exist, is retried
# with the newest commit (Argo CD 3.2 or newer). Argo CD never rolls a commit back by itself.
# - For a published release, remove the line `image:`.
# - If you deploy the CRDs separately, put them into an earlier sync wave than the operator.
# - Use no sync waves or sync hooks in the Application of the policies, because a suspended or unhealthy object
#   would block every later step.
# - A new or changed maintenance waits only 10 seconds for a policy's exclusions, so commit the policy first if it
#   is in another Application.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: pve-cslb-operator
  namespace: argocd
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
        # Nobody is told of a harmed guest until you uncomment this line. It needs the Prometheus Operator.
        # metrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}
  destination: {server: https://kubernetes.default.svc, namespace: pve-cslb-system}
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
    retry: {limit: -1, refresh: true, backoff: {duration: 5s, factor: 2, maxDuration: 1m}}
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: proxmox
  namespace: argocd
  annotations:
    # Keep both options. Without the first, a list without items is never in sync. Without the second,
    # a commit that only removes settings is not applied.
    argocd.argoproj.io/compare-options: ServerSideDiff=true,IncludeMutationWebhook=true
spec:
  project: default
  source:
    repoURL: https://git.example/platform.git
    path: apps/proxmox
    targetRevision: main
  destination: {server: https://kubernetes.default.svc, namespace: pve-cslb-system}
  syncPolicy:
    automated: {prune: true, selfHeal: true}
    syncOptions: [CreateNamespace=true, ServerSideApply=true]
    retry: {limit: -1, refresh: true, backoff: {duration: 5s, factor: 2, maxDuration: 1m}}
