title: A guest that was moved is in cooldown, though moving it again would help
proxmox: {guests: {201: {memory: 16Gi}}}
policies: {lab: {placement: {overcommit: {memory: 101%}}, stabilization: {guestCooldown: 10m}}}
steps:
  - wait: {within: 3m, conditions: {Balanced: True Balanced}, resting: [101]}
  - pve: {demand: {vmid: 201, memory: 14Gi}}
  - pve: {demand: {vmid: 201, cpu: 3}}
  - wait: {within: 5m, conditions: {Ready: True CoolingDown, Balanced: False CoolingDown}, blocked: {CoolingDown: 1}}
  - wait: {within: 15m, conditions: {Ready: True Migrating}}
  - run: 3m
expect:
  tasks: [101 pve1 pve2 OK, 101 pve2 pve3 OK]
  history: [101 Succeeded, 101 Succeeded]
