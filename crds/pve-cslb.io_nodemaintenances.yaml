apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: nodemaintenances.pve-cslb.io
spec:
  group: pve-cslb.io
  scope: Namespaced
  names:
    kind: NodeMaintenance
    listKind: NodeMaintenanceList
    plural: nodemaintenances
    singular: nodemaintenance
    shortNames: [nmaint]
    categories: [proxmox]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Action
          type: string
          description: What is done to the nodes.
          jsonPath: .spec.action
        - name: Node
          type: string
          description: The node that is in progress, drained, stalled or awaited.
          jsonPath: .status.currentNode
        - name: Progress
          type: string
          description: How many of the nodes are done.
          jsonPath: .status.progress
        - name: Ready
          type: string
          description: Whether the maintenance is working.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          description: The reason of the Ready condition.
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Cluster
          type: string
          description: The PveCluster that the nodes belong to.
          priority: 1
          jsonPath: .spec.clusterRef.name
        - name: Complete
          type: string
          description: Whether all nodes are done.
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Complete")].status
        - name: Suspension
          type: string
          description: Since when the maintenance is suspended or stopped, and how to resume it.
          priority: 1
          jsonPath: .status.suspension.message
        - name: Message
          type: string
          description: The message of the Ready condition.
          priority: 1
          jsonPath: .status.conditions[?(@.type=="Ready")].message
      schema:
        openAPIV3Schema:
          description: >-
            A NodeMaintenance drains and reboots the nodes of a Proxmox VE cluster one at a time, or drains
            one node and keeps it empty until you ask for its guests to return.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, `pve-cslb.io/v1alpha1`.
              type: string
              maxLength: 64
            kind:
              description: The kind of this object, `NodeMaintenance`.
              type: string
              maxLength: 63
            metadata:
              type: object
            spec:
              description: Which nodes to drain or reboot, and when.
              type: object
              required: [clusterRef, nodes, action]
              x-kubernetes-validations:
                - rule: >-
                    self.action == 'Reboot' || size(self.nodes) == 1 && !self.nodes[0].contains('*') && !self.nodes[0].contains('?')
                  message: >-
                    must name one node with the action Drain or Return, such as nodes: [pve3]; create one
                    NodeMaintenance for each node
                - rule: self.action != 'Return' || self.nodes == oldSelf.nodes
                  message: cannot be changed in `nodes` with the action Return; for another node create another NodeMaintenance
                - rule: self.action == 'Reboot' || !has(self.onlyIf)
                  message: "must have the action Reboot to set `onlyIf`, such as {action: Reboot, onlyIf: Always}"
                - rule: self.action == 'Reboot' || !has(self.afterwards)
                  message: "must have the action Reboot to set `afterwards`, such as {action: Reboot, afterwards: Return}"
                - rule: self.action == 'Reboot' || !has(self.stoppedGuestsWithOnboot)
                  message: >-
                    must have the action Reboot to set `stoppedGuestsWithOnboot`, such as {action: Reboot, stoppedGuestsWithOnboot: Wait}
                - rule: self.action == 'Reboot' || !has(self.gates)
                  message: "must have the action Reboot to set `gates`, such as {action: Reboot, gates: [BeforeReboot]}"
                - rule: self.action == 'Reboot' || !has(self.maxUptime)
                  message: "must have the action Reboot to set `maxUptime`, such as {action: Reboot, maxUptime: 60d}"
                - rule: "!has(self.onlyIf) || self.onlyIf != 'EachWindow' || has(self.windows) && size(self.windows) > 0"
                  message: "must have windows with `onlyIf: EachWindow`, such as windows: [{schedule: '0 1 1 * *', duration: 5h}]"
                - rule: "(has(self.onlyIf) && self.onlyIf == 'BootedBefore') == has(self.bootedBefore)"
                  message: >-
                    must have `bootedBefore` and `onlyIf: BootedBefore` together, such as
                    {onlyIf: BootedBefore, bootedBefore: '2026-12-01T00:00:00Z'}
                - rule: self.action == 'Reboot' || !has(self.guestsThatCannotMove)
                  message: >-
                    must have the action Reboot to set `guestsThatCannotMove`, such as {action: Reboot, guestsThatCannotMove: Shutdown}
                - rule: self.action == 'Reboot' || !has(self.guestsThatMayShutDown)
                  message: >-
                    must have the action Reboot to set `guestsThatMayShutDown`, such as {action: Reboot, guestsThatMayShutDown: [104]}
                - rule: self.action == 'Reboot' || !has(self.haGuestsThatCannotMove)
                  message: >-
                    must have the action Reboot to set `haGuestsThatCannotMove`, such as {action: Reboot, haGuestsThatCannotMove: Shutdown}
                - rule: >-
                    !has(self.windows) || !has(self.timeouts) || self.windows.all(window,
                    duration(window.duration) >= duration(self.timeouts.drain) + duration(self.timeouts.reboot))
                  message: >-
                    must have windows in which a node can be done, each at least as long as timeouts.drain and timeouts.reboot
                    together, such as {schedule: '0 1 * * 6', duration: 5h}
              properties:
                clusterRef:
                  description: The PveCluster that the nodes belong to, in the same namespace. Immutable.
                  type: object
                  required: [name]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: cannot be changed; for another cluster create another NodeMaintenance
                  properties:
                    name:
                      description: The name of the PveCluster.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: must be the name of a PveCluster, of lower case letters, digits, '-' and '.', such as 'lab'
                nodes:
                  description: >-
                    Node names or patterns; `*` matches all. Removing a node does not interrupt its reboot.
                  type: array
                  minItems: 1
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A node name or pattern.
                    type: string
                    minLength: 1
                    maxLength: 63
                action:
                  description: >-
                    Reboot drains and reboots each node. Drain keeps one node empty until this object is
                    deleted. Return ends that drain, and moves its guests back. It can change from Drain to Return
                    and back, but not to or from Reboot.
                  type: string
                  enum: [Reboot, Drain, Return]
                  maxLength: 16
                  x-kubernetes-validations:
                    - rule: self == oldSelf || oldSelf != 'Reboot' && self != 'Reboot'
                      message: cannot be changed to or from Reboot; delete this NodeMaintenance and create another
                onlyIf:
                  # No `default`: it means nothing with the action Drain.
                  description: >-
                    Which nodes reboot. KernelOutdated (the default): nodes with a newer kernel installed.
                    BootedBefore: nodes that last booted before `bootedBefore`. EachWindow: every node once
                    per window. Always: every node once, and again if this object is recreated without its
                    status.
                  type: string
                  enum: [KernelOutdated, Always, EachWindow, BootedBefore]
                  maxLength: 16
                bootedBefore:
                  description: >-
                    The cutoff for `onlyIf: BootedBefore`. A future time takes effect once it has passed.
                  type: string
                  format: date-time
                  maxLength: 40
                maxUptime:
                  description: >-
                    Nodes with a longer uptime reboot regardless of `onlyIf`. From 1d to 3650d. Defaults to no limit.
                  type: string
                  maxLength: 5
                  x-kubernetes-validations:
                    - rule: self.matches('^([1-9][0-9]{0,2}|[12][0-9]{3}|3[0-5][0-9]{2}|36[0-4][0-9]|3650)d$')
                      message: must be a number of days such as '60d', at least 1d and at most 3650d
                guestsThatCannotMove:
                  # No `default`: it means nothing with the action Drain.
                  description: >-
                    How to handle guests without HA that are bound to their node. Wait (the default) blocks
                    the reboot. With Shutdown, the reboot stops them and the operator starts them again.
                  type: string
                  enum: [Wait, Shutdown]
                  maxLength: 16
                haGuestsThatCannotMove:
                  description: >-
                    The same for guests that Proxmox HA manages. Shutdown needs the HA shutdown policy `conditional` or
                    `freeze`, with which HA starts them again on their node. Defaults to `Wait`.
                  type: string
                  enum: [Wait, Shutdown]
                  maxLength: 16
                guestsThatMayShutDown:
                  description: >-
                    The VMIDs of guests that may go down with their node if they cannot leave it, even if only
                    because the other nodes lack room. A VM that could migrate goes down only if it is named
                    here. An HA guest also needs the HA shutdown policy `conditional` or `freeze`.
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: atomic
                  items:
                    description: A VMID.
                    type: integer
                    minimum: 100
                    maximum: 999999999
                maxContainerCopyTime:
                  description: >-
                    A running container goes down with its node instead of moving, if copying its local disks would
                    take longer than this and `guestsThatCannotMove` or `haGuestsThatCannotMove` allows the shutdown.
                    The estimate assumes 100 MiB/s, or a lower `migration.bandwidthLimit` or datacenter `bwlimit`.
                    Both copies count, except with `afterwards: Stay`. By default, there is no limit.
                  type: string
                  maxLength: 20
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                        && duration(self) >= duration('1s') && duration(self) <= duration('168h')
                      message: must be a duration in h, m or s, such as '3m' or '1h30m', at least 1s and at most 168h
                migration:
                  description: >-
                    Overrides fields of the policy's `migration`, for this maintenance's migrations only.
                  type: object
                  properties:
                    concurrency:
                      description: As in a BalancePolicy.
                      type: object
                      properties:
                        total:
                          description: The limit for the cluster.
                          type: integer
                          minimum: 1
                          maximum: 64
                        perNode:
                          description: The limit for each node, as source or target.
                          type: integer
                          minimum: 1
                          maximum: 64
                    containers:
                      description: As in a BalancePolicy.
                      type: string
                      enum: [Never, Restart]
                      maxLength: 16
                    localDisks:
                      description: As in a BalancePolicy.
                      type: boolean
                    replicatedDisks:
                      description: As in a BalancePolicy.
                      type: boolean
                    ignoreTies:
                      description: As in a BalancePolicy.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: A kind of tie.
                        type: string
                        enum: [BackupJob, Snippet, LocalNetwork, HostResource, OlderRelease, CpuVendor, OtherTool, NodeBoundTool]
                        maxLength: 13
                    bandwidthLimit:
                      description: As in a BalancePolicy.
                      type: string
                      maxLength: 20
                      x-kubernetes-validations:
                        # The pattern keeps a huge exponent from the API server's arithmetic.
                        - rule: >-
                            self.matches('^[+]?([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[mkMGTPE]|[eE][+-]?[0-9]{1,2})?$') &&
                            quantity(self).compareTo(quantity('1Mi')) >= 0 && quantity(self).compareTo(quantity('9999Gi')) <= 0
                          message: >-
                            must be a size per second such as '100Mi' or '1Gi', at least 1Mi and at most 9999Gi
                    timeout:
                      description: As in a BalancePolicy.
                      type: string
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                            && duration(self) >= duration('1m') && duration(self) <= duration('168h')
                          message: must be a duration in h, m or s, such as '2h' or '1h30m', at least 1m and at most 168h
                stoppedGuestsWithOnboot:
                  # No `default`: it means nothing with the action Drain.
                  description: >-
                    How to handle stopped guests that the reboot would start. Start (the default) names them
                    in `status.nodes` and continues. Wait blocks the reboot until `onboot` is cleared.
                  type: string
                  enum: [Start, Wait]
                  maxLength: 16
                unreachableMachines:
                  description: >-
                    How to handle a guest whose Cluster API Machine the operator cannot reach, so that a
                    MachineHealthCheck may delete the VM while it is down. Wait (the default) blocks the
                    reboot. Shutdown accepts the risk.
                  type: string
                  enum: [Wait, Shutdown]
                  maxLength: 16
                qdevice:
                  description: >-
                    None states that the cluster has no QDevice. Set it if reboots wait because the nodes'
                    system reports time out. A QDevice that the operator can detect still counts.
                  type: string
                  enum: [None]
                  maxLength: 16
                afterwards:
                  # No `default`: it means nothing with the action Drain.
                  description: >-
                    Return (the default) moves every guest back, so a container restarts twice and a local disk is copied
                    twice. Stay moves back only tied guests and control-plane VMs. Guests return before the next node
                    starts, if rules and capacity allow.
                  type: string
                  enum: [Stay, Return]
                  maxLength: 16
                gates:
                  description: >-
                    Where each node waits for a step of your own, until the `pve-cslb.io/pass-gate` annotation
                    names `status.gate.id`. BeforeReboot: once it is drained and may reboot. AfterReboot: once
                    it is back, before guests return and the next node starts.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    description: A gate.
                    type: string
                    enum: [BeforeReboot, AfterReboot]
                    maxLength: 16
                nodesThatMayBeOff:
                  description: >-
                    Names or patterns of nodes that may be offline or in maintenance mode while others reboot.
                    Quorum must still hold. These nodes get their turn when they return.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A node name or pattern.
                    type: string
                    minLength: 1
                    maxLength: 63
                nodesThatMayBeDegraded:
                  description: >-
                    Names or patterns of nodes that may be worse after their reboot than before. The maintenance
                    goes on although such a node lacks a storage, a network or a Ceph daemon, resets itself, or
                    fails to start guests.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A node name or pattern.
                    type: string
                    minLength: 1
                    maxLength: 63
                storagesThatMayBeOff:
                  description: >-
                    Names or patterns of storages that may go down with the node that serves them. Guests that
                    use such a storage hang or fail during that node's reboot.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A storage name or pattern.
                    type: string
                    minLength: 1
                    maxLength: 128
                ignoredCephWarnings:
                  description: >-
                    Ceph health checks that do not block reboots, such as `SLOW_OPS`. Missing replicas always
                    block them.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: The name of a health check.
                    type: string
                    minLength: 1
                    maxLength: 64
                windows:
                  description: >-
                    When nodes may be drained and rebooted. Defaults to any time. When a window closes, work
                    in flight finishes and a half-drained node is released. A reboot's tied guests and VMs still return.
                  type: array
                  default: []
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: A recurring period.
                    type: object
                    required: [schedule, duration]
                    properties:
                      schedule:
                        description: >-
                          When the window opens, as a five-field cron schedule such as `0 22 * * 1-5`.
                        type: string
                        minLength: 9
                        maxLength: 128
                        x-kubernetes-validations:
                          - rule: self.matches('^[^ ]+( [^ ]+){4}$')
                            message: must be a cron schedule of five fields, such as '0 22 * * *' for 10 p.m. every day
                      duration:
                        description: How long the window stays open, from 1m to 168h.
                        type: string
                        maxLength: 20
                        x-kubernetes-validations:
                          - rule: >-
                              self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                              && duration(self) >= duration('1m') && duration(self) <= duration('168h')
                            message: must be a duration in h, m or s, such as '6h' or '90m', at least 1m and at most 168h
                      timeZone:
                        description: The schedule's time zone, such as `Europe/Berlin`. Defaults to UTC.
                        type: string
                        minLength: 1
                        maxLength: 64
                        x-kubernetes-validations:
                          # Asking for the year in a time zone that does not exist is an error, so a misspelled name is refused. The operator also
                          # knows names such as `utc`, `europe/berlin`, `PST` and `+01:00`, which the API server does not: those are not asked for.
                          - rule: >-
                              self.matches('^[A-Za-z0-9_+:-]+(/[A-Za-z0-9_+-]+)*$')
                              && (!self.matches('^[A-Z][a-z]{3,8}(/[A-Z][a-z]+)+$')
                              || timestamp('2000-01-01T00:00:00Z').getFullYear(self) > 0)
                            message: must be the name of a time zone, such as 'Europe/Berlin' or 'UTC'
                timeouts:
                  description: The timeouts per node. A node that exceeds one fails, which blocks the others.
                  type: object
                  default: {}
                  properties:
                    drain:
                      description: >-
                        The drain timeout, from 10m to 168h. Time outside windows does not count. Defaults to `2h`.
                      type: string
                      default: 2h
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                            && duration(self) >= duration('10m') && duration(self) <= duration('168h')
                          message: must be a duration in h, m or s, such as '2h' or '1h30m', at least 10m and at most 168h
                    reboot:
                      description: >-
                        The time from the reboot until the node is usable, from 5m to 24h. The time in which HA evacuates
                        the node does not count. Guests that were shut down get the same time again to start. Defaults to `20m`.
                      type: string
                      default: 20m
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                            && duration(self) >= duration('5m') && duration(self) <= duration('24h')
                          message: must be a duration in h, m or s, such as '20m' or '1h30m', at least 5m and at most 24h
                    gate:
                      description: How long a node waits at each of `gates`, from 1m to 168h. Defaults to 2h.
                      type: string
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                            && duration(self) >= duration('1m') && duration(self) <= duration('168h')
                          message: must be a duration in h, m or s, such as '2h' or '1h30m', at least 1m and at most 168h
                suspend:
                  description: If true, no migration or reboot starts. Those in flight finish. Defaults to `false`.
                  type: boolean
                  default: false
            status:
              description: >-
                How far the maintenance has come. Read `conditions` first, then `progress`, `nodes` and `preview`.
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
                suspension:
                  description: Set once the operator starts nothing more because of a stop or `spec.suspend`.
                  type: object
                  required: [cause, since, message]
                  properties:
                    cause:
                      description: >-
                        It is `Stop` for the annotation `pve-cslb.io/stopped`, which no sync undoes, and for an
                        inherited stop. Otherwise it is `Spec`.
                      type: string
                      enum: [Stop, Spec]
                      maxLength: 4
                    since:
                      description: The time in the annotation, or else when the operator first saw the cause.
                      type: string
                      format: date-time
                      maxLength: 20
                    specSince:
                      description: During a stop, when the operator first saw `spec.suspend`, if that is set too.
                      type: string
                      format: date-time
                      maxLength: 20
                    message:
                      description: The same for people, with the way to resume.
                      type: string
                      maxLength: 512
                    stoppedBy:
                      description: >-
                        Set if `kubectl cslb suspend` has suspended the object: `suspend,stop` during a stop, and
                        otherwise `suspend`.
                      type: string
                      enum: [suspend, 'suspend,stop']
                      maxLength: 12
                    inheritedFrom:
                      description: >-
                        The UID of the deleted object of the same name whose stop this object has inherited. The
                        annotation `pve-cslb.io/resumed` ends that stop.
                      type: string
                      maxLength: 64
                lastHandledReconcileAt:
                  description: >-
                    The last handled value of the `pve-cslb.io/requested-at` annotation, cut to 256
                    characters. The conditions are younger than that request.
                  type: string
                  maxLength: 256
                lastHandledRetry:
                  description: >-
                    Operator's bookkeeping. The last handled value of the `pve-cslb.io/retry-nodes` annotation, cut
                    to 256 characters.
                  type: string
                  maxLength: 256
                node:
                  description: >-
                    The node in progress, or next in line once policies finish their migrations. While it is
                    set, no policy migrates in the cluster.
                  type: string
                  maxLength: 63
                currentNode:
                  description: The node that is in progress, drained, stalled or awaited.
                  type: string
                  maxLength: 63
                progress:
                  description: How many of the nodes are done, such as `2/5`. The last one counts once the maintenance is complete.
                  type: string
                  maxLength: 16
                conditions:
                  description: The conditions Ready, Reconciling, Stalled, Complete, GuestsDisplaced, AtGate and GuestsInterrupted.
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
                nodes:
                  description: >-
                    The nodes that are selected, in progress or failed, sorted by name.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A node.
                    type: object
                    required: [name, state, since]
                    properties:
                      name:
                        description: The node's name.
                        type: string
                        maxLength: 63
                      state:
                        description: >-
                          The node's state. Settling means booted but not usable yet. Returning means that
                          guests are moving back. Failed blocks other nodes until this one recovers.
                        type: string
                        enum: [Waiting, Draining, Drained, Rebooting, Settling, Returning, Done, Failed]
                        maxLength: 16
                      since:
                        description: When the node entered this state, or passed a gate in it.
                        type: string
                        format: date-time
                        maxLength: 20
                      reason:
                        description: A machine-readable reason for waiting or failing. With Done, why a return is still to come.
                        type: string
                        maxLength: 64
                      message:
                        description: An explanation of the reason, or a notice.
                        type: string
                        maxLength: 512
                      guestsLeft:
                        description: How many guests still have to leave, or could not return with the action Return. Absent if none or unknown.
                        type: integer
                        minimum: 1
                        maximum: 1000000
                      guests:
                        description: The first of these guests, sorted by VMID.
                        type: array
                        maxItems: 8
                        x-kubernetes-list-type: atomic
                        items:
                          description: A guest that has to move.
                          type: object
                          required: [vmid, name]
                          properties:
                            vmid:
                              description: The guest's VMID.
                              type: integer
                              minimum: 1
                              maximum: 999999999
                            name:
                              description: The guest's name, cut to 32 characters.
                              type: string
                              maxLength: 32
                            reason:
                              description: Why the guest cannot move. Absent if it can.
                              type: string
                              maxLength: 512
                      drainTime:
                        description: When the drain started or resumed.
                        type: string
                        format: date-time
                        maxLength: 20
                      returnTime:
                        description: The time from which a return counts `timeouts.drain`, if that is later than `since`.
                        type: string
                        format: date-time
                        maxLength: 20
                      rebootTime:
                        description: When the reboot was requested.
                        type: string
                        format: date-time
                        maxLength: 20
                      doneTime:
                        description: When the node was usable again.
                        type: string
                        format: date-time
                        maxLength: 20
                      downtime:
                        description: >-
                          The longest time from the reboot's request to the start of a guest that it shut
                          down, such as `6m10s`.
                        type: string
                        maxLength: 16
                      kernelBefore:
                        description: The kernel before the reboot.
                        type: string
                        maxLength: 64
                      kernelAfter:
                        description: The kernel after the reboot.
                        type: string
                        maxLength: 64
                      kernelInstalled:
                        description: >-
                          The newest installed kernel at the reboot. The node does not reboot for it again.
                        type: string
                        maxLength: 64
                      watchTime:
                        description: >-
                          Operator's bookkeeping. From when on a reset or a failed migration counts as a new defect,
                          by Proxmox's clock. Present from the node's boot until the maintenance is complete.
                        type: string
                        format: date-time
                        maxLength: 20
                      defect:
                        description: >-
                          What has gone wrong on the node since its reboot. No other node starts until the
                          `pve-cslb.io/retry-nodes` annotation clears it, or `spec.nodesThatMayBeDegraded`
                          accepts it.
                        type: object
                        required: [kind, time]
                        properties:
                          kind:
                            description: >-
                              Reset means that the node booted without shutting down. StartsFail means that a
                              migrating guest did not start there, and MigrationsFail that several migrations
                              to it failed. GuestHarmed means that a user has accepted a guest's harm there.
                              These three also end once a guest starts on the node.
                            type: string
                            enum: [Reset, StartsFail, MigrationsFail, GuestHarmed]
                            maxLength: 14
                          time:
                            description: When the defect showed, by Proxmox's clock.
                            type: string
                            format: date-time
                            maxLength: 20
                          vmid:
                            description: The guest that did not start.
                            type: integer
                            minimum: 100
                            maximum: 999999999
                      missedGate:
                        description: True if the node booted in its turn before it had passed the gate BeforeReboot.
                        type: boolean
                      isDegraded:
                        description: >-
                          True if the node returned with fewer CPU flags, or with a loss that
                          `spec.nodesThatMayBeDegraded` accepted. If that leaves a guest without a target, the
                          maintenance does not shut the guest down, and asks for this node's repair.
                        type: boolean
                preview:
                  description: What the maintenance will do to the nodes that wait, even while it is suspended.
                  type: object
                  required: [observedGeneration, time, nodes, guests, blockers, notes]
                  properties:
                    observedGeneration:
                      description: The generation that was previewed.
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                    time:
                      description: When the cluster was read.
                      type: string
                      format: date-time
                      maxLength: 20
                    gates:
                      description: The gates at which each node will wait.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: A gate.
                        type: string
                        enum: [BeforeReboot, AfterReboot]
                        maxLength: 16
                    nodes:
                      description: The nodes, in the expected order.
                      type: array
                      maxItems: 64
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
                          omitted:
                            description: How many of its guests `guests` omits.
                            type: integer
                            minimum: 0
                            maximum: 100000
                    guests:
                      description: The guests of each node at its turn. Those with downtime are omitted last.
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      items:
                        description: A guest.
                        type: object
                        required: [vmid, name, node, outcome]
                        properties:
                          vmid:
                            description: The guest's VMID.
                            type: integer
                            minimum: 1
                            maximum: 999999999
                          name:
                            description: The guest's name, cut to 32 characters.
                            type: string
                            maxLength: 32
                          node:
                            description: The node whose turn it is.
                            type: string
                            maxLength: 63
                          outcome:
                            description: What happens to it. Offline is the move of a stopped guest.
                            type: string
                            enum: [Live, Offline, Restart, Shutdown, Blocked]
                            maxLength: 8
                          via:
                            description: Whether it takes a copy of disks, their replicas, or Proxmox HA.
                            type: string
                            enum: [Copy, Replica, HA]
                            maxLength: 7
                          copiedBytes:
                            description: The configured size of the local disks that its migration copies, as far as they have one.
                            type: integer
                            minimum: 0
                            maximum: 9007199254740991
                          copySeconds:
                            description: >-
                              Roughly how long that copy takes. A running container is down meanwhile. Absent if a disk
                              has no size, or if the guest's replication fails or has never run.
                            type: integer
                            minimum: 0
                            maximum: 9007199254740991
                          reason:
                            description: Why the guest is shut down, or why it moves from another node.
                            type: string
                            maxLength: 160
                    targets:
                      description: The nodes that receive guests at each node's turn, the fullest first.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: A target.
                        type: object
                        required: [node, name, memory]
                        properties:
                          node:
                            description: The node that the guests leave.
                            type: string
                            maxLength: 63
                          name:
                            description: The target's name.
                            type: string
                            maxLength: 63
                          memory:
                            description: How full the target's memory gets, such as `85.0%`.
                            type: string
                            maxLength: 16
                    blockers:
                      description: What keeps the maintenance from finishing.
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: atomic
                      items:
                        description: A blocker.
                        type: object
                        required: [remedy, message]
                        properties:
                          remedy:
                            description: What removes it, such as `RestartContainers`. `Wait` and `ExtendWindow` need nobody.
                            type: string
                            maxLength: 24
                          message:
                            description: The guests or nodes, and the cause.
                            type: string
                            maxLength: 640
                          vmids:
                            description: The guests to add to `spec.guestsThatMayShutDown`, if that removes it.
                            type: array
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            items:
                              description: A VMID.
                              type: integer
                              minimum: 1
                              maximum: 999999999
                    ignoredTies:
                      description: The kinds of ties that the maintenance ignores, by its own list or by an inherited one.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: A kind of tie.
                        type: string
                        enum: [BackupJob, Snippet, LocalNetwork, HostResource, OlderRelease, CpuVendor, OtherTool, NodeBoundTool]
                        maxLength: 13
                    blockingTies:
                      description: The further kinds that `spec.migration.ignoreTies` has to list so that the blocked guests can migrate.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: A kind of tie.
                        type: string
                        enum: [BackupJob, Snippet, LocalNetwork, HostResource, OlderRelease, CpuVendor, OtherTool, NodeBoundTool]
                        maxLength: 13
                    advice:
                      description: >-
                        The ways out that would work on this cluster, if guests that only HA can move are in the way.
                      type: object
                      required: [remedy, message]
                      properties:
                        remedy:
                          description: The `remedy` of the blockers that the advice is for.
                          type: string
                          maxLength: 24
                        message:
                          description: The advice, with its commands.
                          type: string
                          maxLength: 1400
                    notes:
                      description: Ties that break, and other effects that block nothing.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        description: A note.
                        type: object
                        required: [node, message]
                        properties:
                          node:
                            description: The node.
                            type: string
                            maxLength: 63
                          message:
                            description: The effect.
                            type: string
                            maxLength: 300
                gate:
                  description: The last of `spec.gates` that the node in progress has reached.
                  type: object
                  required: [name, node, id, state, since]
                  properties:
                    name:
                      description: Which gate it is.
                      type: string
                      enum: [BeforeReboot, AfterReboot]
                      maxLength: 16
                    node:
                      description: The node's name.
                      type: string
                      maxLength: 63
                    address:
                      description: The node's IP address in the cluster. Absent if Proxmox reports no valid one.
                      type: string
                      maxLength: 64
                    id:
                      description: >-
                        The value for the `pve-cslb.io/pass-gate` or `pve-cslb.io/fail-gate` annotation. Each wait
                        has a new one.
                      type: string
                      maxLength: 80
                    state:
                      description: With Failed and TimedOut, the node has failed until a user retries it.
                      type: string
                      enum: [Waiting, Passed, Failed, TimedOut]
                      maxLength: 8
                    since:
                      description: When the node reached the gate.
                      type: string
                      format: date-time
                      maxLength: 20
                hold:
                  description: >-
                    Operator's bookkeeping. Present from the start of a node's drain until the cluster's lock and
                    all cordoned Kubernetes nodes are released.
                  type: object
                  required: [node, lockId]
                  properties:
                    node:
                      description: The node's name.
                      type: string
                      maxLength: 63
                    lockId:
                      description: The ID in the lock's comment, by which a restored object recognizes its lock.
                      type: string
                      maxLength: 64
                    cordoned:
                      description: The Nodes of `kubernetesClusters` that the maintenance has yet to release.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        description: A Kubernetes node.
                        type: object
                        required: [cluster, name, uncordon]
                        properties:
                          cluster:
                            description: The cluster's name in `kubernetesClusters`.
                            type: string
                            maxLength: 63
                          name:
                            description: The Node's name.
                            type: string
                            maxLength: 253
                          uncordon:
                            description: False if a user had already cordoned the Node.
                            type: boolean
                homes:
                  description: >-
                    Operator's bookkeeping. The nodes on which guests were before the maintenance moved them.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  x-kubernetes-validations:
                    - rule: "self.map(each, has(each.guests) ? size(each.guests) : 0).sum() <= 512"
                      message: must have at most 512 guests together, such as 2 nodes with 256
                  items:
                    description: A node and its guests.
                    type: object
                    required: [node, guests]
                    properties:
                      node:
                        description: The node's name.
                        type: string
                        maxLength: 63
                      guests:
                        description: The VMIDs of the guests that belong there.
                        type: array
                        maxItems: 4096
                        x-kubernetes-list-type: atomic
                        items:
                          description: A VMID.
                          type: integer
                          minimum: 1
                          maximum: 999999999
                interrupted:
                  description: >-
                    The VMIDs of guests that went down with a node that booted outside its turn, until they run again.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A VMID.
                    type: integer
                    minimum: 1
                    maximum: 999999999
                away:
                  description: >-
                    Operator's bookkeeping. The VMIDs of guests that return in this turn, even with `afterwards: Stay`.
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: atomic
                  items:
                    description: A VMID.
                    type: integer
                    minimum: 1
                    maximum: 999999999
                displaced:
                  description: Guests that move despite a tie, until they are home.
                  type: array
                  maxItems: 128
                  x-kubernetes-list-type: atomic
                  items:
                    description: A guest.
                    type: object
                    required: [vmid, home, ties]
                    properties:
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      home:
                        description: The node that it is tied to.
                        type: string
                        maxLength: 63
                      ties:
                        description: The kinds of the broken ties.
                        type: array
                        maxItems: 7
                        x-kubernetes-list-type: atomic
                        items:
                          description: A kind of tie.
                          type: string
                          enum: [BackupJob, Snippet, LocalNetwork, HostResource, OlderRelease, CpuVendor, OtherTool, NodeBoundTool]
                          maxLength: 13
                wait:
                  description: Present while the maintenance waits until a known time, and is not stalled.
                  type: object
                  required: [reason, until]
                  properties:
                    reason:
                      description: The wait's reason. The wait applies only while the condition Ready has it.
                      type: string
                      maxLength: 64
                    until:
                      description: When the wait ends.
                      type: string
                      format: date-time
                      maxLength: 20
                places:
                  description: >-
                    Operator's bookkeeping. Where the guests of `history` and `homes` were when the cluster was last read.
                  type: object
                  required: [afterMigration, guests]
                  properties:
                    afterMigration:
                      description: The ID of the newest entry of `history` at that time.
                      type: string
                      maxLength: 48
                    guests:
                      description: The guests that still exist.
                      type: array
                      maxItems: 98
                      x-kubernetes-list-type: atomic
                      items:
                        description: A guest.
                        type: object
                        required: [vmid, node]
                        properties:
                          vmid:
                            description: The guest's VMID.
                            type: integer
                            minimum: 1
                            maximum: 999999999
                          node:
                            description: The guest's node.
                            type: string
                            maxLength: 63
                awayFrom:
                  description: >-
                    Operator's bookkeeping. The home of the guests in `away`, as earlier versions stored it.
                  type: string
                  maxLength: 63
                haRestartTime:
                  description: >-
                    Operator's bookkeeping. The `rebootTime` of the last node whose containers HA has restarted on
                    other nodes.
                  type: string
                  format: date-time
                  maxLength: 20
                turn:
                  description: >-
                    Operator's bookkeeping. The node whose turn it is, as it was last seen, so that a boot is
                    followed whoever causes it. While a reboot is followed, `reboot` takes its place.
                  type: object
                  required: [node, time, storages]
                  properties:
                    node:
                      description: The node's name.
                      type: string
                      maxLength: 63
                    time:
                      description: When `guests` was recorded, by Proxmox's clock.
                      type: string
                      format: date-time
                      maxLength: 20
                    hasBooted:
                      description: True once the node has booted in this turn.
                      type: boolean
                    kernel:
                      description: The kernel that ran when the turn began.
                      type: string
                      maxLength: 64
                    storages:
                      description: The storages that must be active again after a boot.
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a storage.
                        type: string
                        maxLength: 100
                    interfaces:
                      description: The physical network interfaces that must exist again after a boot.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a network interface.
                        type: string
                        maxLength: 32
                    bridges:
                      description: The bridges that must be active again after a boot.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a bridge.
                        type: string
                        maxLength: 32
                    zones:
                      description: The SDN zones that must be available again after a boot.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a zone.
                        type: string
                        maxLength: 16
                    cpuFlags:
                      description: The node's CPU flags before a boot, separated by spaces.
                      type: string
                      maxLength: 3072
                    heartbeats:
                      description: The VMs whose balloon drivers reported, and must report again after a boot.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: The VMID of a VM.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                    cephDaemons:
                      description: The Ceph daemons that must run again after a boot.
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a daemon, such as `osd.3`.
                        type: string
                        maxLength: 72
                    guests:
                      description: The VMIDs of the guests that run on the node.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: The VMID of a guest.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                reboot:
                  description: >-
                    Operator's bookkeeping. The current reboot, until the node is usable again.
                  type: object
                  required: [node, identity, intentTime, requests, storages]
                  properties:
                    node:
                      description: The node's name.
                      type: string
                      maxLength: 63
                    identity:
                      description: The PveCluster's `status.identity`.
                      type: string
                      maxLength: 160
                    intentTime:
                      description: When the reboot was requested, or when somebody else's reboot began, by Proxmox's clock.
                      type: string
                      format: date-time
                      maxLength: 20
                    evacuationTime:
                      description: >-
                        When a migration off the node last made progress, by Proxmox's clock. It is set only if the
                        reboot is slow, and `spec.timeouts.reboot` then counts from it.
                      type: string
                      format: date-time
                      maxLength: 20
                    requests:
                      description: >-
                        The number of requests. A request is repeated only if Proxmox certainly did not
                        receive it.
                      type: integer
                      minimum: 1
                      maximum: 3
                    storages:
                      description: The storages that must be active again after a boot.
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a storage.
                        type: string
                        maxLength: 100
                    interfaces:
                      description: The physical network interfaces that must exist again after a boot.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a network interface.
                        type: string
                        maxLength: 32
                    bridges:
                      description: The bridges that must be active again after a boot.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a bridge.
                        type: string
                        maxLength: 32
                    zones:
                      description: The SDN zones that must be available again after a boot.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a zone.
                        type: string
                        maxLength: 16
                    cpuFlags:
                      description: The node's CPU flags before a boot, separated by spaces.
                      type: string
                      maxLength: 3072
                    heartbeats:
                      description: The VMs whose balloon drivers reported, and must report again after a boot.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: The VMID of a VM.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                    cephDaemons:
                      description: The Ceph daemons that must run again after a boot.
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      items:
                        description: The name of a daemon, such as `osd.3`.
                        type: string
                        maxLength: 72
                    guests:
                      description: >-
                        The VMIDs of guests that the reboot shuts down. The operator starts them afterwards,
                        unless a user has stopped them.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: The VMID of a guest.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                    running:
                      description: Those of `guests` that have been seen to run again.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: The VMID of a guest.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                    startTime:
                      description: When their start was last requested, by Proxmox's clock.
                      type: string
                      format: date-time
                      maxLength: 20
                identity:
                  description: Operator's bookkeeping. The `status.identity` of the cluster that this status is about.
                  type: string
                  maxLength: 160
                harmCopy:
                  description: >-
                    Operator's bookkeeping. A copy of the PveCluster's harmed guests. The operator lists them again
                    if the PveCluster is deleted and created again.
                  type: string
                  maxLength: 2048
                nodeInHaMode:
                  description: >-
                    Operator's bookkeeping. The node that the maintenance has last found in HA's maintenance mode.
                  type: string
                  maxLength: 63
                roundTime:
                  description: >-
                    Operator's bookkeeping. When nodes last needed a reboot again, after all had been done.
                  type: string
                  format: date-time
                  maxLength: 20
                lastEvaluationTime:
                  description: When migrations were last planned.
                  type: string
                  format: date-time
                  maxLength: 20
                migrations:
                  description: The migrations in flight.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  x-kubernetes-validations:
                    - rule: "self.map(each, has(each.companions) ? size(each.companions) : 0).sum() <= 64"
                      message: must have at most 64 companions together, such as 4 groups of 16
                  items:
                    description: A migration in flight.
                    type: object
                    required: [id, vmid, type, name, source, target, state, identity, intentTime]
                    properties:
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
                      state:
                        description: >-
                          Pending: not confirmed yet. Running: the task is running. Queued: HA has the
                          request. Overdue: `migration.timeout` has passed.
                        type: string
                        enum: [Pending, Running, Queued, Overdue]
                        maxLength: 16
                      identity:
                        description: >-
                          Operator's bookkeeping. The PveCluster's `status.identity`.
                        type: string
                        maxLength: 160
                      identityProven:
                        description: >-
                          Operator's bookkeeping. Whether the identity was proven. If so, policies in other
                          namespaces respect this migration.
                        type: boolean
                      intentTime:
                        description: When the operator decided to migrate, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      heartbeat:
                        description: >-
                          Operator's bookkeeping. Whether the VM's balloon driver reported before the migration.
                        type: boolean
                      afterUpid:
                        description: >-
                          Operator's bookkeeping. The guest's previous migration task, if any.
                        type: string
                        maxLength: 256
                      upid:
                        description: The Proxmox task, once known. For an HA guest, it is the request to HA.
                        type: string
                        maxLength: 256
                      startTime:
                        description: When the task started, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      progress:
                        description: The copied share of disks and memory, such as `60%`. Absent with `notConverging`.
                        type: string
                        maxLength: 16
                      notConverging:
                        description: Whether the VM has changed its memory faster than it could be copied.
                        type: boolean
                      allowedDowntime:
                        description: >-
                          The longest pause that Proxmox currently accepts, such as `12.8s`. It doubles until
                          the migration can finish.
                        type: string
                        maxLength: 16
                history:
                  description: Finished migrations, newest first.
                  type: array
                  maxItems: 50
                  x-kubernetes-list-type: atomic
                  x-kubernetes-validations:
                    - rule: "self.map(each, has(each.companions) ? size(each.companions) : 0).sum() <= 48"
                      message: must have at most 48 companions together, such as 3 groups of 16
                  items:
                    description: A finished migration.
                    type: object
                    required: [id, vmid, type, name, source, target, outcome, endTime]
                    properties:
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
                hardToMigrate:
                  description: >-
                    Guests that do not move for balance because a migration did not converge, paused them for
                    over a second, or may have harmed them. The newest are kept, and come first.
                  type: array
                  maxItems: 128
                  x-kubernetes-list-type: atomic
                  items:
                    description: A guest that is hard to migrate.
                    type: object
                    required: [vmid, until]
                    properties:
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      until:
                        description: When the entry expires, 30 days after the migration.
                        type: string
                        format: date-time
                        maxLength: 20
                cooldowns:
                  description: Guests in cooldown after a failed migration.
                  type: array
                  maxItems: 1000
                  x-kubernetes-list-type: atomic
                  items:
                    description: A guest in cooldown.
                    type: object
                    required: [vmid, until, failures]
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
                      until:
                        description: When the cooldown ends.
                        type: string
                        format: date-time
                        maxLength: 20
                      failures:
                        description: The number of consecutive failed migrations.
                        type: integer
                        minimum: 0
                        maximum: 1000
                failingTargets:
                  description: >-
                    Nodes to which migrations failed. A node receives no guests during a backoff. The `pve-cslb.io/retry-nodes`
                    annotation clears the list.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    description: A node to which migrations failed.
                    type: object
                    required: [node, since, failures]
                    properties:
                      node:
                        description: The node's name.
                        type: string
                        minLength: 1
                        maxLength: 63
                      since:
                        description: When the last failure ended, by Proxmox's clock.
                        type: string
                        format: date-time
                        maxLength: 20
                      failures:
                        description: The number of consecutive failed migrations.
                        type: integer
                        minimum: 1
                        maximum: 1000
                      downGuest:
                        description: >-
                          Operator's bookkeeping. Written only by earlier releases. The guest is handed over to the
                          PveCluster's `status.watchedGuests`.
                        type: integer
                        minimum: 1
                        maximum: 999999999
