title: A node that resets itself after its reboot keeps the next one from rebooting
proxmox:
  judge: {}
  nodes: {pve2: {newKernel: 6.17.9-1-pve}, pve4: {newKernel: 6.17.9-1-pve}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {}}
steps:
  - pve: {bootFault: {node: pve2, resetAfter: 2m}}
  - wait: {within: 1h, maintenance: kernel, conditions: {Stalled: True NodeDegraded}, message: pve2 has reset itself}
  - run: 3m
expect: {tasks: [201 pve2 pve3 OK], history: [201 Succeeded], reboots: [pve2]}
