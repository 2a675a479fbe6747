<# Also the source of post-upgrade.yaml, which includes it with `is_after`. #>
<% set phase = "after" if is_after is defined else "before" %>
<% from "shared/macros" import hook_job %>
<% from "shared/pod-program" import old_scripts_rule %>
<% from "shared/guards" import add_pod, claim_rules, guard_rules, no_pods, pruning_rules, volume_rules %>
<% from "shared/hooks" import bound, common_rules, log_rule, node_loss_rule, object, pinning_rules, removals %>
<% macro brokers(before, after, is_elected='(include "rocketmq.numbersBrokers" $)') %>
<% filter helper("rbac", "brokerNames", "Every broker that a release can have, as a YAML list. The values alone do not name those that a scale-in removes.", prefix=before | expression, suffix=after | expression, isElected=is_elected) %>
      {{- range $group := until << mostGroups >> }}
      {{- if $.isElected }}
      {{- range $number := until << mostReplicas + 1 >> }}
      - {{ default "" $.prefix }}{{ $name }}-broker-{{ $group }}-{{ $number }}{{ default "" $.suffix }}
      {{- end }}
      {{- else }}
      - {{ default "" $.prefix }}{{ $name }}-broker-{{ $group }}-master{{ default "" $.suffix }}
      {{- range $number := untilStep 1 << mostReplicas + 1 >> 1 }}
      - {{ default "" $.prefix }}{{ $name }}-broker-{{ $group }}-replica-{{ $number }}{{ default "" $.suffix }}
      {{- end }}
      {{- end }}
      {{- end }}
<% endfilter %>
<%- endmacro %>
<% macro counted(before, component, most) %>
<% filter helper("rbac", "podNames", "The first $.count pods of a StatefulSet, as a YAML list.", stem=(before ~ "{{ $name }}-" ~ component) | expression, count=most) %>
      {{- range $number := until $.count }}
      - {{ $.stem }}-{{ $number }}
      {{- end }}
<% endfilter %>
<%- endmacro %>
<% macro servers(prefix) %>
<< brokers(prefix, "-0") >>
<< counted(prefix, "name-server", mostNameServers) >>
<< counted(prefix, "controller", controller.most) >>
<%- endmacro %>
<% macro removed_sets() %>
      {{- if ne $.Values.nameServers.source "Own" }}
      - {{ $name }}-name-server
      {{- end }}
      - {{ $name }}-controller
<%- endmacro %>
<% macro job(phase) %>
<< hook_job(phase, "run, --phase, " ~ phase ~ ", --desired, /etc/midships/desired.json", '{{ include "' ~ chart ~ '.fullName" . }}-' ~ phase, has_private_key=true) >>
<%- endmacro %>
{{/* The << "pre-upgrade" if phase == "before" else "post-upgrade" >> Job, with exactly the permissions that it needs. */}}
{{- $name := include "rocketmq.fullName" . }}
<< no_pods() >>
{{- if eq .Values.nameServers.source "Own" }}
<< add_pod("nameServer") >>
{{- end }}
{{- if .Values.brokers.enabled }}
<< add_pod("broker", '(merge (dict "group" 0 "number" 0) .)') >>
{{- end }}
{{- if and .Values.brokers.enabled .Values.controllers.enabled }}
<< add_pod("controller", has_digest=false) >>
{{- end }}
<% if phase == "after" %>
{{- define "<< chart >>.afterJob" -}}
<< job("after") >>
{{- end }}
<% endif %>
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
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["{{ $name }}-brokers"]
    verbs: [get]
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
<< brokers("", "-0") >>
    verbs: [create]
<< log_rule(brokers("", "-0")) >>
  # To copy and compare the files of brokers, and to find deleted ones before a stop. WebSocket requests need both verbs.
  - apiGroups: [""]
    resources: [pods/exec]
    resourceNames:
<% if phase == "before" %>
<< brokers("", "-0") >>
<% else %>
      {{- range $group := until (int $.Values.brokers.groups) }}
      {{- range $number := until (add (int $.Values.brokers.replicasPerGroup) 1 | int) }}
      - {{ $name }}-broker-{{ $group }}-{{ include "rocketmq.brokerRole" (dict "root" $ "number" $number) }}-0
      {{- end }}
      {{- end }}
<% endif %>
    verbs: [get, create]
  {{- end }}
<% filter helper("rbac", "evictionRules", "The Role rules for restarting controllers and name servers.") %>
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
<< counted("", "controller", controller.most) >>
    verbs: [create]
<< log_rule(counted("", "controller", controller.most)) >>
  {{- end }}
  {{- if eq .Values.nameServers.source "Own" }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
<< counted("", "name-server", mostNameServers) >>
    verbs: [create]
<< log_rule(counted("", "name-server", mostNameServers)) >>
  {{- end }}
<% endfilter %>

<% if phase == "before" %>
  # Volume expansion patches PVCs and recreates StatefulSets. Only PVCs that were never bound are deleted.
  {{- if $.Values.brokers.enabled }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
<< brokers("data-", "-0") >>
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
<< brokers("", "") >>
    verbs: [delete]
  {{- end }}
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
<< counted("data-", "controller", controller.most) >>
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-controller"]
    verbs: [delete]
  {{- end }}
  {{- if eq .Values.nameServers.source "Own" }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames:
<< counted("data-", "name-server", mostNameServers) >>
    verbs: [patch, delete]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-name-server"]
    verbs: [delete]
  {{- end }}
<% else %>
  {{- if $.Values.brokers.enabled }}
  # Helm does not delete a StatefulSet that only a failed revision created.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
<< brokers("", "") >>
    verbs: [delete]
  {{- end }}
  {{- if and $.Values.tls.secretName ($.Values.selfHealing).enabled ($.Values.selfHealing).restarts }}
  # To restart the servers that do not reload a renewed certificate.
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["{{ $name }}-controller"]
    verbs: [patch]
  {{- end }}
  {{- if $.Values.proxy.enabled }}
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: ["{{ $name }}-proxy"]
    verbs: [patch]
  {{- end }}
  {{- end }}
<< node_loss_rule(servers("data-")) >>
<< claim_rules("nameServers", counted("data-", "name-server", mostNameServers), '(eq $.Values.nameServers.source "Own")') >>
<< claim_rules("controllers", counted("data-", "controller", controller.most), "$.Values.controllers.enabled") >>
<% endif %>
<% filter helper("rbac", "pinningRules", "The Role rules for HostPath storage.") %>
  {{- if and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "HostPath") }}
<< pinning_rules(brokers("", ""), brokers("", "-0")) >>
  {{- end }}
  {{- if and $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "HostPath") }}
<< pinning_rules("      - {{ $name }}-controller", counted("", "controller", controller.most)) >>
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "HostPath") }}
<< pinning_rules("      - {{ $name }}-name-server", counted("", "name-server", mostNameServers)) >>
  {{- end }}
<% endfilter %>

<# Brokers that never served can be replaced by those of the other mode. #>
<% set members = brokers("", "", "true") ~ "\n" ~ brokers("", "", "false") %>
  # A broker can be drained only through its Service.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    resourceNames:
<< members >>
    verbs: [patch<% if phase == "after" %>, delete<% else %>{{ if $.midships.openShift }}, delete{{ end }}<% endif %>]
<< volume_rules(phase, [("brokers", "$.Values.brokers.enabled"), ("nameServers", '(eq $.Values.nameServers.source "Own")'),
  ("controllers", "$.Values.brokers.enabled $.Values.controllers.enabled")], servers(""), servers("data-")) >>
<< guard_rules(phase, brokers("", "-0") ~ "\n" ~ counted("", "name-server", mostNameServers)) >>
<< old_scripts_rule(phase) >>
<< pruning_rules(phase, members ~ "\n" ~ removed_sets() if phase == "before" else brokers("", ""), "broker", "brokers") >>
<< bound(phase, needs) >>
---
apiVersion: batch/v1
kind: Job
<< object(phase, events, 5, policy="before-hook-creation,hook-succeeded", job=true) >>
<% if phase == "after" %>
{{ include "<< chart >>.afterJob" . }}
<% else %>
<< job(phase) >>
<% endif %>
