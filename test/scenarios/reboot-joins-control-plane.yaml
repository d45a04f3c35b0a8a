title: A reboot whose control-plane VM cannot return reports that the VM stays beside another one
proxmox:
  judge: {}
  nodes: {pve2: {newKernel: 6.17.9-1-pve}}
kubernetesNodes:
  cp-1: {vmid: 101, ready: true, controlPlane: true}
  cp-2: {vmid: 201, ready: true, controlPlane: true}
  cp-3: {vmid: 301, ready: true, controlPlane: true}
  cp-4: {vmid: 401, ready: true, controlPlane: true}
policies: {lab: {mode: DryRun}}
credentials: {token: maintainer}
maintenances: {kernel: {}}
steps:
  - wait: {within: 30m, maintenance: kernel, nodes: {pve2: Rebooting}}
  - pve: {failNextMigration: {vmid: 201, exitStatus: migration aborted}}
  - wait: {within: 30m, maintenance: kernel, message: The next attempt is at}
  - pve: {failNextMigration: {vmid: 201, exitStatus: migration aborted}}
  - wait: {within: 1h, maintenance: kernel, conditions: {GuestsDisplaced: True ControlPlaneJoined}}
expect:
  tasks: [201 pve2 pve3 OK, 201 pve3 pve2 migration aborted, 201 pve3 pve2 migration aborted]
  history: [201 Succeeded, 201 Failed, 201 Failed]
  reboots: [pve2]
  events: [ControlPlaneJoined]
