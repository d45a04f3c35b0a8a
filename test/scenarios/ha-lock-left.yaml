title: A guest of HA whose migration was killed is given up with its lock, and the policy continues once it is unlocked
proxmox:
  guests: {"101": {haState: started}}
  events: [{at: 0s, failNextMigration: {vmid: 101, exitStatus: unexpected status}}]
steps:
  - wait: {within: 1m, migrations: {"101": Queued}}
  - wait: {within: 5m, resting: [101]}
  - wait: {within: 5m, conditions: {Stalled: True GuestHarmed}, message: qm unlock 101}
  - pve: {unlock: 101}
  - wait: {within: 10m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK, 101 pve1 pve2 unexpected status, 102 pve1 pve2 OK]
  history: [101 Failed, 102 Succeeded]
