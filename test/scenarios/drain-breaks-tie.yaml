title: A drain that moves a guest away from its snippet reports that for as long as it stays away
proxmox:
  guests: {"201": {config: {cicustom: "user=local:snippets/user.yaml"}}}
policies: {lab: {mode: DryRun}}
credentials: {token: maintainer}
maintenances: {fan: {nodes: [pve2], action: Drain}}
steps:
  - wait: {within: 30m, maintenance: fan, conditions: {GuestsDisplaced: True TieBroken}}
expect:
  tasks: [201 pve2 pve3 OK]
  history: [201 Succeeded]
