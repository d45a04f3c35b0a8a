title: If the search neither finds a placement nor rules one out, the policy does not claim that a node may be lost
# Six nodes have enough memory in total for the 14 large guests, but each holds only two. There are too many assignments to try them all.
proxmox:
  nodes: {pve5: {memory: 32Gi}, pve6: {memory: 32Gi}, pve7: {memory: 32Gi}}
  guests:
    "103": {demand: {cpu: 0.5, memory: 256Mi}}
    "101": {node: pve1, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "102": {node: pve1, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "201": {node: pve2, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "202": {node: pve2, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "301": {node: pve3, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "302": {node: pve3, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "401": {node: pve4, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "402": {node: pve4, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "501": {node: pve5, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "502": {node: pve5, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "601": {node: pve6, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "602": {node: pve6, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "701": {node: pve7, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
    "702": {node: pve7, memory: 11Gi, demand: {cpu: 0.5, memory: 10752Mi}}
policies: {lab: {mode: DryRun, placement: {failures: 1}}}
steps:
  - wait: {within: 1m, conditions: {SurvivesNodeLoss: Unknown SearchCutShort}}
expect: {tasks: [], history: []}
