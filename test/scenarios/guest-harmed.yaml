title: A VM that is paused after its migration stops the policy, until a user has resumed it
proxmox:
  events: [{at: 0s, harm: {effect: pause, when: arrival, after: 20s, times: 1}}]
policies: {lab: {interval: 30s}}
steps:
  - wait: {within: 10m, conditions: {Stalled: True GuestHarmed}, message: '101'}
  - run: 2m
  - pve: {user: {vmid: 101, action: resume}}
  - wait: {within: 10m, conditions: {Stalled: Absent}}
expect: {tasks: [101 pve1 pve2 OK], history: [101 Failed], events: [GuestHarmed]}
