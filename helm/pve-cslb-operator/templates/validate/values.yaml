{{- /*
Renders nothing: refuses values that contradict each other, which the schema cannot see. It is in a folder of its own because
helm renders what is deepest first, and by name from the last: so this is said before another template stumbles.
*/ -}}
{{- $v := .Values -}}
{{- range $section := list
  "global" "crds" "image" "leaderElection" "serviceAccount" "rbac" "rbac.aggregate" "health" "podDisruptionBudget"
  "networkPolicy" "networkPolicy.dns" "networkPolicy.apiServer" "networkPolicy.proxmox" "networkPolicy.metrics"
  "metrics" "metrics.service" "metrics.serviceMonitor" "metrics.podMonitor" "metrics.prometheusRule" "metrics.grafanaDashboard" -}}
{{- $value := $v -}}
{{- range splitList "." $section -}}
{{- $value = get $value . -}}
{{- end -}}
{{- if not (kindIs "map" $value) -}}
{{- fail (printf "%s is null: leave it out to have its defaults, or set its keys." $section) -}}
{{- end -}}
{{- end -}}
{{- if and (gt (int $v.replicaCount) 1) (not $v.leaderElection.enabled) -}}
{{- fail (printf "replicaCount is %d and leaderElection.enabled is false: all of them would migrate guests at once. Enable leader election, or set replicaCount to 1." (int $v.replicaCount)) -}}
{{- end -}}
{{- if and (not $v.leaderElection.enabled) $v.strategy (ne (get $v.strategy "type") "Recreate") -}}
{{- fail "leaderElection.enabled is false and strategy.type is not Recreate: during an upgrade two operators would migrate guests at once. Enable leader election, or set strategy.type to Recreate." -}}
{{- end -}}
{{- if $v.leaderElection.enabled -}}
{{- /* As the operator itself has it, which would not start. */ -}}
{{- $lease := include "pve-cslb-operator.milliseconds" $v.leaderElection.leaseDuration | float64 -}}
{{- $renew := include "pve-cslb-operator.milliseconds" $v.leaderElection.renewDeadline | float64 -}}
{{- $retry := include "pve-cslb-operator.milliseconds" $v.leaderElection.retryPeriod | float64 -}}
{{- if le $retry 0.0 -}}
{{- fail "leaderElection.retryPeriod must be more than 0s." -}}
{{- end -}}
{{- if lt $lease 1000.0 -}}
{{- fail (printf "leaderElection.leaseDuration is %s: it must be at least 1s." $v.leaderElection.leaseDuration) -}}
{{- end -}}
{{- if le $lease $renew -}}
{{- fail (printf "leaderElection.leaseDuration (%s) must be longer than leaderElection.renewDeadline (%s), or two operators could lead." $v.leaderElection.leaseDuration $v.leaderElection.renewDeadline) -}}
{{- end -}}
{{- if le $renew (mulf $retry 1.2) -}}
{{- fail (printf "leaderElection.renewDeadline (%s) must be more than 1.2 times leaderElection.retryPeriod (%s), or a leader has only one try." $v.leaderElection.renewDeadline $v.leaderElection.retryPeriod) -}}
{{- end -}}
{{- end -}}
{{- if and (not $v.serviceAccount.create) (empty $v.serviceAccount.name) -}}
{{- fail "serviceAccount.create is false and serviceAccount.name is empty: name the ServiceAccount the operator is to run as." -}}
{{- end -}}
{{- if and $v.metrics.enabled (eq (int $v.metrics.port) (int $v.health.port)) -}}
{{- fail (printf "metrics.port and health.port are both %d: give them different ports." (int $v.health.port)) -}}
{{- end -}}
{{- $service := include "pve-cslb-operator.metricsServiceName" . -}}
{{- if and $v.metrics.enabled $v.metrics.service.enabled (not (regexMatch "^[a-z]" $service)) -}}
{{- fail (printf "The Service of the metrics would be named %s, and the name of a Service begins with a letter: give the release another name, or set fullnameOverride." $service) -}}
{{- end -}}
{{- if not $v.metrics.enabled -}}
{{- range $name := list "serviceMonitor" "podMonitor" "prometheusRule" "grafanaDashboard" -}}
{{- if (index $v.metrics $name).enabled -}}
{{- fail (printf "metrics.%s.enabled is true and metrics.enabled is false: there would be nothing to see. Enable the metrics, or disable it." $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and $v.metrics.serviceMonitor.enabled (not $v.metrics.service.enabled) -}}
{{- fail "metrics.serviceMonitor.enabled is true and metrics.service.enabled is false: a ServiceMonitor finds the pods by the Service. Enable the Service." -}}
{{- end -}}
{{- if and $v.metrics.serviceMonitor.enabled $v.metrics.podMonitor.enabled -}}
{{- fail "metrics.serviceMonitor.enabled and metrics.podMonitor.enabled are both true: everything would be counted twice. Enable one of them." -}}
{{- end -}}
{{- $pdb := $v.podDisruptionBudget -}}
{{- if $pdb.enabled -}}
{{- $min := include "pve-cslb-operator.intOrPercent" $pdb.minAvailable -}}
{{- $max := include "pve-cslb-operator.intOrPercent" $pdb.maxUnavailable -}}
{{- if and (ne $min "") (ne $max "") -}}
{{- fail "podDisruptionBudget.minAvailable and podDisruptionBudget.maxUnavailable are both given: a budget has one of them." -}}
{{- end -}}
{{- $replicas := int $v.replicaCount -}}
{{- $blocks := or (eq $max "0") (eq $max "0%") -}}
{{- if hasSuffix "%" $min -}}
{{- /* Kubernetes rounds it up. */ -}}
{{- $blocks = gt (mul (trimSuffix "%" $min | atoi) $replicas) (mul 100 (sub $replicas 1)) -}}
{{- else if ne $min "" -}}
{{- $blocks = ge (atoi $min) $replicas -}}
{{- end -}}
{{- if and $blocks (gt $replicas 0) -}}
{{- fail (printf "podDisruptionBudget lets none of %d pods be evicted, so no node could be drained: lower minAvailable or raise maxUnavailable." $replicas) -}}
{{- end -}}
{{- end -}}
{{- if and $v.crds.keep (hasKey (default dict $v.crds.annotations) "helm.sh/resource-policy") -}}
{{- fail "crds.annotations has helm.sh/resource-policy: say it with crds.keep." -}}
{{- end -}}
{{- range $arg := $v.extraArgs -}}
{{- $flag := regexFind "^--[^=]+" $arg -}}
{{- $values := dict
  "--log-level" "logLevel"
  "--watch-namespaces" "watchNamespaces"
  "--leader-elect" "leaderElection.enabled"
  "--leader-election-id" "leaderElection.leaseName"
  "--leader-election-namespace" "namespaceOverride"
  "--leader-election-lease-duration" "leaderElection.leaseDuration"
  "--leader-election-renew-deadline" "leaderElection.renewDeadline"
  "--leader-election-retry-period" "leaderElection.retryPeriod"
  "--health-address" "health.port"
  "--metrics-address" "metrics.enabled and metrics.port" -}}
{{- if hasKey $values $flag -}}
{{- fail (printf "extraArgs has %s, on which other objects of the chart depend: say it with %s." $flag (get $values $flag)) -}}
{{- end -}}
{{- end -}}
{{- range $variable := $v.extraEnv -}}
{{- if has $variable.name (list "POD_NAME" "POD_NAMESPACE" "CHECKPOINT_CONFIGMAP" "WATCH_NAMESPACES" "LEADER_ELECT" "LEADER_ELECTION_ID" "LEADER_ELECTION_NAMESPACE") -}}
{{- fail (printf "extraEnv has %s, which the chart sets by itself or by another value: leave it out." $variable.name) -}}
{{- end -}}
{{- end -}}
