title: Nothing moves while another client migrates with the operator's token
steps:
  - task: {type: qmigrate, vmid: 401, node: pve4, user: operator, duration: 5m}
  - wait: {within: 1m, conditions: {Ready: False ForeignMigrations}}
  - wait: {within: 10m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
