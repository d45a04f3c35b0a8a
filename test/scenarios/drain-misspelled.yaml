title: A misspelled node to be drained is named, and not reported as empty
proxmox: {guests: {"401": {node: pve4, memory: 16Gi, demand: {cpu: 0.5, memory: 12Gi}}}}
policies: {lab: {strategy: Optimize, tolerance: 100%, interval: 30s, exclusions: {nodes: [pve3]}, placement: {drainNodes: [PVE4]}}}
steps:
  - wait: {within: 1m, conditions: {Drained: False NodeNotFound, Stalled: True RuleConflict, Balanced: False StrategyExhausted}, message: PVE4 .did you mean pve4..}
  - policy: {lab: {placement: {drainNodes: [pve4]}}}
  - wait: {within: 1m, conditions: {Drained: False GuestsLeft, Stalled: Absent}}
  - wait: {within: 5m, conditions: {Drained: True Drained, Balanced: True Balanced}}
  - policy: {lab: {placement: {drainNodes: []}}}
  - wait: {within: 1m, conditions: {Drained: Absent}}
expect:
  tasks: [401 pve4 pve2 OK]
  history: [401 Succeeded]
  events: [RuleConflict, Planned, MigrationSucceeded]
