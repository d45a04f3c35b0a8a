title: A deleted policy starts nothing more and aborts nothing
proxmox: {hotNodes: 2, migrationBandwidth: 64Mi}
policies: {lab: {migration: {containers: Restart, concurrency: {total: 1}}}}
steps:
  - wait: {within: 1m, migrations: {"101": Running}}
  - deletePolicy: lab
  - run: 10m
expect:
  tasks: [101 pve1 pve3 OK]
  history: []
