title: A PveCluster says that its Secret is not there
credentials: {secret: false}
steps:
  - wait: {within: 2m, cluster: lab, conditions: {Ready: False CredentialsNotFound, Stalled: True CredentialsNotFound}}
expect:
  tasks: []
  history: []
