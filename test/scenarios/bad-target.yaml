title: A node on which containers do not start takes down one of them, and gets no more
proxmox:
  guests:
    "101": {type: lxc}
    "102": {type: lxc}
    "103": {type: lxc}
    "104": {type: lxc, memory: 2Gi}
    "105": {type: lxc, memory: 2Gi}
    "106": {type: lxc, memory: 2Gi}
  events: [{at: 0s, failStarts: {node: pve2, reason: "bridge 'vmbr1' does not exist"}}]
policies: {lab: {interval: 30s, migration: {containers: Restart}}}
steps:
  - wait: {within: 1m, resting: [101]}
  - wait: {within: 10m, conditions: {Stalled: True GuestHarmed}, message: "It did not start .*`pct start 101` on pve2"}
  - run: 5m
  - acceptHarm: lab
  - wait: {within: 15m, conditions: {Balanced: True Balanced}, message: "pve2 receives no guests"}
  - run: 2m
expect:
  tasks: [101 pve1 pve2 migration problems, 102 pve1 pve3 OK]
  history: [101 Failed, 102 Succeeded]
  events: [MigrationFailed, MigrationSucceeded]
