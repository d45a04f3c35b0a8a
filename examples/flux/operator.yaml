# Installs the operator. Put this file into infrastructure/pve-cslb. For a published release, remove the line `image:`.
# If you deploy the CRDs separately, let the operator's Kustomization depend on theirs.
apiVersion: v1
kind: Namespace
metadata:
  name: pve-cslb-system
  annotations:
    kustomize.toolkit.fluxcd.io/prune: disabled   # the policies in it outlive the operator
---
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata: {name: pve-cslb-operator, namespace: pve-cslb-system}
spec:
  interval: 1h
  url: oci://registry.example/charts/pve-cslb-operator
  ref: {semver: 0.x}
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: pve-cslb-operator, namespace: pve-cslb-system}
spec:
  interval: 1h
  chartRef: {kind: OCIRepository, name: pve-cslb-operator}
  install:
    crds: Skip                       # the CRDs are templates, so they are still installed and upgraded
    strategy: {name: RetryOnFailure}
  upgrade:
    crds: Skip
    strategy: {name: RetryOnFailure}
  driftDetection: {mode: enabled}
  values:
    image: {registry: registry.example, repository: pve-cslb-operator, tag: dev}
    # Nobody is told of a harmed guest until you uncomment this line. It needs the Prometheus Operator.
    # metrics: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}}
