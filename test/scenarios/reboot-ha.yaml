title: A node that its HA guests prefer is rebooted once HA's shutdown policy migrates those guests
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
  - pve: {options: {ha: {shutdown_policy: migrate}}}
  - wait: {within: 1h, maintenance: kernel, conditions: {Complete: True Complete}}
expect:
  tasks: [201 pve2 pve3 OK, 201 pve3 pve2 OK]
  history: []
  reboots: [pve2]
