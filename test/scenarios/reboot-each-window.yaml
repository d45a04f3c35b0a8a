title: Every node is rebooted in each window, whether or not there is a new kernel
start: "2026-02-01T00:50:00Z"
proxmox: {judge: {}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3, pve4], onlyIf: EachWindow, timeouts: {drain: 30m}, windows: [{schedule: "0 1,4 * * *", duration: 2h}]}}
steps:
  - run: 5h
expect: {tasks: [301 pve3 pve2 OK, 301 pve2 pve3 OK, 401 pve4 pve2 OK, 401 pve2 pve4 OK, 301 pve3 pve2 OK, 301 pve2 pve3 OK, 401 pve4 pve2 OK, 401 pve2 pve4 OK], history: [301 Succeeded, 301 Succeeded, 401 Succeeded, 401 Succeeded, 301 Succeeded, 301 Succeeded, 401 Succeeded, 401 Succeeded], reboots: [pve3, pve4, pve3, pve4]}
