# Placement rules. Change the mode once the plan looks right.
apiVersion: pve-cslb.io/v1alpha1
kind: BalancePolicy
metadata: {name: lab}
spec:
  clusterRef: {name: lab}
  strategy: Optimize
  mode: DryRun
  placement:
    failures: 1 # report and preserve N+1 capacity
    domains:
      - {name: room-a, nodes: [pve1, pve2]}
      - {name: room-b, nodes: [pve3, pve4]}
    rules:
      - name: db # never two in one room
        type: AntiAffinity
        guests: {tags: [db-replica]}
        across: Domains
      - name: apps # each service evenly over the nodes: apps/app-shop, apps/app-mail
        type: Spread
        perTag: app-*
        maxSkew: 2
      - name: cache # on one node, if possible
        type: Affinity
        guests: {names: [cache-*]}
        enforcement: Preferred
      - name: licensed # only on these nodes
        type: Pin
        guests: {vmids: [100]}
        nodes: [pve1, pve2]
