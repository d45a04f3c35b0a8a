title: A harmless Ceph warning does not block a reboot
proxmox:
  judge: {}
  ceph: {}
  nodes: {pve3: {newKernel: 6.17.9-1-pve}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3]}}
steps:
  - pve: {cephWarning: BLUESTORE_SLOW_OP_ALERT}
  - wait: {within: 2h, maintenance: kernel, conditions: {Complete: True Complete}, nodes: {pve3: Done}}
expect: {tasks: [301 pve3 pve2 OK, 301 pve2 pve3 OK], history: [301 Succeeded, 301 Succeeded], reboots: [pve3]}
