title: A node whose guests fit nowhere else is neither drained nor rebooted
proxmox:
  judge: {}
  nodes: {pve1: {newKernel: 6.17.9-1-pve}}
  guests: {"101": {memory: 30Gi, demand: {cpu: 0.5, memory: 12Gi}}, "301": {memory: 28Gi, demand: {cpu: 0.5, memory: 24Gi}}, "201": {memory: 28Gi, demand: {cpu: 0.5, memory: 24Gi}}, "401": {memory: 28Gi, demand: {cpu: 0.5, memory: 24Gi}}}
policies: {}
credentials: {token: maintainer}
maintenances: {kernel: {}}
steps:
  - wait: {within: 10m, maintenance: kernel, conditions: {Ready: False NoRoom}}
  - run: 10m
expect:
  tasks: []
  history: []
