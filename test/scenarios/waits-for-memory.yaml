title: A node that waits for its memory is relieved although all nodes are equally full
proxmox:
  nodes: {pve1: {thrashesAbove: 12Gi}}
  guests:
    "101": {demand: {cpu: 0.5, memory: 3Gi}}
    "102": {demand: {cpu: 0.5, memory: 4Gi}}
    "103": {demand: {cpu: 0.5, memory: 5Gi}}
    "201": {demand: {cpu: 1.5, memory: 12Gi}, memory: 16Gi}
    "301": {demand: {cpu: 1.5, memory: 12Gi}, memory: 16Gi}
    "401": {demand: {cpu: 1.5, memory: 12Gi}, memory: 16Gi}
policies: {lab: {placement: {overcommit: {memory: 101%}}, strategy: Optimize, tolerance: 30%, interval: 5m}}
steps:
  - wait: {within: 2m, conditions: {Balanced: True Balanced}}
  - policy: {lab: {relieveAbove: {memoryPressure: 10%}}}
  - wait: {within: 1m, plan: [101 pve1 pve2], message: 'pve1 has a memory pressure stall of 17\.5% \(limit: 10\.0%, set by relieveAbove\.memoryPressure\)'}
  - wait: {within: 10m, conditions: {Balanced: True Balanced}}
  - run: 30m
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
