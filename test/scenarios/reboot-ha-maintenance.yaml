title: A node that a user has put into HA's maintenance mode is rebooted and stays in it
proxmox:
  judge: {}
  nodes: {pve2: {newKernel: 6.17.9-1-pve}}
  guests: {"201": {ha: {}}}
  ha: {rules: [{name: home, type: node-affinity, resources: ["vm:201"], nodes: ["pve2:2", "pve3:1"]}]}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {}}
steps:
  - wait: {within: 10m, maintenance: kernel, conditions: {Ready: False HaTakesBack}, message: pvesh set /cluster/options --ha shutdown_policy=migrate}
  - pve: {maintenance: {node: pve2, on: true}}
  - wait: {within: 1h, maintenance: kernel, conditions: {Complete: True Complete}}
expect:
  tasks: [201 pve2 pve3 OK]
  history: []
  reboots: [pve2]
