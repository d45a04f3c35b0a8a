title: A drain to a node on which containers do not start takes down one of them
proxmox:
  guests:
    "101": {type: lxc}
    "102": {type: lxc}
    "103": {type: lxc}
  events: [{at: 0s, failStarts: {node: pve2, reason: "bridge 'vmbr1' does not exist"}}]
policies: {lab: {interval: 30s, strategy: Optimize, migration: {containers: Restart}, placement: {drainNodes: [pve1]}, exclusions: {nodes: [pve3, pve4]}}}
steps:
  - wait: {within: 1m, resting: [101]}
  - run: 5m
  - wait: {within: 1m, conditions: {Stalled: True GuestHarmed, Drained: Unknown GuestHarmed}}
expect:
  tasks: [101 pve1 pve2 migration problems]
  history: [101 Failed]
  events: [MigrationFailed]
