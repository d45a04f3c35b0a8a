title: Optimize moves guests that HA keeps together by one migration, and all of them are in cooldown afterwards
proxmox:
  cluster: {version: "9.1"}
  guests:
    "101": {demand: {cpu: 0.2, memory: 10Gi}}
    "102": {ha: {state: started}, demand: {cpu: 0.2, memory: 5Gi}}
    "103": {ha: {state: started}, demand: {cpu: 0.2, memory: 5Gi}}
  ha: {rules: [{name: together, type: resource-affinity, affinity: positive, resources: [vm:102, vm:103]}]}
  judge: {}
policies: {lab: {strategy: Optimize, tolerance: 35%, interval: 30s, exclusions: {vmids: [101, 201, 301, 401]}}}
steps:
  - wait: {within: 1m, plan: [102 pve1 pve2], migrations: {"102": Queued}}
  - wait: {within: 5m, conditions: {Balanced: True Balanced}, resting: [102, 103]}
expect:
  # What was asked of HA, and what it began.
  tasks: [102 pve1 pve2 OK, 102 pve1 pve2 OK, 103 pve1 pve2 OK]
  history: [102 Succeeded]
  events: [Planned, MigrationSucceeded, Balanced]
