title: A guest with an unused disk on a disabled storage stays, although its preconditions allow every node
proxmox:
  storages:
    - {name: ceph-vm, type: rbd, content: "images,rootdir", shared: true, size: 1Ti}
    - {name: old, type: nfs, content: "images,rootdir", shared: true, disabled: true}
  guests: {"101": {disks: [{storage: ceph-vm, size: 8Gi}, {storage: old, size: 8Gi, kind: unused}]}}
steps:
  - wait: {within: 1m, plan: [102 pve1 pve2], blocked: {StorageDisabled: 1}}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [102 pve1 pve2 OK]
  history: [102 Succeeded]
  events: [Planned, MigrationSucceeded, Balanced]
