title: A node waits at both gates, and does not reboot if nobody lets it pass
proxmox:
  judge: {}
  nodes: {pve3: {newKernel: 6.17.9-1-pve}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3], gates: [BeforeReboot, AfterReboot], timeouts: {gate: 5m}}}
steps:
  - wait: {within: 30m, maintenance: kernel, conditions: {Ready: True AtGate, AtGate: True BeforeReboot}}
  - wait: {within: 10m, maintenance: kernel, conditions: {Ready: False NodeFailed, AtGate: Absent}, nodes: {pve3: Failed GateFailed}}
  - retry: kernel
  - wait: {within: 30m, maintenance: kernel, conditions: {AtGate: True BeforeReboot}}
  - passGate: kernel
  - wait: {within: 30m, maintenance: kernel, conditions: {AtGate: True AfterReboot}}
  - passGate: kernel
  - wait: {within: 30m, maintenance: kernel, conditions: {Complete: True Complete}, nodes: {pve3: Done}}
expect: {tasks: [301 pve3 pve2 OK, 301 pve2 pve3 OK], history: [301 Succeeded, 301 Succeeded], reboots: [pve3]}
