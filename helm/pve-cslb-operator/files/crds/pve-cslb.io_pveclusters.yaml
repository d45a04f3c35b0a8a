# A copy of crds/pve-cslb.io_pveclusters.yaml, made by `npm run generate`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: pveclusters.pve-cslb.io
spec:
  group: pve-cslb.io
  scope: Namespaced
  names:
    kind: PveCluster
    listKind: PveClusterList
    plural: pveclusters
    singular: pvecluster
    shortNames: [pve]
    categories: [proxmox]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Ready
          type: string
          description: Whether the operator can work with the cluster.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          description: The reason of the Ready condition.
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Nodes
          type: string
          description: How many of the nodes are online.
          jsonPath: .status.nodesOnline
        - name: Guests
          type: integer
          description: The number of guests.
          jsonPath: .status.guests.total
        - name: Version
          type: string
          description: The Proxmox VE version of the cluster.
          jsonPath: .status.version
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Running
          type: integer
          description: The number of running guests.
          priority: 1
          jsonPath: .status.guests.running
        - name: Endpoint
          type: string
          description: The endpoint in use.
          priority: 1
          jsonPath: .status.activeEndpoint
        - name: Message
          type: string
          description: The message of the Ready condition.
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
      schema:
        openAPIV3Schema:
          description: >-
            A PveCluster specifies the endpoints and credentials of a Proxmox VE cluster. BalancePolicies and
            NodeMaintenances in the same namespace refer to it by name.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, `pve-cslb.io/v1alpha1`.
              type: string
              maxLength: 64
            kind:
              description: The kind of this object, `PveCluster`.
              type: string
              maxLength: 63
            metadata:
              type: object
            spec:
              description: How to connect to the cluster.
              type: object
              required: [endpoints, credentialsSecretRef]
              properties:
                endpoints:
                  description: >-
                    The API endpoints in order of preference, as HTTPS URLs without a path, such as
                    `https://pve1.example:8006`. The operator fails over and back automatically.
                  type: array
                  minItems: 1
                  maxItems: 10
                  x-kubernetes-list-type: atomic
                  items:
                    description: An HTTPS URL with only a host and an optional port.
                    type: string
                    minLength: 1
                    maxLength: 270
                    x-kubernetes-validations:
                      - rule: >-
                          self.matches('^https://([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\\[[0-9A-Fa-f:.]+\\])(:(6553[0-5]|655[0-2][0-9]|65[0-4][0-9]{2}|6[0-4][0-9]{3}|[1-5][0-9]{4}|[1-9][0-9]{0,3}))?$')
                        message: >-
                          must be an https URL of a host and an optional port, such as 'https://pve1.example:8006',
                          without user, path, query or trailing slash
                credentialsSecretRef:
                  description: >-
                    A Secret of type `pve-cslb.io/credentials` in the same namespace, with `tokenId` and
                    `tokenSecret`, or `username` and `password`. Its optional keys `endpoints`, `ca.crt` and
                    `fingerprints` restrict where the credentials are sent, and take precedence over this
                    object.
                  type: object
                  required: [name]
                  properties:
                    name:
                      description: The name of the Secret.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: must be the name of a Secret, of lower case letters, digits, '-' and '.', such as 'lab-pve'
                tls:
                  description: >-
                    How to verify the endpoints' certificates. Defaults to public CAs. If both `caRef` and
                    `fingerprints` are set, both must match.
                  type: object
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.insecureSkipVerify) || !self.insecureSkipVerify
                        || (!has(self.caRef) && (!has(self.fingerprints) || size(self.fingerprints) == 0))
                      message: >-
                        must not have `insecureSkipVerify: true` beside `caRef` or `fingerprints`; give either, such as
                        {caRef: {kind: ConfigMap, name: lab-ca}}
                  properties:
                    caRef:
                      description: >-
                        A ConfigMap or Secret in the same namespace with the CA certificate as PEM, usually
                        `/etc/pve/pve-root-ca.pem`.
                      type: object
                      required: [kind, name]
                      properties:
                        kind:
                          description: The object's kind.
                          type: string
                          enum: [ConfigMap, Secret]
                          maxLength: 16
                        name:
                          description: The object's name.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: >-
                                must be the name of a ConfigMap or Secret, of lower case letters, digits, '-' and '.',
                                such as 'lab-ca'
                        key:
                          description: The key that holds the certificate. Defaults to `ca.crt`.
                          type: string
                          default: ca.crt
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[-._a-zA-Z0-9]+$')
                              message: must be a key of letters, digits, '-', '_' and '.', such as 'ca.crt'
                    fingerprints:
                      description: >-
                        The accepted SHA-256 fingerprints, as `pvenode cert info` prints them. Without
                        `caRef`, issuer, name and dates are ignored. Renewal (every two years, or every few
                        months with ACME) changes a fingerprint, so list both for a while.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        description: A digest of 32 colon-separated bytes in upper-case hex.
                        type: string
                        maxLength: 95
                        x-kubernetes-validations:
                          - rule: self.matches('^([0-9A-F]{2}:){31}[0-9A-F]{2}$')
                            message: >-
                              must be a SHA-256 fingerprint in upper case hex digits with colons, such as
                              'AB:CD:EF:01:23:45:67:89:AB:CD:EF:01:23:45:67:89:AB:CD:EF:01:23:45:67:89:AB:CD:EF:01:23:45:67:89'
                    insecureSkipVerify:
                      description: >-
                        Accepts any certificate, which exposes the credentials to anyone on the network path. Prefer
                        `fingerprints`. Defaults to `false`.
                      type: boolean
                      default: false
                kubernetesClusters:
                  description: >-
                    Other Kubernetes clusters whose nodes are guests of this cluster. The operator's own
                    cluster needs no entry.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: A Kubernetes cluster.
                    type: object
                    required: [name, secretRef]
                    properties:
                      name:
                        description: The cluster's name in messages.
                        type: string
                        minLength: 1
                        maxLength: 40
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: must be a name of lower case letters, digits and '-', such as 'shop'
                      secretRef:
                        description: >-
                          A Secret of type `pve-cslb.io/kubernetes` in the same namespace, with `server`,
                          `ca.crt`, and either `token` or `tls.crt` and `tls.key`.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the Secret.
                            type: string
                            minLength: 1
                            maxLength: 253
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                                message: must be the name of a Secret, of lower case letters, digits, '-' and '.', such as 'shop-nodes'
                requestTimeout:
                  description: >-
                    The request timeout, from 1s to 5m. Proxmox reports an unreachable node after 30 seconds and wrong
                    credentials after 3, so shorter timeouts hide those errors. Defaults to `35s`.
                  type: string
                  default: 35s
                  maxLength: 20
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                        && duration(self) >= duration('1s') && duration(self) <= duration('5m')
                      message: must be a duration in h, m or s, such as '35s' or '1m30s', at least 1s and at most 5m
                probeInterval:
                  description: >-
                    How often the operator checks connectivity, version and privileges, from 10s to 1h. Defaults to
                    `60s`.
                  type: string
                  default: 60s
                  maxLength: 20
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                        && duration(self) >= duration('10s') && duration(self) <= duration('1h')
                      message: must be a duration in h, m or s, such as '60s' or '5m', at least 10s and at most 1h
            status:
              description: >-
                What the operator knows of the cluster. Read `conditions` first, then `missingPrivileges` and `harmedGuests`.
                Fields that are described as the operator's bookkeeping may change in any version.
              type: object
              # Who judges objects by kstatus takes one without any status for one that is done.
              default: { observedGeneration: -1 }
              properties:
                observedGeneration:
                  description: The generation that this status describes, or -1 before the first reconcile.
                  type: integer
                  minimum: -1
                  maximum: 9007199254740991
                lastHandledReconcileAt:
                  description: >-
                    The last handled value of the `pve-cslb.io/requested-at` annotation, cut to 256
                    characters.
                  type: string
                  maxLength: 256
                conditions:
                  description: >-
                    The conditions Ready, Reconciling, Stalled, Reachable, Authorized, Quorate and
                    IdentityProven.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    description: A condition.
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type:
                        description: The condition type.
                        type: string
                        minLength: 1
                        maxLength: 64
                      status:
                        description: Whether the condition holds.
                        type: string
                        enum: ["True", "False", Unknown]
                        maxLength: 7
                      observedGeneration:
                        description: The generation that the condition describes.
                        type: integer
                        minimum: 0
                        maximum: 9007199254740991
                      lastTransitionTime:
                        description: When `status` last changed.
                        type: string
                        format: date-time
                        maxLength: 40
                      reason:
                        description: A machine-readable reason.
                        type: string
                        minLength: 1
                        maxLength: 128
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      message:
                        description: A human-readable explanation.
                        type: string
                        maxLength: 1024
                identity:
                  description: >-
                    The cluster's name and a digest of its root CA's key.
                    Of two PveClusters with one identity, the older is used.
                  type: string
                  maxLength: 160
                version:
                  description: The endpoint's Proxmox VE version.
                  type: string
                  maxLength: 64
                operatorVersion:
                  description: The version of the operator that has written this status.
                  type: string
                  maxLength: 64
                tokenExpirationTime:
                  description: When the token or its user expires. Absent if that is never, or unreadable.
                  type: string
                  format: date-time
                  maxLength: 40
                activeEndpoint:
                  description: The endpoint in use. Absent if none responds.
                  type: string
                  maxLength: 270
                nodes:
                  description: The nodes of the cluster.
                  type: object
                  required: [total, online]
                  properties:
                    total:
                      description: The number of nodes.
                      type: integer
                      minimum: 0
                      maximum: 100000
                    online:
                      description: The number of online nodes.
                      type: integer
                      minimum: 0
                      maximum: 100000
                    offline:
                      description: The names of the other nodes.
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      items:
                        description: A node's name.
                        type: string
                        maxLength: 63
                nodesOnline:
                  description: How many of the nodes are online, such as `2/3`.
                  type: string
                  maxLength: 13
                guests:
                  description: The guests that the credentials can see.
                  type: object
                  required: [total, running]
                  properties:
                    total:
                      description: The number of guests, without templates.
                      type: integer
                      minimum: 0
                      maximum: 10000000
                    running:
                      description: The number of running guests.
                      type: integer
                      minimum: 0
                      maximum: 10000000
                missingPrivileges:
                  description: Required privileges that the credentials lack, such as `VM.Migrate on /vms`.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A privilege and the path it is missing on.
                    type: string
                    maxLength: 256
                kubernetes:
                  description: >-
                    The guests that are Kubernetes nodes, matched by system UUID. Absent if there are none.
                  type: object
                  properties:
                    nodes:
                      description: The matched and the ambiguous Nodes.
                      type: array
                      maxItems: 300
                      x-kubernetes-list-type: atomic
                      items:
                        description: A node.
                        type: object
                        required: [name]
                        properties:
                          name:
                            description: The name of the Node.
                            type: string
                            minLength: 1
                            maxLength: 253
                          cluster:
                            description: The Node's Kubernetes cluster. Absent for the operator's own.
                            type: string
                            maxLength: 127
                          vmid:
                            description: The guest's VMID. Absent if ambiguous.
                            type: integer
                            minimum: 100
                            maximum: 999999999
                          problem:
                            description: Why the operator does not manage this Node.
                            type: string
                            maxLength: 256
                    problem:
                      description: Why the operator cannot manage the Nodes.
                      type: string
                      maxLength: 256
                history:
                  description: >-
                    The finished migrations of all policies and maintenances of this PveCluster, newest first. They
                    outlive their owners. The oldest are dropped if the status exceeds 610 KiB.
                  type: array
                  maxItems: 100
                  x-kubernetes-list-type: atomic
                  items:
                    description: A finished migration.
                    type: object
                    required: [id, owner, vmid, type, name, source, target, outcome, endTime]
                    properties:
                      owner:
                        description: The policy or maintenance that requested the migration. It may have been deleted since.
                        type: object
                        required: [kind, name]
                        properties:
                          kind:
                            description: The object's kind.
                            type: string
                            enum: [BalancePolicy, NodeMaintenance]
                            maxLength: 15
                          name:
                            description: The object's name.
                            type: string
                            maxLength: 63
                      id:
                        description: The migration's ID.
                        type: string
                        maxLength: 48
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      type:
                        description: The guest's type.
                        type: string
                        enum: [qemu, lxc]
                        maxLength: 4
                      name:
                        description: The guest's name, cut to 64 characters.
                        type: string
                        maxLength: 64
                      source:
                        description: The source node.
                        type: string
                        maxLength: 63
                      target:
                        description: The target node.
                        type: string
                        maxLength: 63
                      purpose:
                        description: What the migration is for, without the numbers of `reason`.
                        type: string
                        maxLength: 160
                      reason:
                        description: >-
                          Why the migration was planned, cut to 160 characters. Absent if the record was lost.
                        type: string
                        maxLength: 160
                      memory:
                        description: The used memory of the guest and its `companions`, such as `8Gi`.
                        type: string
                        maxLength: 16
                      companions:
                        description: Guests that an HA affinity rule moves with this guest.
                        type: array
                        maxItems: 16
                        x-kubernetes-list-type: atomic
                        items:
                          description: A guest that HA moves along.
                          type: object
                          required: [vmid, type, name]
                          properties:
                            vmid:
                              description: The guest's VMID.
                              type: integer
                              minimum: 1
                              maximum: 999999999
                            type:
                              description: The guest's type.
                              type: string
                              enum: [qemu, lxc]
                              maxLength: 4
                            name:
                              description: The guest's name, cut to 20 characters.
                              type: string
                              maxLength: 20
                      outcome:
                        description: >-
                          Succeeded: the guest is on the target. Failed: the task failed or left the guest
                          down. Refused: Proxmox rejected the request. NotStarted: no task appeared, or
                          a lost quorum ended it before it locked the guest.
                          Superseded: another client migrated the guest. Unknown: the outcome cannot be
                          determined.
                        type: string
                        enum: [Succeeded, Failed, Refused, NotStarted, Superseded, Unknown]
                        maxLength: 16
                      message:
                        description: Details of the outcome, cut to 160 characters.
                        type: string
                        maxLength: 160
                      upid:
                        description: The Proxmox task, once known. For an HA guest, it is the request to HA.
                        type: string
                        maxLength: 256
                      startTime:
                        description: When the task started, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      endTime:
                        description: When the operator saw that the migration had ended, by Proxmox's clock. After an outage, that is later than the task's end.
                        type: string
                        format: date-time
                        maxLength: 20
                      downtime:
                        description: >-
                          How long the guest was paused or stopped, such as `45ms`, if the task log says. With
                          `companions`, the longest pause. A container has it only if its task ended without problems.
                        type: string
                        maxLength: 16
                reboots:
                  description: The latest reboots by maintenances, newest first.
                  type: array
                  maxItems: 12
                  x-kubernetes-list-type: atomic
                  items:
                    description: A finished reboot.
                    type: object
                    required: [node, maintenance, outcome, startTime, endTime]
                    properties:
                      node:
                        description: The node's name.
                        type: string
                        maxLength: 63
                      maintenance:
                        description: The name of the NodeMaintenance. It may have been deleted since.
                        type: string
                        maxLength: 63
                      outcome:
                        description: Failed means that the node did not become usable. If it recovers, it gets a second entry.
                        type: string
                        enum: [Succeeded, Failed]
                        maxLength: 9
                      startTime:
                        description: When the reboot was requested, or when a failed node began to recover.
                        type: string
                        format: date-time
                        maxLength: 20
                      endTime:
                        description: When the node was usable again, or had failed.
                        type: string
                        format: date-time
                        maxLength: 20
                      kernel:
                        description: The kernel after a successful reboot.
                        type: string
                        maxLength: 64
                      kernelInstalled:
                        description: The newest installed kernel then. `reboot --only-if` does not reboot for it again.
                        type: string
                        maxLength: 64
                runs:
                  description: >-
                    Operator's bookkeeping. The migrations that a policy or maintenance is about to make, until they are in
                    `history`. If it is deleted, the operator looks for their tasks.
                  type: array
                  maxItems: 2
                  x-kubernetes-list-type: atomic
                  items:
                    description: A plan that is being executed.
                    type: object
                    required: [owner, ownerUid, startTime, moves]
                    properties:
                      owner:
                        description: The policy or maintenance.
                        type: object
                        required: [kind, name]
                        properties:
                          kind:
                            description: The object's kind.
                            type: string
                            enum: [BalancePolicy, NodeMaintenance]
                            maxLength: 15
                          name:
                            description: The object's name.
                            type: string
                            maxLength: 63
                      ownerUid:
                        description: The owner's UID.
                        type: string
                        maxLength: 64
                      startTime:
                        description: When the first migration was about to start, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      moves:
                        description: The migrations in flight, and the next ones of the plan.
                        type: array
                        maxItems: 12
                        x-kubernetes-list-type: atomic
                        items:
                          description: A migration.
                          type: object
                          required: [vmid, source, target]
                          properties:
                            vmid:
                              description: The guest's VMID.
                              type: integer
                              minimum: 1
                              maximum: 999999999
                            source:
                              description: The source node.
                              type: string
                              maxLength: 63
                            target:
                              description: The target node.
                              type: string
                              maxLength: 63
                harmedGuests:
                  description: >-
                    Guests that ran before a migration or a reboot, and were found down or frozen
                    afterwards. No migration or reboot starts in the cluster, unless each is accepted,
                    or has only failed to start and runs on another node.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A harmed guest.
                    type: object
                    required: [vmid, type, name, node, target, startTime, since, state, harmTime]
                    properties:
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      type:
                        description: >-
                          The guest's type.
                        type: string
                        enum: [qemu, lxc]
                        maxLength: 4
                      name:
                        description: >-
                          The guest's name, cut to 32 characters.
                        type: string
                        maxLength: 32
                      node:
                        description: >-
                          The node on which the guest was last seen.
                        type: string
                        maxLength: 63
                      source:
                        description: >-
                          The migration's source node. Absent after a reboot.
                        type: string
                        maxLength: 63
                      target:
                        description: >-
                          The migration's target node, or the node that has rebooted.
                        type: string
                        maxLength: 63
                      migration:
                        description: >-
                          The migration's ID. Absent after a reboot.
                        type: string
                        maxLength: 48
                      startTime:
                        description: >-
                          Operator's bookkeeping. The guest's tasks count from this time on, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      heartbeat:
                        description: >-
                          Operator's bookkeeping. Whether the VM's balloon driver has been seen to report.
                        type: boolean
                      since:
                        description: >-
                          When the watch began, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      state:
                        description: >-
                          What is wrong. Halted means that QEMU reports an error, and Locked that the
                          guest runs. Restarted means that it was started again without a stop.
                        type: string
                        enum: [Stopped, Paused, IoError, Halted, Frozen, Locked, Restarted, HaError]
                        maxLength: 9
                      locked:
                        description: >-
                          Whether the guest still has the lock `migrate`.
                        type: boolean
                      detail:
                        description: >-
                          Why the guest's start failed, if its task says so.
                        type: string
                        maxLength: 160
                      nodeWentDown:
                        description: >-
                          Whether the target node went down with the guest, without a shutdown.
                        type: boolean
                      lostTarget:
                        description: >-
                          Whether the target went down during the migration, before the guest arrived.
                          The state Restarted then refers to that node, and not to the guest.
                        type: boolean
                      wasStopped:
                        description: >-
                          Operator's bookkeeping. Whether the guest was stopped before its migration.
                        type: boolean
                      retreat:
                        description: >-
                          How far a container that did not start on its target has got on its way back to
                          its source. Blocked means that the source is offline, lacks room or is refused, and
                          Forbidden that the credentials lack VM.PowerMgmt.
                        type: string
                        enum: [Due, Blocked, Forbidden, Arrived, Starting, Ended]
                        maxLength: 9
                      refusal:
                        description: >-
                          Why Proxmox does not let the container go back to its source.
                        type: string
                        maxLength: 160
                      follows:
                        description: >-
                          The VMID of the guest that came to harm before this one. Set if that makes
                          this guest count as harmed.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      harmTime:
                        description: >-
                          When the guest was listed, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      acceptedTime:
                        description: >-
                          When a user accepted the harm, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                possiblyHarmedGuests:
                  description: >-
                    Guests that ran after a policy had migrated them, and then stopped, restarted or
                    froze. They may have done that themselves, so they stall nothing. A guest that
                    stays down is listed for a week.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: A guest that may have been harmed.
                    type: object
                    required: [vmid, type, name, node, target, startTime, since, state, harmTime]
                    properties:
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      type:
                        description: >-
                          The guest's type.
                        type: string
                        enum: [qemu, lxc]
                        maxLength: 4
                      name:
                        description: >-
                          The guest's name, cut to 32 characters.
                        type: string
                        maxLength: 32
                      node:
                        description: >-
                          The node on which the guest was last seen.
                        type: string
                        maxLength: 63
                      source:
                        description: >-
                          The migration's source node. Absent after a reboot.
                        type: string
                        maxLength: 63
                      target:
                        description: >-
                          The migration's target node, or the node that has rebooted.
                        type: string
                        maxLength: 63
                      migration:
                        description: >-
                          The migration's ID. Absent after a reboot.
                        type: string
                        maxLength: 48
                      startTime:
                        description: >-
                          Operator's bookkeeping. The guest's tasks count from this time on, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      heartbeat:
                        description: >-
                          Operator's bookkeeping. Whether the VM's balloon driver has been seen to report.
                        type: boolean
                      since:
                        description: >-
                          When the watch began, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      state:
                        description: >-
                          What is wrong. Halted means that QEMU reports an error, and Locked that the
                          guest runs. Restarted means that it was started again without a stop.
                        type: string
                        enum: [Stopped, Paused, IoError, Halted, Frozen, Locked, Restarted, HaError]
                        maxLength: 9
                      locked:
                        description: >-
                          Whether the guest still has the lock `migrate`.
                        type: boolean
                      detail:
                        description: >-
                          Why the guest's start failed, if its task says so.
                        type: string
                        maxLength: 160
                      harmTime:
                        description: >-
                          When the guest was listed, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                incidents:
                  description: >-
                    The guests that came to harm after they arrived on a node. An incident
                    is kept for a day, or longer if it is `stranded`.
                    A node with one incident receives one guest at a time, until such a guest has
                    run for ten minutes. A node with two, or one that went down, receives none.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: An incident.
                    type: object
                    required: [node, vmid, type, time]
                    properties:
                      node:
                        description: The node that had received the guest.
                        type: string
                        maxLength: 63
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      type:
                        description: The guest's type.
                        type: string
                        enum: [qemu, lxc]
                        maxLength: 4
                      time:
                        description: When the guest was listed, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      nodeWentDown:
                        description: Whether the node went down with the guest, without a shutdown.
                        type: boolean
                      lostTarget:
                        description: >-
                          Whether the node went down before the guest arrived.
                        type: boolean
                      failedStart:
                        description: Whether the guest is a container that did not start there, and has not run there since.
                        type: boolean
                      stranded:
                        description: >-
                          Whether the credentials could not move that container back. The incident then
                          counts until the node boots, or a user retries it or accepts the harm.
                        type: boolean
                      acceptedTime:
                        description: When a user accepted a stranded container's harm. The node's day then counts from this time.
                        type: string
                        format: date-time
                        maxLength: 20
                      otherTypePassed:
                        description: >-
                          Whether a later guest of the other type has run there for ten minutes. The
                          incident then counts only for guests of its own type.
                        type: boolean
                watchedGuests:
                  description: >-
                    Operator's bookkeeping. Guests that have been migrated, or started after a reboot, within the
                    last ten minutes.
                  type: array
                  maxItems: 384
                  x-kubernetes-list-type: atomic
                  items:
                    description: A watched guest.
                    type: object
                    required: [vmid, type, name, node, target, startTime, since]
                    properties:
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      type:
                        description: >-
                          The guest's type.
                        type: string
                        enum: [qemu, lxc]
                        maxLength: 4
                      name:
                        description: >-
                          The guest's name, cut to 32 characters.
                        type: string
                        maxLength: 32
                      node:
                        description: >-
                          The node on which the guest was last seen.
                        type: string
                        maxLength: 63
                      source:
                        description: >-
                          The migration's source node. Absent after a reboot.
                        type: string
                        maxLength: 63
                      target:
                        description: >-
                          The migration's target node, or the node that has rebooted.
                        type: string
                        maxLength: 63
                      migration:
                        description: >-
                          The migration's ID. Absent after a reboot.
                        type: string
                        maxLength: 48
                      startTime:
                        description: >-
                          The guest's tasks count from this time on, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      heartbeat:
                        description: >-
                          Whether the VM's balloon driver has been seen to report.
                        type: boolean
                      since:
                        description: >-
                          When the watch began, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      proven:
                        description: >-
                          Whether the guest has run for 90 seconds since.
                        type: boolean
                      balancing:
                        description: >-
                          Whether a policy or `cslb balance` has migrated the guest, and not a
                          maintenance.
                        type: boolean
                      wasStopped:
                        description: >-
                          Whether the guest was stopped before its failed migration. Only its target is checked.
                        type: boolean
                      hasRun:
                        description: >-
                          Whether the guest has been seen running after its migration.
                        type: boolean
                      disturbed:
                        description: >-
                          Whether the guest has been started, reset or moved since it arrived. It then
                          proves nothing about its node.
                        type: boolean
                      restart:
                        description: >-
                          Set for a container whose migration failed. Allowed means that it is started
                          on its source if it stays down, and Requested that this has been done.
                        type: string
                        enum: [Allowed, Requested]
                        maxLength: 9
                provenNodes:
                  description: >-
                    Operator's bookkeeping. Nodes on which a migrated guest has run for 90 seconds. An entry counts
                    for ten minutes, and for guests of that type. Any other node receives one guest at a time.
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: atomic
                  items:
                    description: A node.
                    type: object
                    required: [name, time]
                    properties:
                      name:
                        description: >-
                          The node's name.
                        type: string
                        maxLength: 63
                      type:
                        description: The guest's type. An entry without it proves nothing.
                        type: string
                        enum: [qemu, lxc]
                        maxLength: 4
                      time:
                        description: >-
                          When the guest had run for that long, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                stops:
                  description: >-
                    Operator's bookkeeping. The stopped policies and maintenances that a GitOps tool manages. If the
                    tool creates one of them again, the new object inherits the stop.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: A stop.
                    type: object
                    required: [kind, name, uid, since]
                    properties:
                      kind:
                        description: The object's kind.
                        type: string
                        enum: [BalancePolicy, NodeMaintenance]
                        maxLength: 15
                      name:
                        description: The object's name.
                        type: string
                        maxLength: 253
                      uid:
                        description: The UID of the object that a person has stopped.
                        type: string
                        maxLength: 36
                      stoppedBy:
                        description: >-
                          Set if `kubectl cslb suspend` has suspended the object: `suspend,stop` during a stop, and
                          otherwise `suspend`.
                        type: string
                        enum: [suspend, 'suspend,stop']
                        maxLength: 12
                      since:
                        description: When the object was stopped.
                        type: string
                        format: date-time
                        maxLength: 20
                lastProbeTime:
                  description: >-
                    When a probe last changed this status. A probe that finds nothing new does not update it, so an old
                    time does not mean that the probes have stopped.
                  type: string
                  format: date-time
                  maxLength: 40
