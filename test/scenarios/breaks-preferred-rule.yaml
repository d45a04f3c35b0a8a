title: Cslb breaks no preferred rule for balance, and another guest migrates
policies:
  lab:
    placement:
      rules: [{name: home, type: Pin, enforcement: Preferred, guests: {vmids: [101]}, nodes: [pve1]}]
steps:
  - wait: {within: 1m, plan: [102 pve1 pve2], blocked: {BreaksPreferredRule: 1}}
  - wait: {within: 3m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [102 pve1 pve2 OK]
  history: [102 Succeeded]
