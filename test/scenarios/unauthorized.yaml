title: A revoked token stops everything until a user acts
steps:
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
  - pve: {revokeToken: balancer@pve!operator}
  - wait: {within: 5m, cluster: lab, conditions: {Ready: False Unauthorized, Authorized: False Unauthorized, Stalled: True Unauthorized}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
