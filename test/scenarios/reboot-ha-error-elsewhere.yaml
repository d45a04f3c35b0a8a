title: An HA guest that has long been in the error state on another node does not block a reboot
proxmox:
  judge: {}
  nodes: {pve3: {newKernel: 6.17.9-1-pve}}
  guests: {"401": {ha: {}, haState: error, status: stopped}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3]}}
steps:
  - run: 30m
  - wait: {within: 4h, maintenance: kernel, conditions: {Complete: True Complete}}
expect: {tasks: [301 pve3 pve4 OK, 301 pve4 pve3 OK], history: [301 Succeeded, 301 Succeeded], reboots: [pve3]}
