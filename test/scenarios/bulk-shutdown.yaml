title: Nothing moves during the datacenter's Bulk Shutdown, although its task runs on another node
steps:
  - task: {type: bulk-shutdown, vmid: 401, node: pve4, user: root@pam, duration: 5m}
  - wait: {within: 1m, conditions: {Ready: True BulkShutdown}}
  - wait: {within: 10m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
