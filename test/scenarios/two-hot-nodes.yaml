title: Two hot nodes each give one guest, to two others
proxmox: {hotNodes: 2}
policies: {lab: {interval: 30s, stabilization: {minimumGain: 0%}, migration: {containers: Restart}}}
steps:
  - wait: {within: 1m, plan: [101 pve1 pve3, 201 pve2 pve4]}
  - wait: {within: 5m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve3 OK, 201 pve2 pve4 OK]
  history: [201 Succeeded, 101 Succeeded]
