title: A VM stays if no target has as many CPUs as it has vCPUs
proxmox:
  nodes: {pve1: {cpus: 20}}
  guests: {"101": {cpus: 18}}
steps:
  - wait: {within: 1m, plan: [102 pve1 pve2], blocked: {TooFewCpus: 1}}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [102 pve1 pve2 OK]
  history: [102 Succeeded]
  events: [Planned, MigrationSucceeded, Balanced]
