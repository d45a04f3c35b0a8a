{{- /* The operator writes the data. The chart sets none, so that upgrades and GitOps tools leave it alone. */ -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "pve-cslb-operator.checkpointsName" . | quote }}
  namespace: {{ include "pve-cslb-operator.namespace" . | quote }}
  labels:
    {{- include "pve-cslb-operator.labels" (dict "context" . "component" "checkpoints") | nindent 4 }}
  {{- with include "pve-cslb-operator.annotations" (dict "context" .) }}
  {{- . | nindent 2 }}
  {{- end }}
