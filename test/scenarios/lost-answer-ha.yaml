title: A request at HA whose response was lost is found by the task that handed it over
proxmox:
  guests: {"101": {haState: started}}
  events: [{at: 0s, fault: {method: POST, path: migrate, effect: loseAnswer}}]
steps:
  - wait: {within: 1m, migrations: {"101": Pending}}
  - wait: {within: 1m, migrations: {"101": Queued}}
  - wait: {within: 5m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK, 101 pve1 pve2 OK]
  history: [101 Succeeded]
