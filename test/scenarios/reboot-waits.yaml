title: A node waits in turn for HA, Ceph, a backup and another node, reports each reason, and then reboots
proxmox:
  hotNodes: 2
  judge: {}
  ceph: {}
  nodes: {pve3: {newKernel: 6.17.9-1-pve}}
  guests: {"501": {ha: {}}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3], suspend: true}}
steps:
  - wait: {within: 5m, maintenance: kernel, conditions: {Ready: True Suspended, Complete: False NodesLeft}}
  - pve: {cephWarning: OSD_NEARFULL}
  - maintenance: {kernel: {suspend: false}}
  - wait: {within: 5m, maintenance: kernel, conditions: {Ready: False CephUnhealthy}, message: OSD_NEARFULL}
  - pve: {cephWarning: none}
  - task: {type: vzdump, vmid: 301, node: pve3, user: root@pam, duration: 5m}
  - wait: {within: 5m, maintenance: kernel, conditions: {Ready: False NodeBusy}, message: vzdump 301}
  - pve: {haServiceState: {vmid: 501, state: fence}}
  - wait: {within: 10m, maintenance: kernel, conditions: {Ready: False HaBusy}, message: '501'}
  - pve: {haServiceState: {vmid: 501, state: started}}
  - pve: {nodeOffline: pve6}
  - wait: {within: 10m, maintenance: kernel, conditions: {Ready: False NodeUnavailable}, message: pve6}
  - pve: {nodeOffline: pve4}
  - wait: {within: 10m, maintenance: kernel, conditions: {Ready: False QuorumAtRisk}}
  - pve: {nodeOnline: pve4}
  - pve: {nodeOnline: pve6}
  - wait: {within: 1h, maintenance: kernel, conditions: {Complete: True Complete}, nodes: {pve3: Done}}
expect:
  tasks: [301 pve3 pve4 OK, 301 pve4 pve3 OK]
  history: [301 Succeeded, 301 Succeeded]
  reboots: [pve3]
