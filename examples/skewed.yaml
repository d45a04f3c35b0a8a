# A simulated cluster with one busy node: cslb simulate --scenario examples/skewed.yaml
cluster: {name: lab}
users:
  - name: cslb@pve
    acl: [{path: /, privileges: [VM.Audit, VM.Migrate, Sys.Audit, Datastore.Audit, Pool.Audit]}]
    tokens: [{id: operator, secret: 6e4b7a52-0000-4c1d-9f3e-0123456789ab, privsep: false}]
nodes:
  - {name: pve1, cpus: 16, memory: 64Gi}
  - {name: pve2, cpus: 16, memory: 64Gi}
  - {name: pve3, cpus: 16, memory: 64Gi}
  - {name: pve4, cpus: 16, memory: 64Gi}
guestGroups:
  - {count: 2, firstVmid: 100, type: qemu, name: "db-{n}", tags: [db-replica], node: pve1, cpus: 4, memory: 12Gi,
     demand: {cpu: 2, memory: 10Gi}}
  - {count: 4, firstVmid: 102, type: qemu, name: "shop-{n}", tags: [app-shop], node: pve1, cpus: 2, memory: 8Gi,
     demand: {cpu: 1, memory: 6Gi}}
  - {count: 2, firstVmid: 106, type: qemu, name: "cache-{n}", node: pve2, cpus: 2, memory: 8Gi,
     demand: {cpu: 0.5, memory: 6Gi}}
  - {count: 2, firstVmid: 108, type: qemu, name: "mail-{n}", tags: [app-mail], node: pve3, cpus: 2, memory: 4Gi,
     demand: {cpu: 0.5, memory: 3Gi}}
