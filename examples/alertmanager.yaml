# An Alertmanager configuration for the chart's alerts (metrics.prometheusRule.enabled, with
# metrics.serviceMonitor.enabled).
# Merge the inner route and its receivers into your own.
route:
  receiver: default
  routes:
    - matchers: ['alertname=~"PveCslb.*"']
      receiver: proxmox-mail
      group_by: [alertname, namespace]
      routes:
        # A harmed guest, lost quorum, a stopped maintenance, or no working operator.
        - matchers: ['severity="critical"']
          receiver: proxmox-pager
receivers:
  - name: default
  - name: proxmox-mail
    email_configs:
      - to: admins@example.com
        from: alertmanager@example.com
        smarthost: mail.example.com:587
        send_resolved: true
  - name: proxmox-pager
    webhook_configs:
      - url: https://pager.example.com/alerts
