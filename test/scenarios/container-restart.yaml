title: A container moves by restart if the policy allows it, and no VM may move
proxmox: {guests: {"101": {type: lxc}}}
policies: {lab: {exclusions: {types: [qemu]}, migration: {containers: Restart}}}
steps:
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
