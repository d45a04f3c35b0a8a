{{- /*
The alerts, without the fields that all of them get. docs/runbook.md has a section for each, by its name. Their labels are those of the
policy or cluster, not of the pod that reports it: otherwise a new leader would restart the time in `for`. Where that time is long, the
last value holds until the next pod reports one. With `status=""`, they give the same answer for /metrics and /metrics/detailed.
*/ -}}
{{- define "pve-cslb-operator.alerts" -}}
{{- $namespace := include "pve-cslb-operator.namespace" . | quote -}}
- alert: PveCslbOperatorDown
  expr: absent(pve_cslb_build_info{namespace={{ $namespace }}})
  for: 5m
  labels:
    severity: critical
  annotations:
    summary: The operator is down, or Prometheus cannot scrape it.
    description: No metrics of the operator in {{ include "pve-cslb-operator.namespace" . }} for 5 minutes. While the operator is down, nothing is balanced. Migrations in flight continue.{{ with include "pve-cslb-operator.scrapeWarning" . }} {{ . }}{{ end }}
- alert: PveCslbNoLeader
  expr: max by (namespace, name) (leader_election_master_status{namespace={{ $namespace }},name={{ include "pve-cslb-operator.leaseName" . | quote }}}) == 0
  for: 2m
  labels:
    severity: critical
  annotations:
    summary: Operators run, but none of them leads.
    description: None of the operators in {{ include "pve-cslb-operator.namespace" . }} has held the Lease {{ include "pve-cslb-operator.leaseName" . }} for 2 minutes. Nothing is balanced.
- alert: PveCslbPanic
  expr: sum by (namespace, controller) (increase(controller_runtime_reconcile_panics_total{namespace={{ $namespace }},controller=~"balancepolicy|guestwatch|kubernetesnodes|nodemaintenance|pvecluster"}[1h])) > 0
  labels:
    severity: warning
  annotations:
    summary: The operator hit an unexpected error.
    description: The controller {{ "{{ $labels.controller }}" }} hit an unexpected error, which is a bug. The log has the stack.
- alert: PveCslbClusterUnreachable
  expr: max by (namespace, cluster) (pve_cslb_cluster_condition{status="",condition="Reachable"} == 0)
  for: 5m
  labels:
    severity: warning
  annotations:
    summary: A Proxmox VE cluster does not respond.
    description: No endpoint of the PveCluster {{ "{{ $labels.namespace }}/{{ $labels.cluster }}" }} has answered for 5 minutes.
- alert: PveCslbClusterForbidden
  expr: max by (namespace, cluster) (pve_cslb_cluster_condition{status="",condition="Authorized"} == 0)
  for: 5m
  labels:
    severity: warning
  annotations:
    summary: A Proxmox VE cluster refuses the operator's credentials.
    description: The operator cannot use the credentials of the PveCluster {{ "{{ $labels.namespace }}/{{ $labels.cluster }}" }}, or they lack privileges. Its status says which.
- alert: PveCslbTokenExpiring
  expr: max by (namespace, cluster) (pve_cslb_cluster_token_remaining_seconds) < 1209600
  for: 5m
  labels:
    severity: warning
  annotations:
    summary: A Proxmox VE token expires within two weeks.
    description: The token of the PveCluster {{ "{{ $labels.namespace }}/{{ $labels.cluster }}" }} must be replaced. Once it has expired, nothing is balanced.
- alert: PveCslbClusterNotQuorate
  expr: max by (namespace, cluster) (pve_cslb_cluster_condition{status="",condition="Quorate"} == 0)
  for: 5m
  labels:
    severity: critical
  annotations:
    summary: A Proxmox VE cluster has lost its quorum.
    description: The PveCluster {{ "{{ $labels.namespace }}/{{ $labels.cluster }}" }} has had no quorum for 5 minutes. Nobody can change anything in it.
- alert: PveCslbGuestHarmed
  expr: max by (namespace, cluster) (pve_cslb_cluster_harmed_guests) > 0
  labels:
    severity: critical
  annotations:
    summary: A guest is down after a migration or a reboot.
    description: The PveCluster {{ "{{ $labels.namespace }}/{{ $labels.cluster }}" }} lists {{ "{{ $value }}" }} harmed guests, so no migration or reboot starts. The command kubectl cslb status names them, and says what to do.
- alert: PveCslbGuestStaysDown
  expr: max by (namespace, cluster) (pve_cslb_cluster_possibly_harmed_guests) > 0
  for: 15m
  labels:
    severity: warning
  annotations:
    summary: A guest stopped or froze soon after its migration, and is still down.
    description: The PveCluster {{ "{{ $labels.namespace }}/{{ $labels.cluster }}" }} lists {{ "{{ $value }}" }} guests that may have been harmed, or may have stopped themselves. Balancing goes on. The command kubectl cslb status names them, and says what to do.
- alert: PveCslbNodeFailsStarts
  expr: max by (namespace, cluster, node) (pve_cslb_cluster_node_failed_start) > 0
  for: 5m
  labels:
    severity: warning
  annotations:
    summary: A node has failed to start a guest.
    description: The node {{ "{{ $labels.node }}" }} of the PveCluster {{ "{{ $labels.namespace }}/{{ $labels.cluster }}" }} has failed to start a guest, so it receives none for now. The command kubectl cslb status names the guest, and says what to do.
- alert: PveCslbPolicyStalled
  expr: max by (namespace, policy) (pve_cslb_policy_condition{status="",condition="Stalled"}) == 1
  for: 10m
  labels:
    severity: warning
  annotations:
    summary: A policy needs a person.
    description: The BalancePolicy {{ "{{ $labels.namespace }}/{{ $labels.policy }}" }} needs a person. Its condition Stalled says what to do.
- alert: PveCslbMaintenanceStopped
  expr: max by (namespace, maintenance) (pve_cslb_maintenance_condition{condition="Stalled"}) == 1
  for: 1m
  labels:
    severity: critical
  annotations:
    summary: A reboot, a drain or the return of its guests has stopped.
    description: The NodeMaintenance {{ "{{ $labels.namespace }}/{{ $labels.maintenance }}" }} cannot go on, and a node may be down. Its condition Stalled says which and what to do. If it was deleted, the operator's checkpoints ConfigMap does.
- alert: PveCslbGuestsDisplaced
  expr: >-
    max by (namespace, maintenance) (pve_cslb_maintenance_condition{condition="GuestsDisplaced"}) == 1
    or max by (namespace, policy) (pve_cslb_policy_condition{status="",condition="GuestsDisplaced"}) == 1
  for: 1m
  labels:
    severity: warning
  annotations:
    summary: Guests are away from the node that they depend on.
    description: A maintenance has moved guests that may now lack backups, a network or a file, or that share a host with another control-plane VM. The condition GuestsDisplaced of {{ "{{ $labels.namespace }}/{{ $labels.maintenance }}{{ $labels.policy }}" }} names them and their home nodes.
- alert: PveCslbPolicyNotReady
  expr: >-
    max by (namespace, policy) (last_over_time(pve_cslb_policy_condition{status="",condition="Ready"}[15m]) == 0)
    unless on (namespace, policy) pve_cslb_policy_condition{status="",condition="Stalled"} == 1
  for: 1h
  labels:
    severity: warning
  annotations:
    summary: A policy cannot do its job.
    description: The BalancePolicy {{ "{{ $labels.namespace }}/{{ $labels.policy }}" }} has not been ready for an hour. Its condition Ready says why.
- alert: PveCslbPolicyNotEvaluated
  expr: >-
    max by (namespace, policy) (pve_cslb_evaluation_age_seconds) > {{ .Values.metrics.prometheusRule.evaluationAgeSeconds }}
    unless on (namespace, policy) pve_cslb_migrations_in_flight > 0
  for: 5m
  labels:
    severity: warning
  annotations:
    summary: The operator does not evaluate a policy.
    description: The BalancePolicy {{ "{{ $labels.namespace }}/{{ $labels.policy }}" }} was last evaluated {{ "{{ $value | humanizeDuration }}" }} ago.
- alert: PveCslbDataIncomplete
  expr: max by (namespace, policy) (last_over_time(pve_cslb_policy_condition{status="",condition="DataComplete"}[15m]) == 0)
  for: 1h
  labels:
    severity: warning
  annotations:
    summary: The operator cannot read all of a cluster.
    description: For an hour, the operator could not read some nodes or guests for the BalancePolicy {{ "{{ $labels.namespace }}/{{ $labels.policy }}" }}. Its plans leave them out.
- alert: PveCslbUnbalanced
  expr: max by (namespace, policy) (last_over_time(pve_cslb_policy_condition{status="",condition="Balanced"}[15m]) == 0)
  for: 24h
  labels:
    severity: info
  annotations:
    summary: A cluster stays out of balance.
    description: The cluster of the BalancePolicy {{ "{{ $labels.namespace }}/{{ $labels.policy }}" }} has been out of balance for a day. This can be expected; the runbook says when.
- alert: PveCslbNoRoomForFailures
  expr: max by (namespace, policy) (last_over_time(pve_cslb_policy_condition{status="",condition="SurvivesNodeLoss"}[15m]) == 0)
  for: 1h
  labels:
    severity: warning
  annotations:
    summary: A cluster has no capacity for the guests of a lost node.
    description: For an hour, guests of the BalancePolicy {{ "{{ $labels.namespace }}/{{ $labels.policy }}" }} have had no place if a node fails. Its condition SurvivesNodeLoss names the node and the largest guests.
- alert: PveCslbMigrationsFailing
  expr: sum by (namespace, policy) (increase(pve_cslb_migrations_total{outcome="Failed"}[1h])) >= 3
  labels:
    severity: warning
  annotations:
    summary: Migrations fail.
    description: 3 or more migrations of the BalancePolicy {{ "{{ $labels.namespace }}/{{ $labels.policy }}" }} have failed within an hour. Its history has their messages.
{{- /* The last value counts only while no pod reports the policy, so that the alert outlasts a restart, but not a success. */}}
- alert: PveCslbTargetFailing
  expr: >-
    max by (namespace, policy, node) (pve_cslb_target_failures
    or (last_over_time(pve_cslb_target_failures[15m]) unless on (namespace, policy) pve_cslb_policy_condition{status=""})) >= 2
  for: 5m
  labels:
    severity: warning
  annotations:
    summary: Migrations to a node keep failing.
    description: The last {{ "{{ $value }}" }} migrations of the BalancePolicy {{ "{{ $labels.namespace }}/{{ $labels.policy }}" }} to {{ "{{ $labels.node }}" }} have failed. Its status.history has their errors. After a repair, a new value of its annotation pve-cslb.io/retry-nodes ends this alert.
- alert: PveCslbMigrationOverdue
  expr: sum by (namespace, policy) (pve_cslb_migrations_in_flight{state="Overdue"}) > 0
  for: 5m
  labels:
    severity: warning
  annotations:
    summary: A migration takes too long.
    description: The BalancePolicy {{ "{{ $labels.namespace }}/{{ $labels.policy }}" }} has {{ "{{ $value }}" }} migrations that take longer than their timeout. The operator never aborts a migration.
{{- end -}}
