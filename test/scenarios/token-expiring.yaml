title: A token that expires in ten days keeps working, and a warning says so
credentials: {token: expiring}
steps:
  - wait: {within: 1m, cluster: lab, conditions: {Ready: True Succeeded, Authorized: True TokenExpiring}}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
  events: [TokenExpiring]
