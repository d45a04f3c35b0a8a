title: The policy says whether there is capacity for the guests of any lost node
proxmox: {guests: {"301": {demand: {cpu: 0.5, memory: 1Gi}}}}
policies: {lab: {mode: DryRun, placement: {failures: 1}}}
steps:
  - wait: {within: 1m, conditions: {SurvivesNodeLoss: True RoomForFailures}}
expect: {tasks: [], history: []}
