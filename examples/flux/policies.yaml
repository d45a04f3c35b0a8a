# Put this file into apps/proxmox with a Secret from ../secrets, or commit the output of
# `kubectl cslb init --export` there instead.
#
# Flux rolls a rejected commit back, so take these precautions:
# - Before you add an existing object to an installed HelmRelease, annotate that object with
#   `helm.sh/resource-policy=keep` until the takeover has succeeded. Otherwise a rollback deletes it, with its history.
# - Add a new policy as a dry run first, because a commit's valid objects are in force until the rollback.
# - Remove or rename a policy in a commit of its own, because Helm cannot roll such a commit back. If it is
#   rejected, revert it, and look for leftover fields (helm/pve-cslb-policies/README.md#removing-leftover-fields).
#
# Flux retries a failed first installation every five minutes, but a failed upgrade only after a change. If the
# cause was outside your commit, such as an outdated CRD, retry by hand:
#   flux reconcile helmrelease lab --namespace pve-cslb-system --reset
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata: {name: pve-cslb-policies, namespace: pve-cslb-system}
spec:
  interval: 1h
  url: oci://registry.example/charts/pve-cslb-policies
  ref: {semver: 0.x}
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: lab, namespace: pve-cslb-system}
spec:
  interval: 10m                      # how long a patched or deleted policy may stay so
  driftDetection: {mode: enabled}
  dependsOn:
    - {name: pve-cslb-operator, namespace: pve-cslb-system}
  chartRef: {kind: OCIRepository, name: pve-cslb-policies}
  # Keep `disableWait`. Otherwise a stalled policy fails the release, and Flux undoes the commit,
  # even `suspend: true`.
  # Add no `retryInterval`, which is invalid if your repository's defaults force `RemediateOnFailure`.
  # Keep `serverSideApply` off (Flux 2.8 or newer). Otherwise a field that init or kubectl has set
  # stays in the cluster when a commit removes it. For Flux 2.7, remove these lines until you upgrade.
  install:
    disableWait: true
    serverSideApply: false
    strategy: {name: RetryOnFailure}
  upgrade:
    disableWait: true
    serverSideApply: disabled
    # Roll a rejected commit back. Otherwise its valid parts stay, even after you revert it.
    strategy: {name: RemediateOnFailure}
    remediation: {remediateLastFailure: true}
    cleanupOnFail: true
  rollback:
    disableWait: true
    serverSideApply: disabled
    cleanupOnFail: true
  values:
    clusters:
      lab:
        credentials: {existingSecret: lab-pve}
        spec:
          endpoints: [https://pve1.example:8006, https://pve2.example:8006]
    policies:
      lab:
        spec:
          clusterRef: {name: lab}
          mode: Approve
