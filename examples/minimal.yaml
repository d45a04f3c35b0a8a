# Connects a cluster and shows plans. Nothing migrates until you change the mode.
apiVersion: v1
kind: Secret
metadata: {name: lab-pve}
type: pve-cslb.io/credentials
stringData:
  tokenId: cslb@pve!operator
  tokenSecret: 6e4b7a52-0000-4c1d-9f3e-0123456789ab
  # The token is sent only to these endpoints, and only if this CA signed their certificates.
  endpoints: |
    https://pve1.example:8006
    https://pve2.example:8006
  ca.crt: |
    Replace this line with /etc/pve/pve-root-ca.pem of any node.
---
apiVersion: pve-cslb.io/v1alpha1
kind: PveCluster
metadata: {name: lab}
spec:
  endpoints: [https://pve1.example:8006, https://pve2.example:8006]
  credentialsSecretRef: {name: lab-pve}
---
apiVersion: pve-cslb.io/v1alpha1
kind: BalancePolicy
metadata: {name: lab}
spec:
  clusterRef: {name: lab}
  mode: DryRun
