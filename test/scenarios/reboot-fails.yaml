title: A node that does not come back stops the maintenance, until a user has fixed it
proxmox:
  judge: {}
  nodes: {pve2: {newKernel: 6.17.9-1-pve}, pve4: {newKernel: 6.17.9-1-pve}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {timeouts: {reboot: 10m}}}
steps:
  - pve: {failBoot: pve2}
  - wait: {within: 30m, maintenance: kernel, conditions: {Ready: False NodeFailed, Complete: False NodesLeft}, nodes: {pve2: Failed, pve4: Waiting}}
  - run: 30m
  - pve: {nodeOnline: pve2}
  - retry: kernel
  - wait: {within: 1h, maintenance: kernel, conditions: {Complete: True Complete}, nodes: {pve2: Done, pve4: Done}}
expect:
  tasks: [201 pve2 pve3 OK, 201 pve3 pve2 OK, 401 pve4 pve2 OK, 401 pve2 pve4 OK]
  history: [201 Succeeded, 201 Succeeded, 401 Succeeded, 401 Succeeded]
  reboots: [pve2, pve4]
  events: [NodeFailed, NodeDone]
