# Health checks. Merge these keys into your argocd-cm; do not replace it.
apiVersion: v1
kind: ConfigMap
metadata: {name: argocd-cm, namespace: argocd}
data:
  resource.customizations.health.pve-cslb.io_PveCluster: &health |
    -- Argo CD's health of a PveCluster, BalancePolicy or NodeMaintenance; the same script serves all three kinds.
    -- Written for Lua 5.1, which is what Argo CD runs.
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local ready = conditions.Ready

    if obj.metadata.deletionTimestamp ~= nil then
      return { status = "Progressing", message = "It is being deleted." }
    end
    if ready == nil then
      return { status = "Progressing", message = "The operator has not seen it yet." }
    end
    if status.observedGeneration ~= obj.metadata.generation then
      return { status = "Progressing", message = "The operator has not handled this generation yet." }
    end
    -- A maintenance that waits for a backup or for Ceph is not degraded.
    local waits = obj.kind == "NodeMaintenance" and conditions.Stalled == nil
    if ready.status == "False" and not waits then
      return { status = "Degraded", message = ready.reason .. ": " .. ready.message }
    end
    if ready.status ~= "True" or conditions.Reconciling ~= nil then
      return { status = "Progressing", message = (conditions.Reconciling or ready).message }
    end
    if obj.spec.suspend then
      return { status = "Suspended", message = ready.message }
    end
    return { status = "Healthy", message = ready.message }
  resource.customizations.health.pve-cslb.io_BalancePolicy: *health
  resource.customizations.health.pve-cslb.io_NodeMaintenance: *health
