title: If the guests of a lost node fit nowhere, the policy names the node
proxmox:
  guests:
    "501": {node: pve2, memory: 24Gi, demand: {cpu: 0.5, memory: 20Gi}}
    "502": {node: pve3, memory: 24Gi, demand: {cpu: 0.5, memory: 20Gi}}
    "503": {node: pve4, memory: 24Gi, demand: {cpu: 0.5, memory: 20Gi}}
policies: {lab: {mode: DryRun, placement: {failures: 1}}}
steps:
  - wait: {within: 1m, conditions: {SurvivesNodeLoss: False NoRoomForFailures}}
expect: {tasks: [], history: []}
