title: Exclusions that match nothing are named, and hold up nothing
policies: {lab: {exclusions: {nodes: [pve01], tags: [prod]}}}
steps:
  - wait: {within: 1m, plan: [101 pve1 pve2], message: "`nodes` has an entry that matches no node: pve01 .did you mean pve1..; `tags` has"}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
  events: [ExclusionUnmatched, Planned, MigrationSucceeded, Balanced]
