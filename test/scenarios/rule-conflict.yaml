title: A rule that cannot be kept is named, and everything else continues
policies: {lab: {interval: 30s, placement: {rules: [{name: gone, type: Pin, guests: {vmids: [401]}, nodes: [pve9]}]}}}
steps:
  - wait: {within: 1m, conditions: {Ready: False RuleConflict, Stalled: True RuleConflict, Balanced: False Migrating}, message: "rule 'gone' has nodes that are not in the cluster"}
  - wait: {within: 5m, conditions: {Ready: False RuleConflict, Stalled: True RuleConflict, Balanced: True Balanced}}
  - policy: {lab: {placement: {rules: []}}}
  - wait: {within: 1m, conditions: {Ready: True Balanced, Stalled: Absent}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
  events: [RuleConflict, Planned, MigrationSucceeded]
