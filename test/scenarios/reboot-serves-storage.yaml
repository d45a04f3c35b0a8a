title: A node that serves the disk of another node's guest does not reboot
proxmox:
  judge: {}
  storages:
    - {name: ceph-vm, type: rbd, content: "images,rootdir", shared: true, size: 1Ti}
    - {name: tank, type: nfs, content: images, shared: true, server: pve3}
  nodes: {pve3: {newKernel: 6.17.9-1-pve}}
  guests: {"201": {disks: [{storage: tank, size: 8Gi}]}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3]}}
steps:
  - wait: {within: 10m, maintenance: kernel, conditions: {Stalled: True ServesStorage}, message: tank}
  - run: 3m
expect: {tasks: [], history: []}
