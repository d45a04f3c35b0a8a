title: A guest that a user moved meanwhile is not moved any more
policies: {lab: {mode: Approve}}
steps:
  - wait: {within: 1m, conditions: {Ready: True AwaitingApproval}, plan: [101 pve1 pve2]}
  - moveGuest: {vmid: 101, target: pve4}
  - wait: {within: 3m, conditions: {Ready: True Balanced}}
expect:
  tasks: []
  history: []
