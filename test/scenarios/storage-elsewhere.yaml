title: A guest stays if no target has its storage
proxmox:
  storages: [{name: ceph-vm, type: rbd, content: images, shared: true, size: 1Ti}, {name: ceph-edge, type: rbd, content: images, shared: true, nodes: [pve1], size: 1Ti}]
  guests: {"101": {disks: [{storage: ceph-edge, size: 8Gi}]}}
steps:
  - wait: {within: 1m, plan: [102 pve1 pve2], blocked: {StorageUnavailable: 1}}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [102 pve1 pve2 OK]
  history: [102 Succeeded]
  events: [Planned, MigrationSucceeded, Balanced]
