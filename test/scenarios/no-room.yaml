title: A guest stays if no target has room for its memory
proxmox:
  nodes:
    pve1: {memory: 128Gi, base: {memory: 38Gi}}
    pve2: {memory: 64Gi, base: {memory: 33Gi}}
    pve3: {memory: 64Gi, base: {memory: 33Gi}}
    pve4: {memory: 64Gi, base: {memory: 33Gi}}
  guests:
    "101": {memory: 32Gi, demand: {cpu: 0.5, memory: 24Gi}}
    "102": {memory: 32Gi, demand: {cpu: 0.5, memory: 24Gi}}
    "103": {memory: 32Gi, demand: {cpu: 0.5, memory: 24Gi}}
steps:
  - wait: {within: 1m, conditions: {Ready: True StrategyExhausted}, message: room, blocked: {NoRoom: 3}}
expect:
  tasks: []
  history: []
