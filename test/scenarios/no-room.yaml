title: A guest stays if no target has room for its memory
proxmox:
  nodes:
    pve1: {memory: 64Gi}
    pve2: {memory: 64Gi, base: {memory: 33Gi}}
    pve3: {memory: 64Gi, base: {memory: 33Gi}}
    pve4: {memory: 64Gi, base: {memory: 33Gi}}
  guests: {"101": {memory: 64Gi, demand: {cpu: 0.5, memory: 30Gi}}, "102": {demand: {cpu: 0.5, memory: 11Gi}}}
steps:
  - wait: {within: 1m, conditions: {Ready: True StrategyExhausted}, message: room, blocked: {NoRoom: 1}}
expect:
  tasks: []
  history: []
