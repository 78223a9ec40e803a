# Argo CD's health check for all kinds of Raftsman. Merge it into your argocd-cm.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
  namespace: argocd
data:
  resource.customizations: |
    raftsman.dev/*:
      health.lua: |
        local status = obj.status or {}
        if status.observedGeneration ~= obj.metadata.generation then
          return { status = "Progressing", message = "No operator has looked at it since its last change" }
        end
        local health = { status = "Healthy" }
        for _, condition in ipairs(status.conditions or {}) do
          local holds = condition.status == "True"
          if condition.type == "Stalled" and holds then
            return { status = "Degraded", message = condition.message }
          end
          if condition.type == "Reconciling" and holds or condition.type == "Ready" and not holds then
            health = { status = "Progressing", message = condition.message }
          end
        end
        return health
