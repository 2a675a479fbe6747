<# Also the source of post-upgrade.yaml, which includes it with `is_after`. #>
<% set phase = "after" if is_after is defined else "before" %>
{{/* The << "pre-upgrade" if phase == "before" else "post-upgrade" >> Job, with exactly the permissions that it needs. */}}
<% from "shared/macros" import hook_job %>
<% from "shared/guards" import add_pod, claim_rules, guard_rules, no_pods, volume_rules %>
<% from "shared/hooks" import bound, common_rules, log_rule, node_loss_rule, object, removals %>
<# Every pod that a release can have. The values alone do not name the pods that a scale-in removes. #>
<% macro pods(prefix="") %>
      {{- range until << maxReplicas >> }}
      - << prefix >>{{ $name }}-server-{{ . }}
      {{- end }}
<%- endmacro %>
{{- $name := include "rabbitmq.fullName" . }}
<< no_pods() >>
<< add_pod("server") >>
<% if phase == "before" %>
<< removals() >>
<% endif %>
<% set events = "{{ $.midships.beforeEvents }}" if phase == "before" else "post-install,post-upgrade,post-rollback" %>
<# The objects of the pre-upgrade Job must be hooks too, because it runs before Helm applies the release. #>
<% set needs = events if phase == "before" else "" %>
{{- define "rabbitmq.<< phase >>Job" -}}
<< hook_job(phase, "run, --phase, " ~ phase ~ ", --desired, /etc/midships/desired.json", '{{ include "rabbitmq.fullName" . }}-' ~ phase, has_private_key=true) >>
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
<< object(phase, needs, 1) >>
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
<< object(phase, needs, 2) >>
rules:
<< common_rules(phase) >>
<< log_rule(pods()) >>
<% if phase == "after" %>
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
<< pods() >>
    verbs: [create]
<< node_loss_rule(pods("data-")) >>
<< claim_rules("persistence", pods("data-")) >>
<% endif %>
  # For the CLI commands that have no HTTP equivalent. A WebSocket exec needs get, and from Kubernetes 1.35 also create.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
<< pods() >>
    verbs: [get, create]
<% if phase == "before" %>
  # Volume expansion patches PVCs and recreates the StatefulSet. Only PVCs that were never bound are deleted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
<< pods("data-") >>
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-server"]
    verbs: [delete]
<% endif %>
  # To record the queues that lost their messages.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-agent"]
    verbs: [patch]
<< volume_rules(phase, [("persistence", "true")], pods(), pods("data-")) >>
<< guard_rules(phase, pods()) >>
<< bound(phase, needs) >>
---
apiVersion: batch/v1
kind: Job
<< object(phase, events, 5, policy="before-hook-creation,hook-succeeded", job=true) >>
{{ include "rabbitmq.<< phase >>Job" << '(merge (dict "awaitsPassword" .midships.initsPassword) .)' if phase == "after" else "." >> }}
