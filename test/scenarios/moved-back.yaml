title: A guest that another user keeps moving back stays
policies: {lab: {stabilization: {guestCooldown: 2m}, exclusions: {vmids: [102, 103]}}}
steps:
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
  - run: 11m
  - task: {type: qmigrate, vmid: 101, node: pve2, user: terraform@pve, duration: 1s}
  - moveGuest: {vmid: 101, target: pve1}
  - wait: {within: 10m, conditions: {Ready: True Migrating}}
  - run: 12m
  - task: {type: qmigrate, vmid: 101, node: pve3, user: terraform@pve, duration: 1s}
  - moveGuest: {vmid: 101, target: pve1}
  # The hold is named as the cause even while the guest is in its cooldown.
  - wait: {within: 10m, blocked: {CoolingDown: 1}, message: 'cannot leave pve1: terraform@pve keeps moving guests back'}
  - wait: {within: 10m, blocked: {MovedBack: 1}}
  - run: 10m
expect:
  tasks: [101 pve1 pve2 OK, 101 pve1 pve3 OK]
  history: [101 Succeeded, 101 Succeeded]
  events: [GuestMovedBack]
