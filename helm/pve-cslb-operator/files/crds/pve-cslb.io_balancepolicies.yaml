# A copy of crds/pve-cslb.io_balancepolicies.yaml, made by `npm run generate`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: balancepolicies.pve-cslb.io
spec:
  group: pve-cslb.io
  scope: Namespaced
  names:
    kind: BalancePolicy
    listKind: BalancePolicyList
    plural: balancepolicies
    singular: balancepolicy
    shortNames: [bpol]
    categories: [proxmox]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Mode
          type: string
          description: Whether plans are executed.
          jsonPath: .spec.mode
        - name: Ready
          type: string
          description: Whether the policy is working.
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Reason
          type: string
          description: The reason of the Ready condition.
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
        - name: Balanced
          type: string
          description: Whether the imbalance is within the tolerance. A CPU spread that Optimize accepts counts as balanced.
          jsonPath: .status.conditions[?(@.type=="Balanced")].status
        - name: Imbalance
          type: string
          description: How uneven the load is. Compare it with the tolerance.
          jsonPath: .status.imbalance.value
        - name: Migrated
          type: integer
          description: The number of migrations that have succeeded.
          jsonPath: .status.totals.succeeded
        - name: Failed
          type: integer
          description: The number of migrations that have failed.
          jsonPath: .status.totals.failed
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Cluster
          type: string
          description: The PveCluster that is balanced.
          priority: 1
          jsonPath: .spec.clusterRef.name
        - name: In-Flight
          type: integer
          description: The number of migrations in flight.
          priority: 1
          jsonPath: .status.inFlight
        - name: Evaluated
          type: date
          description: >-
            The time since the last evaluation. It also grows while guests migrate, or while an error keeps Ready False.
            If it exceeds twice the interval otherwise, check that the operator is running.
          priority: 1
          jsonPath: .status.lastEvaluationTime
        - name: Approved-Until
          type: string
          description: Set once a plan is approved for a window.
          priority: 1
          jsonPath: .status.plan.approvedUntil
        - name: Suspension
          type: string
          description: Since when the policy is suspended or stopped, and how to resume it.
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
            A BalancePolicy specifies how to balance one Proxmox VE cluster: how uneven the load may be, which
            guests may migrate, and when.
          type: object
          required: [spec]
          properties:
            apiVersion:
              description: The version of this schema, `pve-cslb.io/v1alpha1`.
              type: string
              maxLength: 64
            kind:
              description: The kind of this object, `BalancePolicy`.
              type: string
              maxLength: 63
            metadata:
              type: object
            spec:
              description: How to balance the cluster.
              type: object
              required: [clusterRef]
              x-kubernetes-validations:
                - rule: >-
                    self.strategy == 'Optimize' || !has(self.ignoreBelow) && !(has(self.load) && has(self.load.window))
                  message: >-
                    must have the strategy Optimize to set `ignoreBelow` or `load.window`, such as
                    {strategy: Optimize, ignoreBelow: 50%}
                - rule: >-
                    self.strategy == 'Optimize' || !has(self.relieveAbove) || !has(self.relieveAbove.cpu)
                    && !has(self.relieveAbove.memoryPressure) && !has(self.relieveAbove.cpuPressure)
                  message: >-
                    must have the strategy Optimize to set `cpu`, `cpuPressure` or `memoryPressure` in `relieveAbove`, such as
                    {strategy: Optimize, relieveAbove: {cpu: 90%}}
                - rule: self.strategy == 'Optimize' || !has(self.load) || !has(self.load.cpuSpeeds)
                  message: >-
                    must have the strategy Optimize to set `load.cpuSpeeds`, such as
                    {strategy: Optimize, load: {cpuSpeeds: [{nodes: [laptop], speed: 50%}]}}
                # The numbers are the defaults of `relieveAbove`.
                - rule: >-
                    !has(self.ignoreBelow) || double(self.ignoreBelow.split('%')[0]) <= (has(self.relieveAbove)
                    && has(self.relieveAbove.memory) ? double(self.relieveAbove.memory.split('%')[0]) : 92.0)
                    && double(self.ignoreBelow.split('%')[0]) <= (has(self.relieveAbove)
                    && has(self.relieveAbove.cpu) ? double(self.relieveAbove.cpu.split('%')[0]) : 95.0)
                  message: >-
                    must have `ignoreBelow` at or below `relieveAbove` (by default 92% memory and 95% CPU), such as
                    {ignoreBelow: 50%, relieveAbove: {memory: 85%, cpu: 90%}}
              properties:
                clusterRef:
                  description: The PveCluster to balance, in the same namespace. Immutable.
                  type: object
                  required: [name]
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: cannot be changed; for another cluster create another BalancePolicy
                  properties:
                    name:
                      description: The name of the PveCluster.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: must be the name of a PveCluster, of lower case letters, digits, '-' and '.', such as 'lab'
                mode:
                  description: >-
                    DryRun only shows plans. Approve executes a plan once the `pve-cslb.io/approve` annotation has its
                    ID. Automatic executes every plan. Defaults to `DryRun`.
                  type: string
                  enum: [Automatic, Approve, DryRun]
                  # The API server must store this default: a policy without a mode must stay a dry run.
                  default: DryRun
                  maxLength: 16
                suspend:
                  description: >-
                    If true, the policy still plans but starts no migration. Migrations in flight finish. Defaults to
                    `false`.
                  type: boolean
                  default: false
                interval:
                  description: >-
                    The time between evaluations, from 10s to 168h, with up to 10% jitter. Defaults to `5m`.
                  type: string
                  default: 5m
                  maxLength: 20
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                        && duration(self) >= duration('10s') && duration(self) <= duration('168h')
                      message: must be a duration in h, m or s, such as '5m' or '1h30m', at least 10s and at most 168h
                strategy:
                  description: >-
                    Cslb is the default. It gives each node a load score, and moves single guests from busy nodes to
                    quiet ones, as pve-cslb does. It also relieves a node above 90%, if necessary by exchanging guests.
                    Choose Optimize to repair the rules in `placement`, to drain nodes, or to even out CPU and memory
                    separately.
                  type: string
                  enum: [Cslb, Optimize]
                  default: Cslb
                  maxLength: 16
                tolerance:
                  description: >-
                    The accepted imbalance, from 0% to 100%. For Cslb, the imbalance is the standard deviation of the
                    nodes' load scores divided by their mean. For Optimize, it is the difference in usage between the
                    fullest and the emptiest node. Defaults to `20%`.
                  type: string
                  default: 20%
                  maxLength: 8
                  x-kubernetes-validations:
                    - rule: self.matches('^(100([.]0{1,2})?|[0-9]{1,2}([.][0-9]{1,2})?)%$')
                      message: must be a percentage from '0%' to '100%', such as '20%' or '12.5%'
                relieveAbove:
                  # No `default`: most of these belong to one strategy.
                  description: >-
                    The thresholds above which guests leave a node. Optimize applies them even in a balanced cluster,
                    ignores resources with weight 0, and with a tolerance of 100% applies only those that are set.
                    Cslb accepts only `memory`, and in a balanced cluster relieves only a node above 90%.
                  type: object
                  properties:
                    memory:
                      description: >-
                        The memory usage threshold, from 0% to 100% (off). Defaults to 92%, which a node may exceed
                        halfway through an exchange of Optimize. By default, Cslb fills a target only to 90% for balance. A value that you set
                        replaces both figures. It is a hard limit for Optimize, whereas Cslb may exceed it if the source
                        stays even fuller. It also limits how far a maintenance fills a node.
                      type: string
                      maxLength: 8
                      x-kubernetes-validations:
                        - rule: self.matches('^(100([.]0{1,2})?|[0-9]{1,2}([.][0-9]{1,2})?)%$')
                          message: must be a percentage from '0%' to '100%', such as '92%' or '87.5%'
                    cpu:
                      description: >-
                        The CPU usage threshold, from 0% to 100% (off). Defaults to 95%. If this and
                        `load.window` are unset, a node above 85% is also relieved if a migration pays off.
                      type: string
                      maxLength: 8
                      x-kubernetes-validations:
                        - rule: self.matches('^(100([.]0{1,2})?|[0-9]{1,2}([.][0-9]{1,2})?)%$')
                          message: must be a percentage from '0%' to '100%', such as '95%' or '87.5%'
                    memoryPressure:
                      description: >-
                        The threshold for memory pressure (PSI), averaged over `load.window`, from 0% to 100%
                        (off, the default). Requires Proxmox VE 9.
                      type: string
                      maxLength: 8
                      x-kubernetes-validations:
                        - rule: self.matches('^(100([.]0{1,2})?|[0-9]{1,2}([.][0-9]{1,2})?)%$')
                          message: must be a percentage from '0%' to '100%', such as '10%' or '2.5%'
                    cpuPressure:
                      description: Like `memoryPressure`, for CPU. Off by default.
                      type: string
                      maxLength: 8
                      x-kubernetes-validations:
                        - rule: self.matches('^(100([.]0{1,2})?|[0-9]{1,2}([.][0-9]{1,2})?)%$')
                          message: must be a percentage from '0%' to '100%', such as '40%' or '12.5%'
                ignoreBelow:
                  description: >-
                    Optimize does not balance while every node's CPU and memory usage is below this value,
                    from 0% (the default) to 100%. A resource with a weight of 0 does not count. Rules and drains still apply.
                  type: string
                  maxLength: 8
                  x-kubernetes-validations:
                    - rule: self.matches('^(100([.]0{1,2})?|[0-9]{1,2}([.][0-9]{1,2})?)%$')
                      message: must be a percentage from '0%' to '100%', such as '50%' or '12.5%'
                weights:
                  # No `default`: kubectl would merge a later {cpu: 1} into the stored one.
                  description: >-
                    The relative importance of the resources. Defaults to {cpu: 40, memory: 60}. Cslb combines CPU
                    and memory into one load, in their ratio. Optimize ignores a resource with weight 0, and
                    otherwise holds both to the same tolerance. For Optimize, the ratio only nudges the search for a
                    plan.
                  type: object
                  example: {cpu: 40, memory: 60}
                  x-kubernetes-validations:
                    - rule: has(self.cpu) && has(self.memory)
                      message: "must have both `cpu` and `memory`, such as {cpu: 40, memory: 60}"
                    - rule: "!has(self.cpu) || !has(self.memory) || self.cpu + self.memory > 0"
                      message: "must have `cpu` or `memory` above 0, such as {cpu: 40, memory: 60}"
                  properties:
                    cpu:
                      description: The CPU weight.
                      type: integer
                      minimum: 0
                      maximum: 1000
                    memory:
                      description: The memory weight.
                      type: integer
                      minimum: 0
                      maximum: 1000
                load:
                  description: How load is measured.
                  type: object
                  properties:
                    window:
                      # No `default`: it belongs to one strategy.
                      description: >-
                        The period over which Optimize averages load, CPU bursts included, from 0s (current
                        load) to 1h. If unset, Optimize averages over 15m, and a CPU burst can move guests
                        once it has lasted for about five minutes.
                      type: string
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') && duration(self) <= duration('1h')
                          message: must be a duration in h, m or s, such as '15m' or '0s', at most 1h
                    zfsCache:
                      description: >-
                        The size of each node's ZFS cache (ARC), which counts as free memory, as a quantity from 1Mi
                        to 9999Gi. Use the largest c_max in the nodes' /proc/spl/kstat/zfs/arcstats, with Ceph the smallest
                        size there, or 1Mi without ZFS. Ignored on Proxmox VE 9, which reports the size.
                      type: string
                      maxLength: 20
                      x-kubernetes-validations:
                        # The pattern keeps a huge exponent from the API server's arithmetic.
                        - rule: >-
                            self.matches('^[+]?([0-9]+([.][0-9]*)?|[.][0-9]+)([KMGTPE]i|[mkMGTPE]|[eE][+-]?[0-9]{1,2})?$') &&
                            quantity(self).compareTo(quantity('1Mi')) >= 0 && quantity(self).compareTo(quantity('9999Gi')) <= 0
                          message: >-
                            must be a size such as '16Gi' or '512Mi', at least 1Mi and at most 9999Gi
                    cpuSpeeds:
                      description: >-
                        The relative CPU speeds of nodes, for Optimize. The first matching entry applies.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      items:
                        description: The speed of some nodes.
                        type: object
                        required: [nodes, speed]
                        properties:
                          nodes:
                            description: Node names or patterns.
                            type: array
                            minItems: 1
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            items:
                              description: A node name or pattern.
                              type: string
                              minLength: 1
                              maxLength: 63
                          speed:
                            description: The speed of one CPU, from 10% to 1000%. Other nodes have 100%.
                            type: string
                            maxLength: 5
                            x-kubernetes-validations:
                              - rule: self.matches('^(1000|[1-9][0-9]{1,2})%$')
                                message: must be a percentage from '10%' to '1000%', such as '40%'
                exclusions:
                  description: >-
                    Nodes and guests that the policy leaves alone. In patterns, `*` matches any characters,
                    including `/`, and `?` matches one.
                  type: object
                  default: {}
                  properties:
                    nodes:
                      description: >-
                        Node names or patterns. No guest migrates from or to these nodes, and their load is
                        ignored.
                      type: array
                      default: []
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: A node name or pattern.
                        type: string
                        minLength: 1
                        maxLength: 63
                    vmids:
                      description: VMIDs.
                      type: array
                      default: []
                      maxItems: 1000
                      x-kubernetes-list-type: atomic
                      items:
                        description: A VMID.
                        type: integer
                        minimum: 100
                        maximum: 999999999
                    names:
                      description: Guest names or patterns, case-insensitive.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: A guest name or pattern.
                        type: string
                        minLength: 1
                        maxLength: 128
                    types:
                      description: >-
                        Guest types: qemu (VMs) or lxc (containers).
                      type: array
                      default: []
                      maxItems: 2
                      x-kubernetes-list-type: atomic
                      items:
                        description: A guest type.
                        type: string
                        enum: [qemu, lxc]
                        maxLength: 4
                    tags:
                      description: Tags or patterns. The cluster's `tag-style` decides whether case matters.
                      type: array
                      default: []
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: A tag or pattern.
                        type: string
                        minLength: 1
                        maxLength: 64
                    pools:
                      description: Resource pools or patterns.
                      type: array
                      default: []
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: A pool or pattern.
                        type: string
                        minLength: 1
                        maxLength: 128
                    duringMaintenance:
                      description: >-
                        Whether the guests that these lists exclude also stay when their node is emptied. With Migrate,
                        they are treated like guests with the tag `pve-cslb-stay`. Excluded nodes and other policies'
                        exclusions hold either way. Defaults to Stay.
                      type: string
                      enum: [Stay, Migrate]
                      maxLength: 7
                maxMigrations:
                  description: The maximum number of migrations per run. Defaults to `5`.
                  type: integer
                  default: 5
                  minimum: 1
                  maximum: 1000
                maxMigrationsPerDay:
                  description: >-
                    The maximum number of migrations for balance and optional relief in any 24 hours.
                    Unlimited by default. Migrations for rules, drains and nodes above `relieveAbove` (with
                    `Cslb`: also overloaded nodes) are exempt.
                  type: integer
                  minimum: 1
                  maximum: 10000
                migration:
                  description: How guests are migrated.
                  type: object
                  default: {}
                  properties:
                    concurrency:
                      description: >-
                        Limits on concurrent migrations, including those that users or HA started. An HA
                        affinity group that exceeds a limit migrates when nothing else does.
                      type: object
                      default: {}
                      properties:
                        total:
                          description: The limit for the cluster. Defaults to `2`.
                          type: integer
                          default: 2
                          minimum: 1
                          maximum: 64
                        perNode:
                          description: The limit for each node, as source or target. Defaults to `1`.
                          type: integer
                          default: 1
                          minimum: 1
                          maximum: 64
                    containers:
                      description: >-
                        Never leaves running containers in place. Restart stops, migrates and starts them, because
                        Proxmox cannot migrate them live. Defaults to `Never`.
                      type: string
                      enum: [Never, Restart]
                      default: Never
                      maxLength: 16
                    localDisks:
                      description: >-
                        Whether guests with local disks migrate. Proxmox copies the disks to the target's storage of
                        the same name, which can take hours. Defaults to `false`.
                      type: boolean
                      default: false
                    replicatedDisks:
                      description: >-
                        Whether guests migrate to nodes that have replicas of all their local disks, even without
                        `localDisks`. Defaults to `false`.
                      type: boolean
                    ignoreTies:
                      description: >-
                        Node ties to ignore. BackupJob: no job backs the guest up on the target. Snippet: the
                        target may lack its `hookscript` or `cicustom` file. LocalNetwork: it uses a portless
                        bridge, a simple zone or an unseen VNet. HostResource: it uses other host files or settings.
                        OlderRelease: the target runs an older major release of Proxmox VE. CpuVendor: a running
                        VM would move to a CPU of another vendor. OtherTool: it is a VM of Terraform or a similar tool,
                        which must first be told to accept any node. NodeBoundTool: its tool looks for it only on its node.
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        description: A kind of tie.
                        type: string
                        enum: [BackupJob, Snippet, LocalNetwork, HostResource, OlderRelease, CpuVendor, OtherTool, NodeBoundTool]
                        maxLength: 13
                    bandwidthLimit:
                      description: >-
                        The bytes per second for each migration, as a quantity from 1Mi to 9999Gi. Proxmox's own limits
                        still apply. HA ignores this limit. Defaults to no limit.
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
                      description: >-
                        The time after which a migration is overdue, from 1m to 168h. An overdue migration is not
                        aborted, but blocks new ones. Defaults to `2h`.
                      type: string
                      default: 2h
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                            && duration(self) >= duration('1m') && duration(self) <= duration('168h')
                          message: must be a duration in h, m or s, such as '2h' or '1h30m', at least 1m and at most 168h
                approvalTimeout:
                  description: >-
                    How long a plan waits for approval before it is replaced, from 1m to 168h. Defaults to `24h`.
                  type: string
                  default: 24h
                  maxLength: 20
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$')
                        && duration(self) >= duration('1m') && duration(self) <= duration('168h')
                      message: must be a duration in h, m or s, such as '24h' or '90m', at least 1m and at most 168h
                stabilization:
                  description: Settings that prevent needless migrations.
                  type: object
                  default: {}
                  properties:
                    window:
                      description: >-
                        How long the imbalance must exceed the tolerance before guests migrate, from 0s to 168h.
                        Defaults to `0s`.
                      type: string
                      default: 0s
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') && duration(self) <= duration('168h')
                          message: must be a duration in h, m or s, such as '15m' or '0s', at most 168h
                    guestCooldown:
                      description: >-
                        How long a guest stays in place after a migration, from 0s to 720h. Failures extend the
                        cooldown. After its start, a guest does not move for balance for as long. Defaults to `1h`.
                      type: string
                      default: 1h
                      maxLength: 20
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,6}([.][0-9]{1,3})?(ms|s|m|h))+$') && duration(self) <= duration('720h')
                          message: must be a duration in h, m or s, such as '1h' or '30m', at most 720h
                    minimumGain:
                      description: >-
                        The percentage points by which a plan must lower the imbalance, from 0% to 100%. Rules and
                        drains are exempt. Cslb also accepts a move that lowers its two nodes' load score by this
                        percentage. Optimize counts only the resource that it evens out, and may let the spread of
                        the other grow up to the tolerance. With 0%, Cslb behaves like pve-cslb. To accept small
                        gains, use 0.1%. Defaults to `1%`.
                      type: string
                      default: 1%
                      maxLength: 8
                      x-kubernetes-validations:
                        - rule: self.matches('^(100([.]0{1,2})?|[0-9]{1,2}([.][0-9]{1,2})?)%$')
                          message: must be a percentage from '0%' to '100%', such as '5%' or '2.5%'
                placement:
                  description: >-
                    Where guests may run. Both strategies respect these constraints. Only Optimize repairs
                    broken rules and drains nodes.
                  type: object
                  default: {}
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.rules) || !self.rules.exists(rule, rule.type == 'Pin'
                        && (!has(rule.enforcement) || rule.enforcement == 'Required')
                        && has(rule.nodes) && size(rule.nodes) > 0 && rule.nodes.all(node, node in self.drainNodes))
                      message: >-
                        must not have a Pin rule whose nodes are all in `drainNodes`; give that rule a node that is not
                        drained, such as nodes: [pve2]
                    - rule: >-
                        !has(self.rules) || !self.rules.exists(one, one.type == 'Affinity' && has(one.guests) && has(one.guests.vmids)
                        && (!has(one.enforcement) || one.enforcement == 'Required')
                        && self.rules.exists(other, other.type == 'AntiAffinity' && has(other.guests) && has(other.guests.vmids)
                        && (!has(other.enforcement) || other.enforcement == 'Required')
                        && size(one.guests.vmids.filter(vmid, vmid in other.guests.vmids)) > 1))
                      message: >-
                        must not keep guests both together and apart, such as vmids 101 and 102 in an Affinity and in an AntiAffinity;
                        make one of the rules Preferred, or leave it out
                    - rule: >-
                        !has(self.rules) || has(self.domains) && size(self.domains) > 0
                        || !self.rules.exists(rule, has(rule.across) && rule.across == 'Domains')
                      message: >-
                        must have `domains` if a rule is across Domains, such as
                        domains: [{name: room-a, nodes: [pve1, pve2]}, {name: room-b, nodes: [pve3]}]
                  properties:
                    domains:
                      description: >-
                        Failure domains, such as rooms or racks, for rules with `across: Domains`. Those rules
                        send no guest to a node without a domain.
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      x-kubernetes-validations:
                        - rule: self.map(each, size(each.nodes)).sum() <= 64
                          message: "must have at most 64 nodes or patterns together; use patterns, such as 'pve-a*'"
                        - rule: self.all(one, self.exists_one(other, other.name == one.name))
                          message: >-
                            must have a unique `name` for each domain, such as 'room-a' and 'room-b'
                        - rule: self.all(one, one.nodes.all(node, self.exists_one(other, node in other.nodes)))
                          message: "must have each node in one domain only, such as [{name: a, nodes: [pve1]}, {name: b, nodes: [pve2]}]"
                      items:
                        description: A domain.
                        type: object
                        required: [name, nodes]
                        properties:
                          name:
                            description: The domain's name.
                            type: string
                            minLength: 1
                            maxLength: 40
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                message: must be a name of lower case letters, digits and '-', such as 'room-a'
                          nodes:
                            description: Node names or patterns.
                            type: array
                            minItems: 1
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            items:
                              description: A node name or pattern.
                              type: string
                              minLength: 1
                              maxLength: 63
                    rules:
                      description: The placement rules.
                      type: array
                      default: []
                      maxItems: 16
                      # With a key and without defaults in its items, tools that apply from Git see no difference to what is stored.
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      x-kubernetes-validations:
                        - rule: self.all(one, self.exists_one(other, other.name == one.name))
                          message: must have a unique `name` for each rule, such as 'db' and 'web'
                      items:
                        description: A rule.
                        type: object
                        required: [name, type]
                        x-kubernetes-validations:
                          - rule: has(self.guests) != has(self.perTag)
                            message: "must have either `guests` or `perTag`, but not both, such as guests: {tags: [db]}, or perTag: app-*"
                          - rule: "!has(self.across) || self.type == 'Spread' || self.type == 'AntiAffinity'"
                            message: >-
                              must have type Spread or AntiAffinity to set `across`, such as {type: Spread,
                              across: Domains}
                          - rule: "!has(self.maxSkew) || self.type == 'Spread'"
                            message: >-
                              must have type Spread to set `maxSkew`, such as {type: Spread, maxSkew: 1}
                          - rule: self.type != 'Pin' || has(self.nodes) && size(self.nodes) > 0
                            message: "must have `nodes` if its type is Pin, such as nodes: [pve1, pve2]"
                          - rule: self.type == 'Pin' || !has(self.nodes) || size(self.nodes) == 0
                            message: >-
                              must have type Pin to set `nodes`, such as {type: Pin, nodes: [pve1, pve2]}
                          - rule: >-
                              self.type == 'Pin' || !has(self.guests) || has(self.guests.tags) && size(self.guests.tags) > 0
                              || has(self.guests.pools) && size(self.guests.pools) > 0
                              || has(self.guests.names) && size(self.guests.names) > 0
                              || !has(self.guests.vmids) || size(self.guests.vmids) == 0
                              || self.guests.vmids.exists(vmid, vmid != self.guests.vmids[0])
                            message: "must name at least two guests unless its type is Pin, such as guests: {vmids: [101, 102]}"
                        properties:
                          name:
                            description: The rule's name.
                            type: string
                            minLength: 1
                            maxLength: 40
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                message: must be a name of lower case letters, digits and '-', such as 'db-replicas'
                          type:
                            description: >-
                              Affinity keeps the guests on one node, AntiAffinity on different nodes, Spread
                              evenly distributed, and Pin on `nodes`.
                            type: string
                            enum: [Affinity, AntiAffinity, Spread, Pin]
                            maxLength: 16
                          guests:
                            description: Selects the guests that match any of these fields, except templates.
                            type: object
                            x-kubernetes-validations:
                              - rule: >-
                                  has(self.vmids) && size(self.vmids) > 0 || has(self.tags) && size(self.tags) > 0
                                  || has(self.pools) && size(self.pools) > 0 || has(self.names) && size(self.names) > 0
                                message: "must name guests by `vmids`, `names`, `tags` or `pools`, such as {tags: [db]}"
                            properties:
                              vmids:
                                description: VMIDs.
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                items:
                                  description: A VMID.
                                  type: integer
                                  minimum: 100
                                  maximum: 999999999
                              names:
                                description: Guest names or patterns, case-insensitive.
                                type: array
                                maxItems: 8
                                x-kubernetes-list-type: atomic
                                items:
                                  description: A guest name or pattern.
                                  type: string
                                  minLength: 1
                                  maxLength: 63
                              tags:
                                description: Tags or patterns.
                                type: array
                                maxItems: 8
                                x-kubernetes-list-type: atomic
                                items:
                                  description: A tag or pattern.
                                  type: string
                                  minLength: 1
                                  maxLength: 64
                              pools:
                                description: Resource pools or patterns.
                                type: array
                                maxItems: 3
                                x-kubernetes-list-type: atomic
                                items:
                                  description: A pool or pattern.
                                  type: string
                                  minLength: 1
                                  maxLength: 128
                          perTag:
                            description: >-
                              A tag pattern, such as `app-*`. Each of up to 64 matching tags gets its own
                              rule.
                            type: string
                            minLength: 1
                            maxLength: 64
                          across:
                            description: Whether guests are counted per node (the default) or per domain.
                            type: string
                            enum: [Nodes, Domains]
                            maxLength: 16
                          maxSkew:
                            description: >-
                              The maximum difference in guest count between two nodes or domains. Defaults to
                              1.
                            type: integer
                            minimum: 1
                            maximum: 100
                          nodes:
                            description: The nodes that a Pin allows, as names or patterns.
                            type: array
                            maxItems: 12
                            x-kubernetes-list-type: atomic
                            items:
                              description: A node name or pattern.
                              type: string
                              minLength: 1
                              maxLength: 63
                          enforcement:
                            description: >-
                              Required (the default) rules are never broken. Optimize follows Preferred rules
                              if the tolerance can still be met.
                            type: string
                            enum: [Required, Preferred]
                            maxLength: 16
                    proxlbTags:
                      description: >-
                        Whether ProxLB's `plb_*` tags act as exclusions and required rules. If unset, `Ready`
                        warns about such tags.
                      type: boolean
                    drainNodes:
                      description: >-
                        Nodes to drain, as names or patterns. All guests leave, including stopped ones.
                      type: array
                      default: []
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      x-kubernetes-validations:
                        - rule: "!self.exists(node, node.contains('*') && node.matches('^[*]*[?]?[*]*$'))"
                          message: must not match every node; name the nodes to drain, such as 'pve3'
                      items:
                        description: A node name or pattern.
                        type: string
                        minLength: 1
                        maxLength: 63
                    kubernetesNodes:
                      description: >-
                        Apart spreads the control-plane nodes of each Kubernetes cluster, and the workers of
                        each MachineDeployment, like a preferred Spread rule. It uses `domains` if set.
                        Explicit rules take precedence. Off by default.
                      type: string
                      enum: [Apart]
                      maxLength: 16
                    overfill:
                      description: >-
                        Whether a drain may fill other nodes' memory above `relieveAbove`. Defaults to Allow
                        for `drainNodes`, and to Never for a NodeMaintenance.
                      type: string
                      enum: [Allow, Never]
                      maxLength: 16
                    reserve:
                      description: Capacity that migrations leave free on each node.
                      type: object
                      default: {}
                      properties:
                        memory:
                          description: The reserved memory, from 0% to 90%. Defaults to `0%`.
                          type: string
                          default: 0%
                          maxLength: 8
                          x-kubernetes-validations:
                            - rule: self.matches('^(90([.]0{1,2})?|[1-8]?[0-9]([.][0-9]{1,2})?)%$')
                              message: must be a percentage from '0%' to '90%', such as '10%' or '12.5%'
                    overcommit:
                      description: >-
                        Limits on the configured resources of a target's running guests, relative to its size.
                        Only a drain, the repair of a required rule, and the relief of a node above `relieveAbove`
                        may exceed them, if no other target fits.
                      type: object
                      default: {}
                      properties:
                        memory:
                          description: >-
                            The memory limit, from 10% to 1000%, or Unlimited. If a node already exceeds it, that
                            node's ratio is the limit. If the load then stays uneven, guests that have run for a day
                            count with their actual usage. Up to 100%, a node's memory is also committed to the host and
                            to guests that have stopped within a week. At exactly 100%, a container always counts
                            with its highest usage of the week, and the return after a reboot ignores the limit.
                            Defaults to `100%`.
                          type: string
                          default: 100%
                          maxLength: 9
                          x-kubernetes-validations:
                            - rule: self.matches('^(1000|[1-9][0-9]{1,2})%$|^Unlimited$')
                              message: must be a percentage from '10%' to '1000%', such as '150%', or 'Unlimited'
                        cpu:
                          description: The vCPU limit, from 10% to 10000%. Unlimited by default.
                          type: string
                          maxLength: 9
                          x-kubernetes-validations:
                            - rule: self.matches('^(10000|[1-9][0-9]{1,3})%$')
                              message: must be a percentage from '10%' to '10000%', such as '400%'
                    failures:
                      description: >-
                        How many simultaneous node failures the cluster should survive (1 for N+1). Enables the
                        SurvivesNodeLoss condition. Balancing preserves this capacity. Off by default.
                      type: integer
                      minimum: 1
                      maximum: 2
                windows:
                  description: >-
                    When migrations may start. Defaults to any time. When a window closes, migrations in
                    flight finish and the rest are dropped.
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
                historyLimit:
                  description: How many migrations `status.history` keeps. Defaults to `50`.
                  type: integer
                  default: 50
                  minimum: 0
                  maximum: 200
            status:
              description: >-
                What the policy has found and done. Read `conditions` first, then `imbalance`, `plan` and `history`.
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
                lastHandledRetry:
                  description: >-
                    Operator's bookkeeping. The last handled value of the `pve-cslb.io/retry-nodes` annotation, cut
                    to 256 characters.
                  type: string
                  maxLength: 256
                acceptedApproval:
                  description: >-
                    Operator's bookkeeping. The ID of the plan whose approval an evaluation has accepted.
                  type: string
                  maxLength: 64
                lastHandledApproval:
                  description: >-
                    Operator's bookkeeping. The ID of the last approved plan that was started.
                  type: string
                  maxLength: 64
                exclusionWarningDigest:
                  description: >-
                    Operator's bookkeeping. Identifies the specs of the last `ExclusionNotShared` Event.
                  type: string
                  maxLength: 12
                identity:
                  description: Operator's bookkeeping. The `status.identity` of the cluster that this status is about.
                  type: string
                  maxLength: 160
                harmCopy:
                  description: >-
                    Operator's bookkeeping. A copy of the PveCluster's harmed guests. The operator lists them again
                    if the PveCluster is deleted and created again.
                  type: string
                  maxLength: 6144
                lastEvaluationTime:
                  description: When the cluster was last evaluated, or the status refreshed.
                  type: string
                  format: date-time
                  maxLength: 20
                nextEvaluationTime:
                  description: When the next evaluation is due. It waits for running migrations. Absent after an error, such as a PveCluster that is not ready.
                  type: string
                  format: date-time
                  maxLength: 20
                activity:
                  description: >-
                    What the policy is doing: Idle, Migrating, or Settling (waiting for fresh statistics).
                    Other values say what blocks it, as the Ready condition explains. Absent if the evaluation
                    failed, unless that has stalled the policy.
                  type: string
                  maxLength: 32
                evaluation:
                  description: The last evaluation. Absent if it failed.
                  type: object
                  required: [result]
                  properties:
                    result:
                      description: >-
                        Imbalanced means that migrations can help, Exhausted that none can, and Undecided that
                        too little is known, or that a maintenance works on a node.
                      type: string
                      enum: [Balanced, Imbalanced, Exhausted, Undecided]
                      maxLength: 16
                    imbalancedSince:
                      description: Since when the cluster has not been balanced. A CPU spread that Optimize accepts counts as balanced.
                      type: string
                      format: date-time
                      maxLength: 20
                    ruleConflict:
                      description: The parts of `spec.placement` that cannot be met.
                      type: string
                      maxLength: 1024
                    violations:
                      description: The required rules and drains that are not met. Only Cslb lists them.
                      type: string
                      maxLength: 1024
                    unmatchedExclusions:
                      description: A warning about the exclusions that match nothing.
                      type: string
                      maxLength: 1024
                    warnings:
                      description: The other warnings in the message of `Ready`.
                      type: array
                      maxItems: 12
                      x-kubernetes-list-type: atomic
                      items:
                        description: A warning.
                        type: string
                        maxLength: 1024
                    helpfulPermissions:
                      description: What an exhausted plan's remedy allows (Restart, LocalDisks, Replicas). Empty for another remedy.
                      type: array
                      maxItems: 4
                      x-kubernetes-list-type: atomic
                      items:
                        description: A permission.
                        type: string
                        maxLength: 32
                    strategyFault:
                      description: Set if Cslb lets the cluster down where Optimize would not.
                      type: object
                      required: [kind, message]
                      properties:
                        kind:
                          description: Whether Cslb finds no migration, overlooks uneven memory, or moves guests back and forth.
                          type: string
                          enum: [Stuck, Lopsided, MovesBack]
                          maxLength: 16
                        message:
                          description: The finding, and what Optimize would do.
                          type: string
                          maxLength: 512
                    summary:
                      description: >-
                        The message of `Ready` without its command and without what the other fields here
                        report. Absent if nothing had to be left out.
                      type: string
                      maxLength: 1024
                    remarks:
                      description: What `Ready` adds to a waiting plan's mode and imbalance. Empty if nothing.
                      type: string
                      maxLength: 1024
                    notDrained:
                      description: Why `drainNodes` are not empty yet, if known.
                      type: string
                      maxLength: 1024
                dailyMigrations:
                  description: >-
                    Operator's bookkeeping. Hourly counts for `maxMigrationsPerDay`, newest first.
                  type: array
                  maxItems: 25
                  x-kubernetes-list-type: atomic
                  items:
                    description: The migrations of one hour.
                    type: object
                    required: [time, count]
                    properties:
                      time:
                        description: The time of the hour's last request. The entry expires 24 hours later.
                        type: string
                        format: date-time
                        maxLength: 20
                      count:
                        description: The number of requests.
                        type: integer
                        minimum: 1
                        maximum: 10000
                exemptMigrations:
                  description: >-
                    Operator's bookkeeping. Hourly counts of the migrations that were exempt from
                    `maxMigrationsPerDay`, newest first.
                  type: array
                  maxItems: 25
                  x-kubernetes-list-type: atomic
                  items:
                    description: The exempt migrations of one hour.
                    type: object
                    required: [time, count]
                    properties:
                      time:
                        description: The time of the hour's last request. The entry expires 24 hours later.
                        type: string
                        format: date-time
                        maxLength: 20
                      count:
                        description: The number of requests.
                        type: integer
                        minimum: 1
                        maximum: 10000
                balancingResources:
                  description: >-
                    Operator's bookkeeping. The resources to which `balancingSince` applies. If this is absent, it
                    applies to both.
                  type: array
                  maxItems: 2
                  x-kubernetes-list-type: atomic
                  items:
                    description: A resource whose spread has exceeded the tolerance.
                    type: string
                    enum: [cpu, memory]
                    maxLength: 6
                balancingSince:
                  description: >-
                    Operator's bookkeeping. Since when Optimize has been working towards half the tolerance in
                    Automatic mode.
                  type: string
                  format: date-time
                  maxLength: 20
                conditions:
                  description: >-
                    The conditions Ready, Reconciling, Stalled, Balanced, DataComplete, Drained (with
                    `drainNodes`), SurvivesNodeLoss (with `failures`) and GuestsDisplaced.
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
                movability:
                  description: How many running guests can move at all, whatever the load and the cooldowns.
                  type: object
                  required: [guests, movable, others]
                  properties:
                    guests:
                      description: The number of running guests.
                      type: integer
                      minimum: 0
                      maximum: 1000000
                    movable:
                      description: How many were examined, and suit another node.
                      type: integer
                      minimum: 0
                      maximum: 1000000
                    others:
                      description: The rest, the largest group first.
                      type: array
                      maxItems: 24
                      x-kubernetes-list-type: atomic
                      items:
                        description: A group of guests.
                        type: object
                        required: [reasons, count]
                        properties:
                          reasons:
                            description: >-
                              What they need (Restart, LocalDisks, Replicas), or what holds them, such as
                              Devices. Unexamined means unknown.
                            type: array
                            maxItems: 4
                            x-kubernetes-list-type: atomic
                            items:
                              description: A reason.
                              type: string
                              maxLength: 32
                          count:
                            description: The number of guests.
                            type: integer
                            minimum: 1
                            maximum: 1000000
                imbalance:
                  description: The imbalance at the last evaluation.
                  type: object
                  required: [tolerance]
                  properties:
                    value:
                      description: >-
                        The value compared with the tolerance, such as `23.4%`. Absent with fewer than two
                        nodes.
                      type: string
                      maxLength: 16
                    tolerance:
                      description: The tolerance at that time.
                      type: string
                      maxLength: 16
                    mean:
                      description: The mean load score (Cslb only).
                      type: string
                      maxLength: 16
                    deviation:
                      description: The standard deviation of the nodes' load scores (Cslb only).
                      type: string
                      maxLength: 16
                    unmet:
                      description: >-
                        The number of broken required rules plus guests on drained nodes (Optimize only).
                      type: integer
                      minimum: 0
                      maximum: 1000000
                    undrained:
                      description: The part of `unmet` that is guests on drained nodes. Only with `drainNodes`.
                      type: integer
                      minimum: 0
                      maximum: 1000000
                    resources:
                      description: The imbalance per resource (Optimize only).
                      type: array
                      maxItems: 2
                      x-kubernetes-list-type: atomic
                      items:
                        description: A resource.
                        type: object
                        required: [name, spread]
                        properties:
                          name:
                            description: The resource.
                            type: string
                            enum: [cpu, memory]
                            maxLength: 16
                          spread:
                            description: The percentage points between the fullest and the emptiest node.
                            type: string
                            maxLength: 16
                nodes:
                  description: The nodes at the last evaluation, sorted by name.
                  type: array
                  maxItems: 128
                  x-kubernetes-list-type: atomic
                  items:
                    description: A node.
                    type: object
                    required: [name, guests, role]
                    properties:
                      name:
                        description: The node's name.
                        type: string
                        maxLength: 63
                      weight:
                        description: >-
                          The node's load score under Cslb: 100 is idle, 200 half used, and 400 three quarters used.
                          Absent if unknown.
                        type: integer
                        minimum: 0
                        maximum: 9007199254740991
                      cpu:
                        description: >-
                          The CPU usage that the strategy compared, such as `63.2%`, if known. It is usually an average.
                        type: string
                        maxLength: 16
                      memory:
                        description: >-
                          The memory usage without the ZFS cache, if known. Optimize reports an average.
                        type: string
                        maxLength: 16
                      presentCpu:
                        description: The current CPU usage, if different.
                        type: string
                        maxLength: 16
                      presentMemory:
                        description: The current memory usage, if different.
                        type: string
                        maxLength: 16
                      plannedWeight:
                        description: The load score after the plan, if different.
                        type: integer
                        minimum: 0
                        maximum: 9007199254740991
                      plannedCpu:
                        description: The CPU usage after the plan, if different. It may be an estimate if a source is saturated.
                        type: string
                        maxLength: 16
                      plannedMemory:
                        description: The memory usage after the plan, if different.
                        type: string
                        maxLength: 16
                      memoryPressure:
                        description: >-
                          The memory pressure (PSI), if reported, averaged over `load.window` or 15 minutes.
                        type: string
                        maxLength: 16
                      cpuPressure:
                        description: Like `memoryPressure`, for CPU.
                        type: string
                        maxLength: 16
                      guests:
                        description: The number of running guests.
                        type: integer
                        minimum: 0
                        maximum: 1000000
                      role:
                        description: >-
                          The node's role in planning. Under Cslb, Source and Target are candidates, whether or not a
                          migration uses them. Optimize gives these roles only to the nodes of its migrations.
                        type: string
                        enum: [Source, Target, Neutral, Overloaded, Excluded, Maintenance, Offline, Unknown]
                        maxLength: 16
                      failover:
                        description: The verdict on losing this node alone. Only with `placement.failures`, and if it was checked.
                        type: object
                        required: [survives, message]
                        properties:
                          survives:
                            description: Whether the cluster survives the loss, as in the condition `SurvivesNodeLoss`.
                            type: string
                            enum: ["True", "False", Unknown]
                            maxLength: 7
                          message:
                            description: What would happen to the node's guests. `cslb check` prints the full text.
                            type: string
                            maxLength: 384
                          guestsDown:
                            description: The number of guests that stay down although the cluster survives. Absent if 0.
                            type: integer
                            minimum: 0
                            maximum: 1000000
                loadSeries:
                  description: >-
                    Operator's bookkeeping. Samples of about two days, oldest first: the lowest, mean and highest
                    node load in percent, and `totals.succeeded`. `gap` marks missing data before a sample, and
                    `partial` an unreadable node.
                  type: array
                  maxItems: 96
                  x-kubernetes-list-type: atomic
                  items:
                    description: A sample, such as `2026-01-01T12:00:00Z memory=31/45/62 cpu=13/20/29 migrated=7`.
                    type: string
                    maxLength: 128
                plan:
                  description: The latest plan. Absent if no guest is planned or blocked.
                  type: object
                  required: [id, time, strategy, migrationCount, migrations]
                  properties:
                    id:
                      description: The plan's ID.
                      type: string
                      maxLength: 64
                    time:
                      description: When the plan was made.
                      type: string
                      format: date-time
                      maxLength: 20
                    approvedUntil:
                      description: When the plan's approval expires. Only set for a policy with windows.
                      type: string
                      format: date-time
                      maxLength: 20
                    keptUntil:
                      description: Set while an automatic policy keeps a relief of CPU for its next window, which ends then.
                      type: string
                      format: date-time
                      maxLength: 20
                    leavesWork:
                      description: Set if a plan that waits, or a dry run's forecast, ends before the job is done.
                      type: boolean
                    delay:
                      description: Operator's bookkeeping. What holds up a waiting plan.
                      type: object
                      required: [cause, since]
                      properties:
                        cause:
                          description: A change of the cluster, a running task, or a lock or outage that no task explains.
                          type: string
                          enum: [Change, Task, Unexplained]
                          maxLength: 11
                        since:
                          description: When the delay began.
                          type: string
                          format: date-time
                          maxLength: 20
                    specDigest:
                      description: >-
                        Operator's bookkeeping. A digest of the spec, so that reapplying an
                        equivalent spec keeps a waiting plan valid.
                      type: string
                      maxLength: 12
                    strategy:
                      description: The strategy that made the plan.
                      type: string
                      enum: [Cslb, Optimize]
                      maxLength: 16
                    predictedImbalance:
                      description: >-
                        The expected imbalance after the plan. While the plan waits for approval or a window, each
                        evaluation computes it from the present loads, and it is absent only if those cannot be read.
                        In other plans, Cslb leaves it out if relieving one of several heavy nodes would raise it.
                      type: string
                      maxLength: 16
                    basis:
                      description: Operator's bookkeeping. What a waiting plan was made for.
                      type: object
                      required: [relieves, isSharedRelief, isUrgent, repairedGuests, controlPlanesMayLeave]
                      properties:
                        relieves:
                          description: The nodes that the plan relieves.
                          type: array
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          items:
                            description: A relieved node.
                            type: object
                            required: [node, resource, isAboveLimit]
                            properties:
                              node:
                                description: The node's name.
                                type: string
                                maxLength: 63
                              resource:
                                description: What the node was short of.
                                type: string
                                enum: [cpu, memory]
                                maxLength: 6
                              isAboveLimit:
                                description: Whether the node was above `relieveAbove`.
                                type: boolean
                              busyVmids:
                                description: The node's busiest guests when it was last short of CPU.
                                type: array
                                maxItems: 8
                                x-kubernetes-list-type: atomic
                                items:
                                  description: A VMID.
                                  type: integer
                                  minimum: 100
                                  maximum: 999999999
                        isSharedRelief:
                          description: Whether Cslb has used the relief of Optimize.
                          type: boolean
                        isUrgent:
                          description: Whether the plan skips `stabilization.window`.
                          type: boolean
                        repairedGuests:
                          description: For how many guests the plan fulfils a drain or a required rule.
                          type: integer
                          minimum: 0
                          maximum: 1000000
                        controlPlanesMayLeave:
                          description: The nodes whose control-plane VMs may join another.
                          type: array
                          maxItems: 8
                          x-kubernetes-list-type: atomic
                          items:
                            description: A node's name.
                            type: string
                            maxLength: 63
                        closedNodes:
                          description: The nodes that could take no guests when the plan was made.
                          type: array
                          maxItems: 16
                          x-kubernetes-list-type: atomic
                          items:
                            description: A node's name.
                            type: string
                            maxLength: 63
                    countsTowardsDailyLimit:
                      description: Whether the plan counts towards `maxMigrationsPerDay`. False means that it is exempt.
                      type: boolean
                    migrationCount:
                      description: The total number of planned migrations.
                      type: integer
                      minimum: 0
                      maximum: 1000
                    migrations:
                      description: The first migrations, in order.
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      x-kubernetes-validations:
                        - rule: "self.map(each, has(each.companions) ? size(each.companions) : 0).sum() <= 40"
                          message: must have at most 40 companions together, such as 2 groups of 16 and one of 8
                      items:
                        description: A planned migration.
                        type: object
                        required: [vmid, type, name, source, target, memory, reason]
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
                          purpose:
                            description: What the migration is for, without the numbers of `reason`.
                            type: string
                            maxLength: 256
                          reason:
                            description: Why the migration was planned.
                            type: string
                            maxLength: 256
                    laterMigrations:
                      description: A dry run's forecast of Cslb's later rounds.
                      type: array
                      maxItems: 25
                      x-kubernetes-list-type: atomic
                      x-kubernetes-validations:
                        - rule: "self.map(each, has(each.companions) ? size(each.companions) : 0).sum() <= 40"
                          message: must have at most 40 companions together, such as 2 groups of 16 and one of 8
                      items:
                        description: A planned migration.
                        type: object
                        required: [vmid, type, name, source, target, memory, reason]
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
                          purpose:
                            description: What the migration is for, without the numbers of `reason`.
                            type: string
                            maxLength: 256
                          reason:
                            description: Why the migration was planned.
                            type: string
                            maxLength: 256
                    laterPrediction:
                      description: The expected result of the later rounds.
                      type: object
                      required: [migrationCount, nodes]
                      properties:
                        migrationCount:
                          description: The total number of later migrations.
                          type: integer
                          minimum: 0
                          maximum: 1000
                        imbalance:
                          description: The imbalance at their end, like `predictedImbalance`.
                          type: string
                          maxLength: 16
                        nodes:
                          description: The loads at their end, with the `name` and the planned loads of `status.nodes`.
                          type: array
                          maxItems: 128
                          x-kubernetes-list-type: atomic
                          items:
                            description: A source or a target.
                            type: object
                            required: [name]
                            properties:
                              name:
                                description: The node's name.
                                type: string
                                maxLength: 63
                              plannedWeight:
                                description: The load score after the plan, if different.
                                type: integer
                                minimum: 0
                                maximum: 9007199254740991
                              plannedCpu:
                                description: The CPU usage after the plan, if different. It may be an estimate if a source is saturated.
                                type: string
                                maxLength: 16
                              plannedMemory:
                                description: The memory usage after the plan, if different.
                                type: string
                                maxLength: 16
                        unblocked:
                          description: The guests that only the first round cannot move, with the `reason` and `count` of `blocked`.
                          type: array
                          maxItems: 52
                          x-kubernetes-list-type: atomic
                          items:
                            description: Guests that wait for one reason.
                            type: object
                            required: [reason, count]
                            properties:
                              reason:
                                description: A machine-readable reason, such as `Locked`.
                                type: string
                                maxLength: 64
                              count:
                                description: The number of guests.
                                type: integer
                                minimum: 0
                                maximum: 1000000
                    blocked:
                      description: >-
                        Guests that cannot migrate, grouped by their first reason, most frequent first.
                        Stopped guests count only on drained nodes, and a missing target only if the plan
                        looked for one. The guests of offline nodes are included. While a plan waits, the list
                        dates from the plan's `time`.
                      type: array
                      maxItems: 52
                      x-kubernetes-list-type: atomic
                      items:
                        description: Guests that stay for one reason.
                        type: object
                        required: [reason, count]
                        properties:
                          reason:
                            description: A machine-readable reason, such as `Locked`.
                            type: string
                            maxLength: 64
                          count:
                            description: The number of guests.
                            type: integer
                            minimum: 0
                            maximum: 1000000
                          examples:
                            description: The guests with the lowest VMIDs.
                            type: array
                            maxItems: 5
                            x-kubernetes-list-type: atomic
                            items:
                              description: A guest.
                              type: object
                              required: [vmid, name]
                              properties:
                                vmid:
                                  description: The guest's VMID.
                                  type: integer
                                  minimum: 1
                                  maximum: 999999999
                                name:
                                  description: The guest's name, cut to 48 characters.
                                  type: string
                                  maxLength: 48
                inFlight:
                  description: The number of migrations in flight.
                  type: integer
                  minimum: 0
                  maximum: 64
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
                  description: Finished migrations, newest first, up to `spec.historyLimit`. A very large status keeps fewer.
                  type: array
                  maxItems: 200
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
                      imbalance:
                        description: >-
                          The imbalance around a successful migration's run. Absent if it was not measured within an hour, or if
                          the spec or the available nodes had changed, or somebody else had migrated a guest.
                        type: object
                        required: [before, after]
                        properties:
                          before:
                            description: The value of `status.imbalance.value` when the run started, such as `59.7%`.
                            type: string
                            maxLength: 16
                          after:
                            description: Its first value with fresh statistics after the run.
                            type: string
                            maxLength: 16
                unmeasuredRun:
                  description: Operator's bookkeeping. The start of the last run, until `history` has the imbalance after it.
                  type: object
                  required: [id, specDigest, imbalance, nodeCount]
                  properties:
                    id:
                      description: The ID of the run's plan.
                      type: string
                      maxLength: 64
                    specDigest:
                      description: A digest of the spec.
                      type: string
                      maxLength: 12
                    imbalance:
                      description: The value of `status.imbalance.value`.
                      type: string
                      maxLength: 16
                    nodeCount:
                      description: How many nodes that value compares.
                      type: integer
                      minimum: 0
                      maximum: 1000
                displaced:
                  description: Guests that a maintenance has moved despite a tie, until they are home.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A guest.
                    type: object
                    required: [vmid, home, ties, maintenanceUid]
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
                      maintenanceUid:
                        description: >-
                          Operator's bookkeeping. The UID of the NodeMaintenance, which may be deleted.
                        type: string
                        maxLength: 36
                halfwayGuests:
                  description: >-
                    Operator's bookkeeping. The guests whose arrival takes a node above `relieveAbove.memory`
                    halfway through an exchange. If the node stays that full, they may leave it despite their
                    cooldown.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    description: A guest of an exchange.
                    type: object
                    required: [vmid, node]
                    properties:
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      node:
                        description: The node that the guest fills.
                        type: string
                        maxLength: 63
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
                movedBack:
                  description: >-
                    Guests that another user has moved back after the policy had moved them. Once a user has done
                    that twice with one guest, that user's guests in this list move only for a drain. The newest
                    are kept, and come first.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: A guest that was moved back.
                    type: object
                    required: [vmid, user, count, time]
                    properties:
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      user:
                        description: The Proxmox user who last moved the guest back.
                        type: string
                        maxLength: 64
                      count:
                        description: How often the guest was moved back.
                        type: integer
                        minimum: 1
                        maximum: 1000
                      time:
                        description: When the guest was last moved back. The entry expires seven days later.
                        type: string
                        format: date-time
                        maxLength: 20
                cooldowns:
                  description: >-
                    Guests in cooldown after a migration or failure. Nothing migrates while the list is full.
                    After a failure, a guest stays listed for a day after `until`.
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
                departures:
                  description: >-
                    Operator's bookkeeping. The nodes that guests left in the last day. A guest returns only for a
                    rule, a drain or a node that is short of CPU or memory. The newest are kept, and come first.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: A node that a guest has left.
                    type: object
                    required: [vmid, node, time]
                    properties:
                      vmid:
                        description: The guest's VMID.
                        type: integer
                        minimum: 1
                        maximum: 999999999
                      node:
                        description: The node.
                        type: string
                        maxLength: 63
                      time:
                        description: When the guest left.
                        type: string
                        format: date-time
                        maxLength: 20
                emptiedNodes:
                  description: >-
                    Operator's bookkeeping. Nodes from which another user has migrated guests in the last two hours.
                    Balancing sends no guest to such a node for an hour. Times use Proxmox's clock.
                    The newest are kept, and come first.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    description: One user's series of migrations off a node.
                    type: object
                    required: [node, user, since, time, until, fewestGuests]
                    properties:
                      node:
                        description: The node's name.
                        type: string
                        maxLength: 63
                      user:
                        description: The Proxmox user who has asked for the migrations.
                        type: string
                        maxLength: 64
                      since:
                        description: When the series was first seen.
                        type: string
                        format: date-time
                        maxLength: 20
                      time:
                        description: When its last migration ended.
                        type: string
                        format: date-time
                        maxLength: 20
                      until:
                        description: When the node may receive guests again.
                        type: string
                        format: date-time
                        maxLength: 20
                      fewestGuests:
                        description: >-
                          The fewest guests that the series has left on the node. It rises to three quarters of the guests
                          while the node accepts guests. After three hours, only a migration that leaves fewer starts a wait.
                        type: integer
                        minimum: 0
                        maximum: 1000000
                      reopened:
                        description: >-
                          Whether the `pve-cslb.io/retry-nodes` annotation, or a guest that somebody has moved to the
                          node, has ended the wait early.
                        type: boolean
                nodesRetryTime:
                  description: >-
                    Operator's bookkeeping. When the `pve-cslb.io/retry-nodes` annotation was last set for a node that is
                    often powered off, on Proxmox's clock. That node accepts guests until its next boot.
                  type: string
                  format: date-time
                  maxLength: 20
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
                summary:
                  description: The other fields in a few lines, for people who read `kubectl describe`.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    description: A sentence. Its wording may change.
                    type: string
                    maxLength: 256
                totals:
                  description: The policy's migration counts.
                  type: object
                  required: [succeeded, failed]
                  properties:
                    succeeded:
                      description: The number of Succeeded migrations.
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
                    failed:
                      description: The number of Failed or Refused migrations.
                      type: integer
                      minimum: 0
                      maximum: 9007199254740991
