{{- /* What the controllers do in a namespace they watch, and nothing else. Secrets are read by name: never listed, never watched. */ -}}
{{- define "pve-cslb-operator.rules" -}}
- apiGroups: [pve-cslb.io]
  resources: [balancepolicies, nodemaintenances, pveclusters]
  verbs: [get, list, watch]
- apiGroups: [pve-cslb.io]
  resources: [balancepolicies/status, nodemaintenances/status, pveclusters/status]
  verbs: [patch]
# For the finalizer of a NodeMaintenance while a node reboots, and for the drafts that a killed kubectl cslb leaves behind.
- apiGroups: [pve-cslb.io]
  resources: [nodemaintenances]
  verbs: [delete, patch]
# Why each guest stays. The operator reads only their metadata.
- apiGroups: [pve-cslb.io]
  resources: [guestreports]
  verbs: [create, delete, list, update]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch]
- apiGroups: ['']
  resources: [secrets]
  {{- with .Values.rbac.secretNames }}
  resourceNames: {{ toJson . }}
  {{- end }}
  verbs: [get]
- apiGroups: ['']
  resources: [configmaps]
  {{- with .Values.rbac.configMapNames }}
  resourceNames: {{ toJson . }}
  {{- end }}
  verbs: [get]
{{- end -}}
{{- define "pve-cslb-operator.subjects" -}}
- kind: ServiceAccount
  name: {{ include "pve-cslb-operator.serviceAccountName" . | quote }}
  namespace: {{ include "pve-cslb-operator.namespace" . | quote }}
{{- end -}}
{{- if .Values.rbac.create }}
{{- $labels := include "pve-cslb-operator.labels" (dict "context" . "component" "rbac") }}
{{- $annotations := include "pve-cslb-operator.annotations" (dict "context" .) }}
{{- range .Values.watchNamespaces }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "pve-cslb-operator.clusterWideName" $ | quote }}
  namespace: {{ . | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  {{- include "pve-cslb-operator.rules" $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "pve-cslb-operator.clusterWideName" $ | quote }}
  namespace: {{ . | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "pve-cslb-operator.clusterWideName" $ | quote }}
subjects:
  {{- include "pve-cslb-operator.subjects" $ | nindent 2 }}
{{- else }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "pve-cslb-operator.clusterWideName" . | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  {{- include "pve-cslb-operator.rules" . | nindent 2 }}
  # A NodeMaintenance never shuts down a guest that is a node of this cluster.
  - apiGroups: ['']
    resources: [nodes]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "pve-cslb-operator.clusterWideName" . | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ include "pve-cslb-operator.clusterWideName" . | quote }}
subjects:
  {{- include "pve-cslb-operator.subjects" . | nindent 2 }}
{{- end }}
{{- $cleanup := printf "%s:cleanup" (include "pve-cslb-operator.fullname" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $cleanup | quote }}
  namespace: {{ include "pve-cslb-operator.namespace" . | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  # The checkpoints record what a deleted NodeMaintenance has left to clean up.
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [{{ include "pve-cslb-operator.checkpointsName" . | quote }}]
    verbs: [get, patch]
  # The operator hands a reboot over to its successor if its own namespace is being deleted.
  - apiGroups: ['']
    resources: [namespaces]
    resourceNames: [{{ include "pve-cslb-operator.namespace" . | quote }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $cleanup | quote }}
  namespace: {{ include "pve-cslb-operator.namespace" . | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $cleanup | quote }}
subjects:
  {{- include "pve-cslb-operator.subjects" . | nindent 2 }}
{{- if .Values.leaderElection.enabled }}
{{- $name := printf "%s:leader-election" (include "pve-cslb-operator.fullname" .) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name | quote }}
  namespace: {{ include "pve-cslb-operator.namespace" . | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
rules:
  # A right to create cannot be limited to a name.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "pve-cslb-operator.leaseName" . | quote }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name | quote }}
  namespace: {{ include "pve-cslb-operator.namespace" . | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name | quote }}
subjects:
  {{- include "pve-cslb-operator.subjects" . | nindent 2 }}
{{- end }}
{{- end }}
