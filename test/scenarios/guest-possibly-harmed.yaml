title: A VM that powers itself off pauses the policy while another migrated VM is watched
proxmox:
  hotNodes: 2
  guests: {"201": {type: qemu}}
  events: [{at: 0s, harm: {effect: power-off, when: arrival, after: 3m, vmid: 101}}]
policies: {lab: {interval: 30s, stabilization: {guestCooldown: 0s}}}
steps:
  - wait: {within: 10m, message: 'Guest 101 .* may not be the cause'}
  - pve: {demand: {vmid: 102, cpu: 4, memory: 8Gi}}
  - wait: {within: 5m, conditions: {Ready: True Watching, Stalled: Absent}}
  - operator: stop
expect: {tasks: [101 pve1 pve3 OK, 201 pve2 pve4 OK], history: [101 Succeeded, 201 Succeeded], events: [GuestPossiblyHarmed]}
