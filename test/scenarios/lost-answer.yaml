title: A migration whose response was lost is found and sent only once
proxmox: {events: [{at: 0s, fault: {method: POST, path: migrate, effect: loseAnswer}}]}
steps:
  - wait: {within: 1m, migrations: {"101": Pending}}
  - wait: {within: 5m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
