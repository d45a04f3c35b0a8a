title: Nodes that use the Ceph of another cluster reboot
proxmox:
  judge: {}
  nodes: {pve3: {newKernel: 6.17.9-1-pve}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3], suspend: true}}
steps:
  - pve: {fault: {method: GET, path: ceph/status, times: 100000, effect: answer, status: 500, reason: "rados_connect failed - No such file or directory"}}
  - maintenance: {kernel: {suspend: false}}
  - run: 10m
  - wait: {within: 4h, maintenance: kernel, conditions: {Complete: True Complete}}
expect: {tasks: [301 pve3 pve2 OK, 301 pve2 pve3 OK], history: [301 Succeeded, 301 Succeeded], reboots: [pve3]}
