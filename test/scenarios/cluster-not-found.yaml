title: A policy says that its PveCluster is not there
policies: {lab: {cluster: nowhere}}
steps:
  - wait: {within: 2m, conditions: {Ready: False ClusterNotFound, Stalled: True ClusterNotFound}}
expect:
  tasks: []
  history: []
  events: [ClusterNotFound]
