title: A drain that is changed to Return waits for its node, and then brings the guests home
policies: {lab: {mode: DryRun}}
credentials: {token: maintainer}
maintenances: {fan: {nodes: [pve2], action: Drain}}
steps:
  - wait: {within: 30m, maintenance: fan, conditions: {Complete: True Drained}}
  - pve: {nodeOffline: pve2}
  - maintenance: {fan: {action: Return}}
  - wait: {within: 10m, maintenance: fan, conditions: {Ready: True AwaitingNode}, message: pve2}
  - pve: {nodeOnline: pve2}
  - wait: {within: 30m, maintenance: fan, conditions: {Complete: True Complete}}
expect:
  tasks: [201 pve2 pve3 OK, 201 pve3 pve2 OK]
  history: [201 Succeeded, 201 Succeeded]
