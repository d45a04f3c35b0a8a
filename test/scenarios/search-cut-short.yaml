title: With too many pairs of nodes to check, the policy does not claim that any two may be lost
proxmox:
  nodes: {pve5: {}, pve6: {}, pve7: {}, pve8: {}, pve9: {}, pve10: {}, pve11: {}, pve12: {}, pve13: {}, pve14: {}, pve15: {}, pve16: {}, pve17: {}, pve18: {}, pve19: {}, pve20: {}, pve21: {}, pve22: {}, pve23: {}, pve24: {}, pve25: {}, pve26: {}}
policies: {lab: {mode: DryRun, placement: {failures: 2}}}
steps:
  - wait: {within: 1m, conditions: {SurvivesNodeLoss: Unknown SearchCutShort}}
expect: {tasks: [], history: []}
