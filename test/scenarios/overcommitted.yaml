title: A guest stays where every target would then be configured with more memory than it has
proxmox:
  guests: {"102": {memory: 8Gi}, "201": {memory: 32Gi}, "301": {memory: 32Gi}, "401": {memory: 32Gi}}
steps:
  - wait: {within: 1m, conditions: {Ready: True StrategyExhausted}, message: would overcommit the memory, blocked: {Overcommitted: 3}}
  - policy: {lab: {placement: {overcommit: {memory: 150%}}}}
  - wait: {within: 5m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
