# Health checks and actions. Merge these keys into your argocd-cm; do not replace it.
# The action `approve` needs the reviewed `status.plan.id` as `planId`. Argo CD's web UI and API can pass it, but
# `argocd app actions run` cannot, so in a terminal use `kubectl cslb approve --plan ID`.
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
    -- A Secret or PveCluster of the same commit may still arrive.
    if conditions.Reconciling ~= nil and conditions.Reconciling.reason == "Progressing" then
      return { status = "Progressing", message = conditions.Reconciling.message }
    end
    -- A maintenance that waits for a backup or for Ceph is not degraded.
    local waits = obj.kind == "NodeMaintenance" and conditions.Stalled == nil
    if ready.status == "False" and not waits then
      return { status = "Degraded", message = ready.reason .. ": " .. ready.message }
    end
    if ready.status ~= "True" or conditions.Reconciling ~= nil then
      return { status = "Progressing", message = (conditions.Reconciling or ready).message }
    end
    -- A finished return is Ready even if guests have stayed away.
    for _, node in ipairs(status.nodes or {}) do
      if node.state == "Done" and node.guestsLeft ~= nil then
        return { status = "Degraded", message = ready.message }
      end
    end
    if obj.spec.suspend or status.suspension ~= nil then
      return { status = "Suspended", message = (status.suspension or ready).message }
    end
    return { status = "Healthy", message = ready.message }
  resource.customizations.health.pve-cslb.io_BalancePolicy: *health
  resource.customizations.health.pve-cslb.io_NodeMaintenance: *health
  resource.customizations.actions.pve-cslb.io_BalancePolicy: &actions |
    discovery.lua: |
      local status = obj.status or {}
      local annotations = obj.metadata.annotations or {}
      local isInherited = (status.suspension or {}).inheritedFrom ~= nil and annotations["pve-cslb.io/resumed"] == nil
      local stoppedBy = annotations["kubectl.pve-cslb.io/stopped-by"]
      local isSuspended = stoppedBy == "suspend" or stoppedBy == "suspend,stop"
      local isStopped = annotations["pve-cslb.io/stopped"] ~= nil or isInherited or isSuspended
      local actions = { stop = { disabled = isStopped }, resume = { disabled = not isStopped } }
      if obj.kind == "BalancePolicy" then
        local isEarly = status.activity == "OutsideWindow" and obj.spec.mode == "Approve"
          and status.plan ~= nil and status.plan.migrationCount > 0
        actions.approve = {
          disabled = isStopped or not (isEarly or status.activity == "AwaitingApproval"),
          params = { { name = "planId" } },
        }
      end
      return actions
    definitions:
      - name: stop
        action.lua: |
          local os = require("os")
          obj.metadata.annotations = obj.metadata.annotations or {}
          obj.metadata.annotations["pve-cslb.io/stopped"] = os.date("!%Y-%m-%dT%XZ")
          return obj
      - name: resume
        action.lua: |
          obj.metadata.annotations = obj.metadata.annotations or {}
          local annotations = obj.metadata.annotations
          local suspension = (obj.status or {}).suspension or {}
          local stoppedBy = annotations["kubectl.pve-cslb.io/stopped-by"] or suspension.stoppedBy
          local hasStop = annotations["pve-cslb.io/stopped"] ~= nil or suspension.inheritedFrom ~= nil
          -- End only the stop if `kubectl cslb suspend` has suspended the object too.
          if hasStop and stoppedBy == "suspend,stop" then
            annotations["kubectl.pve-cslb.io/stopped-by"] = "suspend"
            return obj
          end
          annotations["pve-cslb.io/stopped"] = nil
          annotations["kubectl.pve-cslb.io/stopped-by"] = nil
          if suspension.inheritedFrom ~= nil then
            annotations["pve-cslb.io/resumed"] = "true"
          end
          return obj
      - name: approve
        action.lua: |
          local reviewed = (actionParams or {}).planId
          local plan = (obj.status or {}).plan
          -- The operator may have replaced the plan since the user has read it.
          if plan == nil or reviewed ~= plan.id then
            error("Nothing was approved. Review status.plan, and give its id as planId.", 0)
          end
          obj.metadata.annotations = obj.metadata.annotations or {}
          obj.metadata.annotations["pve-cslb.io/approve"] = reviewed
          return obj
  resource.customizations.actions.pve-cslb.io_NodeMaintenance: *actions
