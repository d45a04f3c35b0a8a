title: A CPU spread that has lasted for hours is not called a burst
proxmox:
  guests:
    "101": {cpus: 16, demand: {memory: 7Gi, cpu: {steps: [{at: 0s, value: 0}, {at: 2m, value: 10}, {at: 17m, value: 0}, {at: 30m, value: 10}]}}}
    "102": {demand: {memory: 8Gi, cpu: 0}}
    "103": {demand: {memory: 7Gi, cpu: 0}}
    "201": {demand: {memory: 7Gi, cpu: 0}}
policies: {lab: {strategy: Optimize, interval: 30m, weights: {cpu: 1, memory: 0}}}
steps:
  - wait: {within: 4h, conditions: {Ready: True UnevenCpu, Balanced: True UnevenCpu}}
expect:
  tasks: []
  history: []
