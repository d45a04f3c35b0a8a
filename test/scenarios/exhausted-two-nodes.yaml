title: Cslb says so if no guest of the heavier of two nodes may move
proxmox: {nodes: {pve3: {maintenance: true}, pve4: {maintenance: true}}}
policies: {lab: {exclusions: {types: [qemu]}}}
steps:
  - wait: {within: 1m, conditions: {Ready: True StrategyExhausted, Balanced: False StrategyExhausted}}
expect:
  tasks: []
  history: []
  events: [StrategyExhausted]
