apiVersion: v2
name: pve-cslb-operator
description: Keeps Proxmox VE clusters balanced from Kubernetes, by policies that are kept in Git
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
  - operator
  - load-balancing
  - live-migration
  - virtualization
maintainers:
  - name: The pve-cslb-operator authors
annotations:
  artifacthub.io/category: integration-delivery
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: 'true'
  artifacthub.io/operatorCapabilities: Deep Insights
  artifacthub.io/prerelease: 'true'
  artifacthub.io/links: |
    - name: Documentation
      url: https://github.com/pve-cslb/pve-cslb-operator/tree/main/docs
    - name: Support
      url: https://github.com/pve-cslb/pve-cslb-operator/issues
  artifacthub.io/images: |
    - name: pve-cslb-operator
      image: ghcr.io/pve-cslb/pve-cslb-operator:0.2.0
      platforms:
        - linux/amd64
        - linux/arm64
  artifacthub.io/changes: |
    - kind: added
      description: Drains and reboots empty a node that is in Proxmox's maintenance mode
    - kind: fixed
      description: A bug in the watch of guests or in the controller of Kubernetes nodes raises its alert
  artifacthub.io/crds: |
    - kind: PveCluster
      version: v1alpha1
      name: pveclusters.pve-cslb.io
      displayName: Proxmox VE cluster
      description: Where a Proxmox VE cluster is, and which Secret has its credentials
    - kind: BalancePolicy
      version: v1alpha1
      name: balancepolicies.pve-cslb.io
      displayName: Balance policy
      description: How a Proxmox VE cluster is kept balanced
    - kind: NodeMaintenance
      version: v1alpha1
      name: nodemaintenances.pve-cslb.io
      displayName: Node maintenance
      description: Which nodes of a Proxmox VE cluster are emptied and rebooted, one at a time
    - kind: GuestReport
      version: v1alpha1
      name: guestreports.pve-cslb.io
      displayName: Guest report
      description: Why each guest stays on its node, written by the operator
  artifacthub.io/crdsExamples: |
    - apiVersion: pve-cslb.io/v1alpha1
      kind: PveCluster
      metadata:
        name: lab
        namespace: proxmox
      spec:
        endpoints:
          - https://pve1.example:8006
          - https://pve2.example:8006
        credentialsSecretRef:
          name: lab-pve
        tls:
          caRef:
            kind: ConfigMap
            name: lab-ca
            key: ca.crt
    - apiVersion: pve-cslb.io/v1alpha1
      kind: BalancePolicy
      metadata:
        name: lab
        namespace: proxmox
      spec:
        clusterRef:
          name: lab
        strategy: Optimize
        mode: Automatic
        interval: 5m
        tolerance: 20%
        maxMigrations: 5
    - apiVersion: pve-cslb.io/v1alpha1
      kind: NodeMaintenance
      metadata:
        name: kernel
        namespace: proxmox
      spec:
        clusterRef:
          name: lab
        nodes: ['*']
        action: Reboot
        onlyIf: KernelOutdated
        windows:
          - schedule: 0 1 * * 6
            duration: 5h
            timeZone: Europe/Berlin
