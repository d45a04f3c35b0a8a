apiVersion: v2
name: pve-cslb-policies
description: Declares the Proxmox VE clusters and the policies by which pve-cslb-operator keeps them balanced
type: application
version: 0.2.0
appVersion: 0.2.0
kubeVersion: '>= 1.31.0-0'
home: https://github.com/pve-cslb/pve-cslb-operator
icon: https://github.com/pve-cslb/pve-cslb-operator/raw/main/docs/images/icon.svg
sources:
  - https://github.com/pve-cslb/pve-cslb-operator
keywords:
  - proxmox
  - proxmox-ve
  - gitops
  - load-balancing
  - live-migration
  - virtualization
maintainers:
  - name: The pve-cslb-operator authors
annotations:
  artifacthub.io/category: integration-delivery
  artifacthub.io/license: Apache-2.0
  artifacthub.io/prerelease: 'true'
  artifacthub.io/links: |
    - name: Documentation
      url: https://github.com/pve-cslb/pve-cslb-operator/tree/main/docs
    - name: Support
      url: https://github.com/pve-cslb/pve-cslb-operator/issues
  artifacthub.io/changes: |
    - kind: changed
      description: The chart has the same version as the operator's chart, and its values are unchanged
