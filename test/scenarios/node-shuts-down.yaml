title: A policy sends no guest to a node that a user is shutting down
proxmox:
  judge: {}
  guests: {"301": {shutdown: 170s}, "302": {node: pve3, shutdown: 170s, memory: 1Gi, demand: {cpu: 0.1, memory: 500Mi}, config: {startup: "order=1"}}, "303": {node: pve3, shutdown: 170s, memory: 1Gi, demand: {cpu: 0.1, memory: 500Mi}, config: {startup: "order=2"}}}
policies: {lab: {suspend: true, strategy: Optimize, exclusions: {nodes: [pve2, pve4]}}}
steps:
  - run: 3m
  - pve: {reboot: pve3}
  - run: 5s
  - policy: {lab: {suspend: false}}
  - run: 15m
expect: {tasks: [], history: [], reboots: [pve3]}
