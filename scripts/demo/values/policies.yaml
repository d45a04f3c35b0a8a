# Values of the chart pve-cslb-policies: a PveCluster and a BalancePolicy, both named lab.
clusters:
  lab:
    # The API token of a Proxmox user that has the privileges VM.Audit, VM.Migrate, Sys.Audit, Datastore.Audit and Pool.Audit.
    # Better than here it is kept in a Secret that exists; then this is {existingSecret: NAME}.
    credentials:
      tokenId: balancer@pve!operator
      tokenSecret: 00000000-0000-0000-0000-000000000000 # the demo puts that of its cluster here
    # /etc/pve/pve-root-ca.pem of any node of the cluster.
    ca:
      certificate: "" # the demo puts that of its cluster here
    spec:
      endpoints:
        - https://pve1.example:8006 # the demo puts the address of its cluster here

policies:
  lab:
    spec:
      clusterRef: { name: lab }
      mode: Automatic
      strategy: Optimize
      interval: 10s # the shortest there is, because the demo's cluster lives twenty times faster than real ones
      tolerance: 20%
      weights: { cpu: 40, memory: 60 }
      migration:
        concurrency: { total: 2, perNode: 1 }
        containers: Restart
