title: A node whose guests cannot leave is reported with those guests, and the other nodes are rebooted
proxmox:
  judge: {}
  nodes: {pve2: {newKernel: 6.17.9-1-pve}, pve3: {newKernel: 6.17.9-1-pve}}
  guests: {"201": {config: {hostpci0: '0000:41:00'}}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {}}
steps:
  - wait: {within: 1h, maintenance: kernel, conditions: {Ready: False GuestsLeft, Complete: False NodesLeft}, message: '201', nodes: {pve2: Waiting, pve3: Done}}
expect:
  tasks: [301 pve3 pve2 OK, 301 pve2 pve3 OK]
  history: [301 Succeeded, 301 Succeeded]
  reboots: [pve3]
