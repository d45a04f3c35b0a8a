title: A control-plane VM does not join another for balance, and another guest migrates
kubernetesNodes:
  cp-1: {vmid: 101, ready: true, controlPlane: true}
  cp-2: {vmid: 201, ready: true, controlPlane: true}
  cp-3: {vmid: 301, ready: true, controlPlane: true}
  cp-4: {vmid: 401, ready: true, controlPlane: true}
steps:
  - wait: {within: 1m, plan: [102 pve1 pve2], blocked: {JoinsControlPlane: 1}}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [102 pve1 pve2 OK]
  history: [102 Succeeded]
