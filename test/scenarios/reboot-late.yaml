title: A node that boots five minutes after the timeout is done once it is healthy
proxmox:
  judge: {}
  nodes: {pve2: {newKernel: 6.17.9-1-pve, bootTime: 25m}, pve3: {newKernel: 6.17.9-1-pve}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {}}
steps:
  - wait: {within: 6h, maintenance: kernel, conditions: {Complete: True Complete}}
expect: {tasks: [201 pve2 pve3 OK, 201 pve3 pve2 OK, 301 pve3 pve2 OK, 301 pve2 pve3 OK], history: [201 Succeeded, 201 Succeeded, 301 Succeeded, 301 Succeeded], reboots: [pve2, pve3]}
