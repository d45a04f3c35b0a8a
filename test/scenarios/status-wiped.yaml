title: With the status wiped a migration that has only just started is adopted
proxmox: {migrationBandwidth: 64Mi}
steps:
  - wait: {within: 1m, migrations: {"101": Running}}
  - operator: kill
  - wipeStatus: lab
  - operator: start
  - wait: {within: 2m, migrations: {"101": Running}}
  - wait: {within: 5m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
  events: [MigrationAdopted]
