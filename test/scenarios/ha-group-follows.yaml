title: Guests that HA keeps together are followed until HA has brought along the one whose migration failed
proxmox:
  cluster: {version: "9.1"}
  guests:
    "101": {demand: {cpu: 0.2, memory: 10Gi}}
    "102": {ha: {state: started}, demand: {cpu: 0.2, memory: 3Gi}}
    "103": {ha: {state: started}, demand: {cpu: 0.2, memory: 3Gi}}
    "104": {ha: {state: started}, node: pve1, demand: {cpu: 0.2, memory: 3Gi}}
  ha: {rules: [{name: together, type: resource-affinity, affinity: positive, resources: [vm:102, vm:103, vm:104]}]}
policies: {lab: {placement: {overcommit: {memory: 101%}}, strategy: Optimize, tolerance: 35%, interval: 30s, exclusions: {vmids: [101, 201, 301, 401]}}}
steps:
  - pve: {failNextMigration: {vmid: 104, exitStatus: migration aborted, reason: no connection}}
  - wait: {within: 1m, migrations: {"102": Queued}}
  - wait: {within: 10m, conditions: {Balanced: True Balanced}, resting: [102, 103, 104]}
expect:
  tasks:
    - 102 pve1 pve2 OK
    - 102 pve1 pve2 OK
    - 103 pve1 pve2 OK
    - 104 pve1 pve2 migration aborted
    - 104 pve1 pve2 OK
  history: [102 Succeeded]
