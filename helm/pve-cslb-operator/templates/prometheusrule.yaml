{{- $rule := .Values.metrics.prometheusRule }}
{{- if include "pve-cslb-operator.rendersForeign" (dict "context" $ "values" $rule "api" "monitoring.coreos.com/v1/PrometheusRule" "key" "metrics.prometheusRule") }}
{{- $namespace := include "pve-cslb-operator.namespace" . }}
{{- $alerts := include "pve-cslb-operator.alerts" . | fromYamlArray }}
{{- $known := list }}
{{- $kept := list }}
{{- range $alerts }}
{{- $known = append $known .alert }}
{{- if not (has .alert (default list $rule.disabledAlerts)) }}
{{- $_ := set . "labels" (mergeOverwrite (dict) .labels (default dict $rule.alertLabels)) }}
{{- $_ := set .annotations "runbook_url" (printf "%s#%s" $rule.runbookUrl (lower .alert)) }}
{{- $kept = append $kept . }}
{{- end }}
{{- end }}
{{- range $rule.disabledAlerts }}
{{- if not (has . $known) }}
{{- fail (printf "metrics.prometheusRule.disabledAlerts has %s: there is no such alert, but %s." . (join ", " $known)) }}
{{- end }}
{{- end }}
{{- with include "pve-cslb-operator.scrapeWarning" . }}
# WARNING: {{ . }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "pve-cslb-operator.fullname" . | quote }}
  namespace: {{ default $namespace $rule.namespace | quote }}
  labels:
    {{- include "pve-cslb-operator.labels" (dict "context" . "component" "metrics" "extra" $rule.labels) | nindent 4 }}
  {{- with include "pve-cslb-operator.annotations" (dict "context" . "extra" $rule.annotations) }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  groups:
    {{- with $kept }}
    - name: pve-cslb-operator
      rules:
        {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- with $rule.extraRules }}
    - name: pve-cslb-operator-extra
      rules:
        {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
