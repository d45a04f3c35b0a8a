title: A node with a pinned kernel is rebooted once for each new kernel
proxmox:
  judge: {}
  nodes: {pve3: {newKernel: 6.17.9-1-pve, pinnedKernel: true}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3]}}
steps:
  - wait: {within: 1h, maintenance: kernel, conditions: {Complete: True Complete}}
  - run: 2h
  - pve: {installKernel: {node: pve3, release: 6.17.10-1-pve}}
  - run: 2h
expect:
  tasks: [301 pve3 pve2 OK, 301 pve2 pve3 OK, 301 pve3 pve2 OK, 301 pve2 pve3 OK]
  history: [301 Succeeded, 301 Succeeded, 301 Succeeded, 301 Succeeded]
  reboots: [pve3, pve3]
