title: A guest stays if no target has the memory that it is configured with
proxmox:
  nodes: {pve1: {memory: 34Gi}}
  guests: {"101": {memory: 33Gi}}
steps:
  - wait: {within: 1m, plan: [102 pve1 pve2], blocked: {TooLittleMemory: 1}}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [102 pve1 pve2 OK]
  history: [102 Succeeded]
  events: [Planned, MigrationSucceeded, Balanced]
