# Credentials for Sealed Secrets. kubeseal copies the type into the template.
apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: lab-pve, namespace: pve-cslb-system}
spec:
  encryptedData:
    tokenId: AgBy3i4OJSWK+PiTySYZZA9rO43cGDEq…
    tokenSecret: AgCtr8OJSWK+PiTySYZZA9rO43cGDEq…
  template:
    metadata: {name: lab-pve, namespace: pve-cslb-system}
    type: pve-cslb.io/credentials
    data:
      endpoints: |                   # the token is sent nowhere else
        https://pve1.example:8006
        https://pve2.example:8006
      ca.crt: |                      # /etc/pve/pve-root-ca.pem of any node
        -----BEGIN CERTIFICATE-----
        …
        -----END CERTIFICATE-----
