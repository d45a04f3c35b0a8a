{{- /*
Who may write a BalancePolicy may also approve its plan. With this it takes the verb `approve` besides. Only what turns it on is
checked, so that everybody else can still edit policies, and GitOps tools can apply them again as they are.
*/ -}}
{{- if .Values.rbac.requireApproveVerb }}
{{- $name := printf "%s.%s.approval" (include "pve-cslb-operator.namespace" .) (include "pve-cslb-operator.fullname" .) }}
{{- $labels := include "pve-cslb-operator.labels" (dict "context" . "component" "rbac") }}
{{- $annotations := include "pve-cslb-operator.annotations" (dict "context" .) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [pve-cslb.io]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [balancepolicies]
  variables:
    - name: approval
      expression: object.metadata.?annotations[?'pve-cslb.io/approve'].orValue('')
    - name: approves
      expression: >-
        variables.approval != '' && (oldObject == null
        || oldObject.metadata.?annotations[?'pve-cslb.io/approve'].orValue('') != variables.approval)
    - name: automates
      expression: >-
        object.spec.mode == 'Automatic' && (oldObject == null || oldObject.spec.mode != 'Automatic')
  validations:
    - expression: >-
        !(variables.approves || variables.automates)
        || authorizer.group('pve-cslb.io').resource('balancepolicies')
        .namespace(object.metadata.namespace).name(object.metadata.name).check('approve').allowed()
      reason: Forbidden
      messageExpression: >-
        (variables.approves ? 'Approving a plan' : 'The mode Automatic')
        + ' needs the verb `approve` on balancepolicies.pve-cslb.io in namespace ' + object.metadata.namespace
        + ': ask somebody who has it, such as an admin of the namespace.'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
  {{- with .Values.watchNamespaces }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ toJson . }}
  {{- end }}
{{- /* A NodeMaintenance migrates and reboots as soon as it is there. One that is suspended, or stays as it is, begins nothing. */}}
{{- $name := printf "%s.%s.maintenance" (include "pve-cslb-operator.namespace" .) (include "pve-cslb-operator.fullname" .) }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [pve-cslb.io]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [nodemaintenances]
  variables:
    # A failed node is emptied and rebooted again.
    - name: retry
      expression: object.metadata.?annotations[?'pve-cslb.io/retry-nodes'].orValue('')
    - name: retries
      expression: >-
        variables.retry != '' && oldObject != null
        && oldObject.metadata.?annotations[?'pve-cslb.io/retry-nodes'].orValue('') != variables.retry
    # Ending a stop starts the work again, at the latest when a sync reverts `spec.suspend`.
    - name: resumes
      expression: >-
        oldObject != null && oldObject.metadata.?annotations[?'pve-cslb.io/stopped'].hasValue()
        && !object.metadata.?annotations[?'pve-cslb.io/stopped'].hasValue()
  validations:
    - expression: >-
        !variables.retries && !variables.resumes && (object.spec.suspend || oldObject != null && oldObject.spec == object.spec)
        || authorizer.group('pve-cslb.io').resource('nodemaintenances')
        .namespace(object.metadata.namespace).name(object.metadata.name).check('approve').allowed()
      reason: Forbidden
      messageExpression: >-
        'Emptying and rebooting nodes needs the verb `approve` on nodemaintenances.pve-cslb.io in namespace '
        + object.metadata.namespace + ': ask somebody who has it, such as an admin of the namespace, or set `suspend: true`.'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name | quote }}
  labels:
    {{- $labels | nindent 4 }}
  {{- with $annotations }}
  {{- . | nindent 2 }}
  {{- end }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
  {{- with .Values.watchNamespaces }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ toJson . }}
  {{- end }}
{{- end }}
