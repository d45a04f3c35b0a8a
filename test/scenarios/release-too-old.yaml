title: An application container stays on Proxmox VE 9, although the policy allows older releases
proxmox:
  cluster: {name: lab, version: "8.4"}
  nodes: {pve1: {version: "9.1"}}
  guests: {"101": {type: lxc, config: {entrypoint: /app/run}}}
policies: {lab: {migration: {containers: Restart, ignoreTies: [OlderRelease]}}}
steps:
  - wait: {within: 1m, conditions: {Ready: True StrategyExhausted, Balanced: False StrategyExhausted}, blocked: {ReleaseTooOld: 1, QemuTooOld: 2}}
expect:
  tasks: []
  history: []
  events: [StrategyExhausted]
