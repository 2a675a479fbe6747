<# Also the source of post-upgrade.yaml, which includes it with `is_after`. #>
<% set phase = "after" if is_after is defined else "before" %>
<% from "shared/macros" import hook_job %>
<% from "shared/pod-program" import old_scripts_rule %>
<% from "shared/guards" import add_pod, claim_rules, guard_rules, no_pods, pruning_rules, volume_rules %>
<% from "shared/hooks" import bound, common_rules, log_rule, node_loss_rule, object, pinning_rules, removals %>
<% macro pods(prefix, shards=none) %>
<% if isCluster or isSentinel %>
<% filter helper("rbac", "podNames", "Every pod that a release can have, as a YAML list. The values alone do not name those that a scale-in removes.",
  stem=(prefix ~ "{{ $name }}") | expression, shardCount=isCluster and (shards or mostShards)) %>
<% if isCluster %>
      {{- range $shard := until $.shardCount }}
      {{- range $server := until << mostReplicas + 1 >> }}
      - {{ $.stem }}-shard-{{ $shard }}-{{ $server }}
      {{- end }}
      {{- end }}
<% else %>
      {{- range $server := until << mostReplicas + 1 >> }}
      - {{ $.stem }}-server-{{ $server }}
      {{- end }}
      {{- range $sentinel := until << mostSentinels >> }}
      - {{ $.stem }}-sentinel-{{ $sentinel }}
      {{- end }}
<% endif %>
<% endfilter %>
<%- else %>
      - << prefix >>{{ $name }}-server-0
<%- endif %>
<%- endmacro %>
<# Every StatefulSet that a release can have. #>
<% macro sets(shards=none) %>
<% if isCluster %>
      {{- range $shard := until << shards or mostShards >> }}
      - {{ $name }}-shard-{{ $shard }}
      {{- end }}
<%- elif isSentinel %>
      - {{ $name }}-server
      - {{ $name }}-sentinel
<%- else %>
      - {{ $name }}-server
<%- endif %>
<%- endmacro %>
<% macro job(phase) %>
<< hook_job(phase, "run, --phase, " ~ phase ~ ", --desired, /etc/midships/desired.json", '{{ include "' ~ chart ~ '.fullName" . }}-' ~ phase) >>
<%- endmacro %>
{{/* The << "pre-upgrade" if phase == "before" else "post-upgrade" >> Job, with exactly the permissions that it needs. */}}
{{- $name := include "<< chart >>.fullName" . }}
<< no_pods() >>
<< add_pod("server", '(merge (dict "shard" 0) .)' if isCluster else ".") >>
<% if isSentinel %>
<< add_pod("sentinel") >>
<% endif %>
{{- define "<< chart >>.<< phase >>Job" -}}
<< job(phase) >>
{{- end }}
<% if phase == "before" %>
<< removals() >>
<% endif %>
<% set events = "{{ $.midships.beforeEvents }}" if phase == "before" else "post-install,post-upgrade,post-rollback" %>
<# Only the Job is a hook in both phases. #>
<% set needs = events if phase == "before" else "" %>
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
<% if isCluster %>
  {{- if include "<< chart >>.siteRole" $ }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-standby"]
    verbs: [get, patch]
  # A role change waits until the recorder has stored the last writes, or has announced the promotion.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-recorder"]
    verbs: [get]
  {{- end }}
<% else %>
  {{- if eq (include "<< chart >>.siteRole" $) "Standby" }}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-standby"]
    verbs: [get]
  {{- end }}
<% endif %>
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
<< pods("") >>
    verbs: [create]
<< log_rule(pods("")) >>
<% if phase == "before" %>
  {{- if $.Values.restore.enabled }}
  # To record that a running release does not keep clients out.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-configuration"]
    verbs: [get, patch]
  {{- end }}
  # Volume expansion patches PVCs and recreates StatefulSets. Only PVCs that were never bound are deleted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
<< pods("data-", "(int $.Values.shards.count)") >>
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
<< sets("(int $.Values.shards.count)") >>
    verbs: [delete]
<% elif isCluster %>
  # Helm does not delete a StatefulSet that only a failed revision created.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
<< sets() >>
    verbs: [delete]
<% endif %>
  {{- if eq "HostPath" $.Values.persistence.storage.mode<% if isSentinel %> $.Values.sentinels.storage.mode<% endif %> }}
<< pinning_rules(sets(), pods("")) >>
  {{- end }}
<% if phase == "after" %>
<< node_loss_rule(pods("data-", "(int $.Values.shards.count)")) >>
<% endif %>
<% if phase == "after" and (isCluster or isSentinel) %>
<< claim_rules("persistence", pods("data-", "(int $.Values.shards.count)")) >>
<% if isSentinel %>
<< claim_rules("sentinels", pods("data-")) >>
<% endif %>
<% endif %>
<< volume_rules(phase, [("persistence", "true")] + ([("sentinels", "true")] if isSentinel else []), pods("", "(int $.Values.shards.count)"), pods("data-", "(int $.Values.shards.count)")) >>
<< guard_rules(phase, pods("", "(int $.Values.shards.count)")) >>
<< old_scripts_rule(phase) >>
<% if isCluster %>
<< pruning_rules(phase, sets(), "servers", "configuration") >>
<# The pre-upgrade Job also lifts the protection when the value is turned off. #>
  {{- if << "$.Values.shards.announceHostnames" if phase == "after" else "true" >> }}
  # Clients reach an undrained shard only through the Services whose names its servers announce.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    resourceNames:
      {{- range $shard := until << mostShards >> }}
      {{- range $server := until << mostReplicas + 1 >> }}
      - {{ $name }}-shard-{{ $shard }}-{{ $server }}-outside
      {{- end }}
      {{- end }}
    verbs: [patch<% if phase == "after" %>, delete<% else %>{{ if $.midships.openShift }}, delete{{ end }}<% endif %>]
  {{- end }}
<% endif %>
<< bound(phase, needs) >>
---
apiVersion: batch/v1
kind: Job
<< object(phase, events, 5, policy="before-hook-creation,hook-succeeded", job=true) >>
<% if phase == "after" %>
{{ include "<< chart >>.afterJob" (merge (dict "awaitsPassword" .midships.initsPassword) .) }}
<% else %>
{{- if $.midships.mergesPreflight }}
{{ include "<< chart >>.beforeJobWithPreflight" . }}
{{- else }}
{{ include "<< chart >>.beforeJob" . }}
{{- end }}
<% endif %>
