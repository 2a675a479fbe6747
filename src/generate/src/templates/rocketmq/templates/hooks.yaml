<% from "shared/macros" import hook_job %>
<% from "shared/hooks" import bound, common_rules, object, on_demand, pinning_rules, relabeling_rules, removals %>
<# Every broker that a release may have, not only those of its values, which no longer name what leaves; with text around. #>
<% macro brokers(before, after) %>
      {{- range $group := until << mostGroups >> }}
      {{- if $.Values.controllers.enabled }}
      {{- range $number := until << mostReplicas + 1 >> }}
      - << before >>{{ $name }}-broker-{{ $group }}-{{ $number }}<< after >>
      {{- end }}
      {{- else }}
      - << before >>{{ $name }}-broker-{{ $group }}-master<< after >>
      {{- range $number := untilStep 1 << mostReplicas + 1 >> 1 }}
      - << before >>{{ $name }}-broker-{{ $group }}-replica-{{ $number }}<< after >>
      {{- end }}
      {{- end }}
      {{- end }}
<%- endmacro %>
<# The same of servers of a StatefulSet, which are counted from 0. #>
<% macro counted(before, component, most) %>
      {{- range $number := until << most >> }}
      - << before >>{{ $name }}-<< component >>-{{ $number }}
      {{- end }}
<%- endmacro %>
<% macro job(phase) %>
<< hook_job(phase, "run, --phase, " ~ phase ~ ", --desired, /etc/midships/desired.json", '{{ include "' ~ chart ~ '.fullName" . }}-' ~ phase, has_private_key=true) >>
<%- endmacro %>
{{/* The hook Jobs that run operations before and after an upgrade, with exactly the rights that they need. */}}
{{- $name := include "rocketmq.fullName" . }}
{{- $templates := dict }}
{{- if eq .Values.nameServers.source "Own" }}
{{- $_ := set $templates "nameServer" (include "rocketmq.nameServerTemplate" . | sha256sum) }}
{{- end }}
{{- if .Values.brokers.enabled }}
{{- $_ := set $templates "broker" (include "rocketmq.brokerTemplateDigest" .) }}
{{- end }}
{{- $isUnchanged := include "rocketmq.isUnchanged" (merge (dict "digests" $templates) .) }}
{{- $checksInstall := or .Values.accessControl.secretName (and .Values.brokers.enabled (or .Values.topics .Values.consumerGroups (ne .Values.nameServers.source "Own"))) }}
{{- define "<< chart >>.afterJob" -}}
<< job("after") >>
{{- end }}
<< removals() >>
<# Before an install only the user's Secret and topic, group and broker names are checked. A pull Secret from a parent chart does not exist yet. #>
<% set before = '{{ if and $checksInstall (or $.Chart.IsRoot (not $.Values.imagePullSecrets)) }}pre-install,{{ end }}{{ if not $isUnchanged }}pre-upgrade,{{ end }}pre-rollback' %>
<% for phase, events in [("before", before), ("after", "post-install,post-upgrade,post-rollback")] %>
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
  {{- end }}
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
<< counted("", "controller", controller.most) >>
    verbs: [create]
  {{- end }}
  {{- if eq .Values.nameServers.source "Own" }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
<< counted("", "name-server", mostNameServers) >>
    verbs: [create]
  {{- end }}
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
  {{- if or $.Values.tls.secretName (eq (toString $.Values.outside.advertise) "LoadBalancer") }}
<< relabeling_rules(brokers("", "-0")) >>
  {{- end }}
  {{- end }}
<% endif %>
  {{- if and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "HostPath") }}
<< pinning_rules(brokers("", ""), brokers("", "-0")) >>
  {{- end }}
  {{- if and $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "HostPath") }}
<< pinning_rules("      - {{ $name }}-controller", counted("", "controller", controller.most)) >>
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "HostPath") }}
<< pinning_rules("      - {{ $name }}-name-server", counted("", "name-server", mostNameServers)) >>
  {{- end }}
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
<% endfor %>
<< on_demand("after", "Reconciles the release with its values; scheduled runs only repair it", heals=true) >>
