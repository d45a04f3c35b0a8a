# The cluster of `npm run demo`: six equal nodes, two of which carry twice as much as the others.
#
# Its virtual machines differ in how well they were sized: `analytics` and `mail` have several times the memory they use, the
# others use most of theirs.
cluster:
  name: lab
# Twenty simulated seconds pass in one real second.
speed: 20
seed: 7
# 1 Gbit/s for migrations.
migrationBandwidth: 110Mi
users:
  - name: balancer@pve
    acl: &least
      - path: /
        # The last two are only for `--maintenance`.
        privileges: [VM.Audit, VM.Migrate, Sys.Audit, Datastore.Audit, Pool.Audit, Sys.PowerMgmt, Pool.Allocate]
    tokens:
      - id: operator
        secret: 5d0c2b7e-3f5e-4c8a-9a54-7d1b0e6f2c31
        acl: *least
nodes:
  - { name: pve1, cpus: 32, cores: 16, mhz: 2600, memory: 128Gi, base: { cpu: 0.3, memory: 3Gi } }
  - { name: pve2, cpus: 32, cores: 16, mhz: 2600, memory: 128Gi, base: { cpu: 0.3, memory: 3Gi } }
  - { name: pve3, cpus: 32, cores: 16, mhz: 2600, memory: 128Gi, base: { cpu: 0.3, memory: 3Gi } }
  - { name: pve4, cpus: 32, cores: 16, mhz: 2600, memory: 128Gi, base: { cpu: 0.3, memory: 3Gi } }
  - { name: pve5, cpus: 32, cores: 16, mhz: 2600, memory: 128Gi, base: { cpu: 0.3, memory: 3Gi } }
  - { name: pve6, cpus: 32, cores: 16, mhz: 2600, memory: 128Gi, base: { cpu: 0.3, memory: 3Gi } }
judge: {}
guestGroups:
  # The two busy nodes: 36 guests.
  - { count: 6, firstVmid: 100, type: qemu, name: "analytics-{n}", node: [pve1, pve2], cpus: 8, memory: 32Gi, demand: { cpu: [0.9, 1.1], memory: [9Gi, 11Gi] } }
  - { count: 6, firstVmid: 110, type: lxc, name: "mail-{n}", node: [pve1, pve2], cpus: 4, memory: 16Gi, demand: { cpu: [0.4, 0.6], memory: [4Gi, 6Gi] }, shutdown: 20s }
  - { count: 14, firstVmid: 120, type: qemu, name: "app-{n}", node: [pve1, pve2], cpus: 4, memory: 8Gi, demand: { cpu: [0.5, 0.8], memory: [5.5Gi, 6.5Gi] } }
  - { count: 10, firstVmid: 140, type: lxc, name: "web-{n}", node: [pve1, pve2], cpus: 2, memory: 2Gi, demand: { cpu: [0.2, 0.4], memory: [1.2Gi, 1.6Gi] } }
  # The other four: 24 guests.
  - { count: 12, firstVmid: 200, type: qemu, name: "db-{n}", node: [pve3, pve4, pve5, pve6], cpus: 4, memory: 8Gi, demand: { cpu: [0.4, 0.7], memory: [5Gi, 7Gi] } }
  - { count: 12, firstVmid: 220, type: lxc, name: "job-{n}", node: [pve3, pve4, pve5, pve6], cpus: 2, memory: 4Gi, demand: { cpu: [0.2, 0.5], memory: [2.2Gi, 3.2Gi] } }
