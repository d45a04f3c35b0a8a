title: A guest waits until another has made room for it
proxmox:
  guests:
    "101": {demand: {cpu: 0.5, memory: 20Gi}, memory: 21Gi}
    "102": {demand: {cpu: 0.5, memory: 1Gi}}
    "103": {demand: {cpu: 0.5, memory: 1Gi}}
    "201": {demand: {cpu: 0.5, memory: 21Gi}, memory: 22Gi}
    "301": {demand: {cpu: 0.5, memory: 1Gi}, memory: 4Gi}
    "401": {demand: {cpu: 0.5, memory: 20Gi}, memory: 21Gi}
  judge: {}
policies:
  lab:
    strategy: Optimize
    tolerance: 100%
    interval: 30s
    migration: {concurrency: {total: 4, perNode: 4}}
    placement:
      rules:
        - {name: first, type: Pin, guests: {vmids: [101]}, nodes: [pve2]}
        - {name: second, type: Pin, guests: {vmids: [201]}, nodes: [pve3, pve4]}
steps:
  - wait: {within: 1m, message: "1 migration in flight, 1 to come. guest-101 .101. waits: guest 201 has not left pve2 to make room for it"}
  - wait: {within: 10m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [201 pve2 pve3 OK, 101 pve1 pve2 OK]
  history: [201 Succeeded, 101 Succeeded]
  noEvents: [MigrationsDropped]
