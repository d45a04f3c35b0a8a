{{- /* Rights of people, added to Kubernetes' own roles view, edit and admin. */ -}}
{{- $aggregate := .Values.rbac.aggregate }}
{{- $annotations := include "pve-cslb-operator.annotations" (dict "context" .) }}
{{- if and .Values.rbac.create $aggregate.view }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s:viewer" (include "pve-cslb-operator.clusterWideName" .) | quote }}
  labels:
    {{- include "pve-cslb-operator.labels" (dict "context" . "component" "rbac") | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: 'true'
    rbac.authorization.k8s.io/aggregate-to-edit: {{ $aggregate.edit | quote }}
    rbac.authorization.k8s.io/aggregate-to-admin: {{ $aggregate.admin | quote }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  - apiGroups: [pve-cslb.io]
    resources: [balancepolicies, guestreports, nodemaintenances, pveclusters]
    verbs: [get, list, watch]
{{- end }}
{{- if and .Values.rbac.create (or $aggregate.edit $aggregate.admin) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s:editor" (include "pve-cslb-operator.clusterWideName" .) | quote }}
  labels:
    {{- include "pve-cslb-operator.labels" (dict "context" . "component" "rbac") | nindent 4 }}
    {{- if $aggregate.edit }}
    rbac.authorization.k8s.io/aggregate-to-edit: 'true'
    {{- end }}
    {{- if $aggregate.admin }}
    rbac.authorization.k8s.io/aggregate-to-admin: 'true'
    {{- end }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  - apiGroups: [pve-cslb.io]
    resources: [balancepolicies, nodemaintenances, pveclusters]
    verbs: [create, delete, deletecollection, get, list, patch, update, watch]
  # Only the operator writes them.
  - apiGroups: [pve-cslb.io]
    resources: [guestreports]
    verbs: [get, list, watch]
{{- end }}
{{- if and .Values.rbac.create .Values.rbac.requireApproveVerb }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ printf "%s:approver" (include "pve-cslb-operator.clusterWideName" .) | quote }}
  labels:
    {{- include "pve-cslb-operator.labels" (dict "context" . "component" "rbac") | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-admin: {{ $aggregate.admin | quote }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  - apiGroups: [pve-cslb.io]
    resources: [balancepolicies, nodemaintenances, pveclusters]
    verbs: [approve]
{{- end }}
