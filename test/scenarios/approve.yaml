title: A plan waits for its approval and runs once
policies: {lab: {mode: Approve}}
steps:
  - wait: {within: 1m, conditions: {Ready: True AwaitingApproval}, plan: [101 pve1 pve2]}
  - annotate: {lab: {pve-cslb.io/approve: 1-000000000000}}
  - wait: {within: 1m, conditions: {Ready: True AwaitingApproval}, message: is not this plan's ID}
  - approve: lab
  - wait: {within: 3m, conditions: {Ready: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
