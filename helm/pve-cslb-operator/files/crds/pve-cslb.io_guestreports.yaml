# A copy of crds/pve-cslb.io_guestreports.yaml, made by `npm run generate`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: guestreports.pve-cslb.io
spec:
  group: pve-cslb.io
  scope: Namespaced
  names:
    kind: GuestReport
    listKind: GuestReportList
    plural: guestreports
    singular: guestreport
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Policy
          type: string
          description: The BalancePolicy that the report belongs to.
          jsonPath: .policy
        - name: Guests
          type: integer
          description: The number of guests in the report.
          jsonPath: .count
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          description: >-
            A GuestReport explains why each guest stays on its node, and where else it could go. The operator
            updates the reports of a BalancePolicy when an evaluation finds a change. They are deleted with
            the policy.
          type: object
          required: [policy, nodes, guests]
          properties:
            apiVersion:
              description: The version of this schema, `pve-cslb.io/v1alpha1`.
              type: string
              maxLength: 64
            kind:
              description: The kind of this object, `GuestReport`.
              type: string
              maxLength: 63
            metadata:
              type: object
            policy:
              description: >-
                The BalancePolicy's name. The report is as recent as that policy's
                `status.lastEvaluationTime`.
              type: string
              maxLength: 253
            count:
              description: The number of guests in the report.
              type: integer
              minimum: 0
              maximum: 1000
            nodes:
              description: The nodes of the cluster.
              type: array
              maxItems: 512
              x-kubernetes-list-type: atomic
              items:
                description: A node.
                type: object
                required: [name]
                properties:
                  name:
                    description: The node's name.
                    type: string
                    maxLength: 63
                  offline:
                    description: True if the node was offline. Absent otherwise.
                    type: boolean
                  closed:
                    description: >-
                      Why the node accepts no guests, such as `is being drained`. Absent if it does.
                    type: string
                    maxLength: 512
            obstacles:
              description: Reasons that keep guests off nodes. Guests refer to them by index.
              type: array
              maxItems: 10000
              x-kubernetes-list-type: atomic
              items:
                description: A reason and the nodes that it applies to.
                type: object
                required: [detail, nodes]
                properties:
                  detail:
                    description: The reason, such as `it is not replicated to that node`.
                    type: string
                    maxLength: 512
                  nodes:
                    description: The names of the nodes.
                    type: array
                    maxItems: 512
                    x-kubernetes-list-type: atomic
                    items:
                      description: The name of a node.
                      type: string
                      maxLength: 63
            guests:
              description: The guests, sorted by VMID.
              type: array
              maxItems: 1000
              x-kubernetes-list-type: atomic
              items:
                description: A guest.
                type: object
                required: [vmid, node, reason]
                properties:
                  vmid:
                    description: The guest's VMID.
                    type: integer
                    minimum: 1
                    maximum: 999999999
                  type:
                    description: The guest's type, if known.
                    type: string
                    enum: [qemu, lxc]
                    maxLength: 4
                  name:
                    description: The guest's name, if known.
                    type: string
                    maxLength: 255
                  node:
                    description: The guest's node.
                    type: string
                    maxLength: 63
                  memory:
                    description: The guest's configured memory, such as `8Gi`. Absent if unknown.
                    type: string
                    maxLength: 16
                  tags:
                    description: The guest's tags.
                    type: array
                    maxItems: 64
                    x-kubernetes-list-type: atomic
                    items:
                      description: A tag.
                      type: string
                      maxLength: 128
                  kubernetesNode:
                    description: The guest's Kubernetes Node, if it is one.
                    type: string
                    maxLength: 253
                  reason:
                    description: >-
                      A reason as in `status.plan.blocked` of a BalancePolicy, or NotNeeded (migrating would
                      gain nothing), Stopped (only drains move stopped guests), DailyLimitReached, or Planned.
                    type: string
                    maxLength: 64
                  detail:
                    description: Details, such as `locked (backup)`.
                    type: string
                    maxLength: 512
                  until:
                    description: When the reason expires, such as at the end of a cooldown.
                    type: string
                    format: date-time
                    maxLength: 20
                  advice:
                    description: If another tool manages the guest, or a disk has no size, what a migration risks and how to allow it.
                    type: string
                    maxLength: 512
                  unexamined:
                    description: >-
                      True until the guest's configuration has been read. Until then, `obstacles` may be
                      incomplete.
                    type: boolean
                  target:
                    description: The planned target node.
                    type: string
                    maxLength: 63
                  rules:
                    description: >-
                      The required placement rules that apply. A `perTag` rule's name ends in the tag, such as
                      `apps/web`.
                    type: array
                    maxItems: 512
                    x-kubernetes-list-type: atomic
                    items:
                      description: The name of a rule.
                      type: string
                      maxLength: 256
                  haRules:
                    description: The HA rules that apply.
                    type: array
                    maxItems: 512
                    x-kubernetes-list-type: atomic
                    items:
                      description: The name of a rule.
                      type: string
                      maxLength: 256
                  obstacles:
                    description: >-
                      Zero-based indexes into the report's `obstacles`. The guest could go to any other node
                      that accepts guests and has enough capacity.
                    type: array
                    maxItems: 512
                    x-kubernetes-list-type: atomic
                    items:
                      description: An index.
                      type: integer
                      minimum: 0
                      maximum: 9999
