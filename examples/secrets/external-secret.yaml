# Credentials from any store of External Secrets.
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: lab-pve, namespace: pve-cslb-system}
spec:
  refreshInterval: 1h
  secretStoreRef: {kind: ClusterSecretStore, name: vault}
  target:
    name: lab-pve
    template:
      type: pve-cslb.io/credentials
      data:
        tokenId: cslb@pve!operator
        tokenSecret: "{{ .secret }}"
        endpoints: |                 # the token is sent nowhere else
          https://pve1.example:8006
          https://pve2.example:8006
        ca.crt: |                    # /etc/pve/pve-root-ca.pem of any node
          -----BEGIN CERTIFICATE-----
          …
          -----END CERTIFICATE-----
  data:
    - secretKey: secret
      remoteRef: {key: proxmox/balancer, property: tokenSecret}
