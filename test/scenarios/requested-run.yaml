title: An annotation asks for an evaluation at once
policies: {lab: {interval: 1h, exclusions: {vmids: [101, 102, 103]}}}
steps:
  - wait: {within: 1m, conditions: {Ready: True StrategyExhausted}}
  - pve: {demand: {vmid: 103, memory: 1Gi}}
  - run: 1m
  - annotate: {lab: {pve-cslb.io/requested-at: now please}}
  - wait: {within: 30s, requested: now please}
expect:
  tasks: []
  history: []
