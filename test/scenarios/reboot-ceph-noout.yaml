title: Nodes reboot with noout set and a harmless warning muted
proxmox:
  judge: {}
  ceph: {}
  nodes: {pve3: {newKernel: 6.17.9-1-pve}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3], suspend: true}}
steps:
  - pve: {fault: {method: GET, path: ceph/status, times: 100000, effect: answer, status: 200, reason: OK, body: '{"data":{"health":{"status":"HEALTH_WARN","checks":{"OSDMAP_FLAGS":{"severity":"HEALTH_WARN","summary":{"message":"noout flag(s) set","count":1},"muted":false},"BLUESTORE_SLOW_OP_ALERT":{"severity":"HEALTH_WARN","summary":{"message":"1 OSD(s) experiencing slow operations in BlueStore","count":1},"muted":true}},"mutes":[{"code":"BLUESTORE_SLOW_OP_ALERT","sticky":true,"summary":"1 OSD(s) experiencing slow operations in BlueStore","count":1}]},"quorum_names":["pve1","pve2","pve3","pve4"],"monmap":{"mons":[{"name":"pve1"},{"name":"pve2"},{"name":"pve3"},{"name":"pve4"}]}}}'}}
  - maintenance: {kernel: {suspend: false}}
  - wait: {within: 1h, maintenance: kernel, conditions: {Complete: True Complete}, nodes: {pve3: Done}}
expect: {tasks: [301 pve3 pve2 OK, 301 pve2 pve3 OK], history: [301 Succeeded, 301 Succeeded], reboots: [pve3]}
