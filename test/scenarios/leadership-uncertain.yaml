title: A leader that cannot renew its lease starts nothing more, and ends; the next one continues
leaderElection: true
proxmox: {guests: {"101": {lock: snapshot}, "102": {lock: snapshot}, "103": {lock: snapshot}}}
steps:
  - wait: {within: 1m, conditions: {Ready: True StrategyExhausted}}
  - refuse: {kind: Lease, status: 503}
  # Between its renew deadline and its end.
  - run: 10s
  - pve: {unlock: 101}
  - pve: {unlock: 102}
  - annotate: {lab: {pve-cslb.io/requested-at: now}}
  - wait: {within: 2s, conditions: {Ready: False LeadershipUncertain}}
  - accept: Lease
  - operator: start
  - wait: {within: 5m, conditions: {Balanced: True Balanced}}
expect:
  tasks: [101 pve1 pve2 OK]
  history: [101 Succeeded]
  events: [LeadershipUncertain]
  ends: [LeadershipLost]
