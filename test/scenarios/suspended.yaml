title: A suspended policy plans, and moves once it continues
policies: {lab: {suspend: true}}
steps:
  - wait: {within: 1m, conditions: {Ready: True Suspended, Balanced: False Imbalanced}, plan: [101 pve1 pve2]}
  - policy: {lab: {suspend: false}}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
