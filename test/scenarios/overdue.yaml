title: A migration that takes too long is left running, and nothing is started beside it
proxmox: {migrationBandwidth: 2Mi}
policies: {lab: {migration: {timeout: 2m}}}
steps:
  - wait: {within: 1m, migrations: {"101": Running}}
  - wait: {within: 5m, conditions: {Ready: False MigrationsOverdue}, migrations: {"101": Overdue}}
expect:
  tasks: [101 pve1 pve2 running]
  history: []
  events: [MigrationOverdue]
