title: A node with half-installed packages does not reboot
proxmox:
  judge: {}
  nodes: {pve3: {newKernel: 6.17.9-1-pve}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {nodes: [pve3], onlyIf: Always, suspend: true}}
steps:
  - pve: {fault: {method: GET, path: pve3/apt/versions, times: 100000, effect: answer, status: 200, reason: OK, body: '{"data":[{"Package":"pve-manager","CurrentState":"HalfConfigured"}]}'}}
  - maintenance: {kernel: {suspend: false}}
  - wait: {within: 10m, maintenance: kernel, conditions: {Ready: False UpgradeUnfinished}, message: pve-manager}
  - run: 3m
expect: {tasks: [], history: []}
