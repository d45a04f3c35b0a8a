title: Nodes with a newer kernel are drained and rebooted one after the other, while the policy pauses
proxmox:
  judge: {}
  nodes: {pve2: {newKernel: 6.17.9-1-pve}, pve3: {newKernel: 6.17.9-1-pve}}
policies: {lab: {interval: 2m}}
credentials: {token: maintainer}
steps:
  - wait: {within: 10m, conditions: {Balanced: True Balanced}}
  - createMaintenance: {kernel: {}}
  - wait: {within: 5m, maintenance: kernel, conditions: {Ready: True Maintaining, Complete: False NodesLeft}}
  - wait: {within: 10m, conditions: {Ready: True NodeMaintenance}}
  - wait: {within: 1h, maintenance: kernel, conditions: {Ready: True Complete, Complete: True Complete}, nodes: {pve1: Done, pve2: Done, pve3: Done}}
expect:
  tasks: [101 pve1 pve2 OK, 301 pve3 pve4 OK, 301 pve4 pve3 OK, 201 pve2 pve4 OK, 101 pve2 pve3 OK, 101 pve3 pve2 OK, 201 pve4 pve2 OK]
  history: [101 Succeeded, 301 Succeeded, 301 Succeeded, 201 Succeeded, 101 Succeeded, 101 Succeeded, 201 Succeeded]
  reboots: [pve3, pve2]
  events: [NodeDraining, NodeDrained, NodeRebooting, NodeSettling, NodeDone]
