title: Optimize evens out CPU and memory together, where one node is hot in the one and another in the other
proxmox:
  guests:
    "101": {demand: {cpu: 4, memory: 2Gi}, memory: 8Gi}
    "102": {demand: {cpu: 4, memory: 1Gi}, memory: 8Gi}
    "103": {demand: {cpu: 0.2, memory: 1Gi}}
    "201": {demand: {cpu: 0.2, memory: 11Gi}, memory: 12Gi}
    "202": {node: pve2, demand: {cpu: 0.2, memory: 9Gi}, memory: 10Gi}
    "301": {demand: {cpu: 0.2, memory: 2Gi}}
    "401": {demand: {cpu: 0.2, memory: 3Gi}}
  judge: {}
policies: {lab: {strategy: Optimize, tolerance: 30%, interval: 30s, migration: {concurrency: {total: 4, perNode: 4}}}}
steps:
  - wait: {within: 10m, conditions: {Balanced: True Balanced, Ready: True Balanced}}
expect:
  tasks: [102 pve1 pve4 OK, 101 pve1 pve3 OK, 202 pve2 pve1 OK]
  history: [102 Succeeded, 101 Succeeded, 202 Succeeded]
  events: [Planned, Balanced]
