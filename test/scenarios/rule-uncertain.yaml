title: A guest avoids a domain whose unreadable guests may match its rule by name
proxmox: {events: [{at: 0s, freezeStatistics: {node: pve2, on: true}}]}
policies:
  lab:
    suspend: true
    placement:
      domains: [{name: east, nodes: [pve1]}, {name: west, nodes: [pve2, pve3]}]
      rules: [{name: db, type: AntiAffinity, across: Domains, guests: {vmids: [101], names: ["db-*"]}}]
steps:
  - run: 6m
  - policy: {lab: {suspend: false}}
  - wait: {within: 1m, plan: [102 pve1 pve3], blocked: {RuleUncertain: 1}}
  - run: 3m
expect:
  tasks: [102 pve1 pve3 OK]
  history: [102 Succeeded]
