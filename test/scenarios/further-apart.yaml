title: Guests that are to be together are not taken further apart
policies: {lab: {interval: 30s, exclusions: {nodes: [pve4], vmids: [103]}, placement: {rules: [{name: trio, type: Affinity, guests: {vmids: [101, 102, 401]}}]}}}
steps:
  - wait: {within: 1m, conditions: {Ready: True StrategyExhausted}, blocked: {FurtherApart: 2}}
expect:
  tasks: []
  history: []
