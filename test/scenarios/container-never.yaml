title: A container stays if the policy does not allow its restart
proxmox: {guests: {"101": {type: lxc}}}
steps:
  - wait: {within: 1m, plan: [102 pve1 pve2], blocked: {ContainerNeedsRestart: 1}}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [102 pve1 pve2 OK]
  history: [102 Succeeded]
  events: [Planned, MigrationSucceeded, Balanced]
