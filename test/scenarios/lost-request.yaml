title: A migration whose request never arrived is not started, and planned again
proxmox: {events: [{at: 0s, fault: {method: POST, path: migrate, effect: loseRequest}}]}
steps:
  - wait: {within: 1m, migrations: {"101": Pending}}
  - wait: {within: 10m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 NotStarted, 101 Succeeded]
