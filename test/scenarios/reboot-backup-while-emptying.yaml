title: A backup starts while a node is drained and takes longer than the drain timeout, and the node reboots after it
proxmox:
  judge: {}
  migrationBandwidth: 20Mi
  nodes: {pve1: {newKernel: 6.17.9-1-pve}, pve3: {newKernel: 6.17.9-1-pve}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve1, pve3], timeouts: {drain: 15m}}}
steps:
  - wait: {within: 1h, maintenance: kernel, nodes: {pve1: Draining}}
  - run: 1m
  - pve: {backup: {vmid: 103, duration: 40m}}
  - wait: {within: 24h, maintenance: kernel, conditions: {Complete: True Complete}}
expect: {tasks: [301 pve3 pve2 OK, 301 pve2 pve3 OK, 101 pve1 pve4 OK, 102 pve1 pve3 OK, 103 pve1 pve2 OK, 101 pve4 pve1 OK, 102 pve3 pve1 OK, 103 pve2 pve1 OK], history: [301 Succeeded, 301 Succeeded, 101 Succeeded, 102 Succeeded, 103 Succeeded, 101 Succeeded, 102 Succeeded, 103 Succeeded], reboots: [pve3, pve1]}
