title: A maintenance moves a guest despite a local snippet, warns, and moves it back
proxmox:
  nodes: {pve2: {newKernel: 6.17.9-1-pve}}
  guests: {"201": {config: {cicustom: "user=local:snippets/user.yaml"}}}
policies: {lab: {mode: DryRun}}
credentials: {token: maintainer}
maintenances: {kernel: {}}
steps:
  - wait: {within: 30m, maintenance: kernel, conditions: {Complete: True Complete}}
expect:
  tasks: [201 pve2 pve3 OK, 201 pve3 pve2 OK]
  history: [201 Succeeded, 201 Succeeded]
  reboots: [pve2]
  events: [NodeTieOverridden]
