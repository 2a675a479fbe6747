{{/* Binds the Role $.role to the ServiceAccount of the same name. */}}
{{- define "rocketmq@0.8.0.bindOwnRole" -}}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $.role }}
subjects:
  - kind: ServiceAccount
    name: {{ $.role }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}

{{/* Every broker that a release can have, as a YAML list. The values alone do not name those that a scale-in removes. */}}
{{- define "rocketmq@0.8.0.brokerNames" }}
      {{- range $group := until 32 }}
      {{- if $.isElected }}
      {{- range $number := until 5 }}
      - {{ default "" $.prefix }}{{ $.name }}-broker-{{ $group }}-{{ $number }}{{ default "" $.suffix }}
      {{- end }}
      {{- else }}
      - {{ default "" $.prefix }}{{ $.name }}-broker-{{ $group }}-master{{ default "" $.suffix }}
      {{- range $number := untilStep 1 5 1 }}
      - {{ default "" $.prefix }}{{ $.name }}-broker-{{ $group }}-replica-{{ $number }}{{ default "" $.suffix }}
      {{- end }}
      {{- end }}
      {{- end }}
{{- end }}

{{/* The Role rules for restarting controllers and name servers. */}}
{{- define "rocketmq@0.8.0.evictionRules" }}
  {{- if $.Values.controllers.enabled }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 7 "stem" (print $.name "-controller")) $) }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 7 "stem" (print $.name "-controller")) $) }}
    verbs: [get]
  {{- end }}
  {{- if eq .Values.nameServers.source "Own" }}
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 9 "stem" (print $.name "-name-server")) $) }}
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 9 "stem" (print $.name "-name-server")) $) }}
    verbs: [get]
  {{- end }}
{{- end }}

{{/* The Role rules that the hook program needs in every chart with servers, in $.phase. */}}
{{- define "rocketmq@0.8.0.hookRules" -}}
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.name }}-journal", "{{ $.name }}-operations", "{{ $.name }}-logs"]
  verbs: [get, update]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.name }}-after"]
  verbs: [get]
{{- if and (eq $.phase "before") (not $.midships.isLive) $.Values.backup.enabled $.Values.backup.beforeUpgrade (eq $.Values.backup.destination.type "PVC") }}
# The pre-upgrade backup mounts its PVC in a second Job.
- apiGroups: [batch]
  resources: [jobs]
  resourceNames: ["{{ $.name }}-pre-backup", "{{ $.name }}-pvc-backup"]
  verbs: [get]
- apiGroups: [batch]
  resources: [jobs]
  resourceNames: ["{{ $.name }}-pvc-backup"]
  verbs: [create, patch]
- apiGroups: [""]
  resources: [pods/log]
  verbs: [get]
{{- end }}
{{- if $.Values.connectionSecret.enabled }}
- apiGroups: [""]
  resources: [secrets]
  resourceNames: ["{{ $.name }}-connection"]
  verbs: [get, create, patch{{ if $.midships.openShift }}, delete{{ end }}]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.name }}-connection"]
  verbs: [get]
{{- if $.midships.isLive }}
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.name }}-connection-owner"]
  verbs: [{{ if eq $.phase "before" }}create, {{ end }}patch{{ if $.midships.openShift }}, delete{{ end }}]
{{- end }}
{{- end }}
# To yield to the Job of a newer revision.
- apiGroups: [batch]
  resources: [jobs]
  resourceNames: ["{{ $.name }}-before"{{ if eq $.phase "after" }}, "{{ $.name }}-after"{{ end }}]
  verbs: [get]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [list]
- apiGroups: [""]
  resources: [pods, persistentvolumeclaims]
  verbs: [list]
{{- if ($.Values.zones).enabled }}
# EndpointSlices name the zone of each pod.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list]
{{- end }}
# Quota, provisioning and mount errors appear only in Events.
- apiGroups: [""]
  resources: [events]
  verbs: [create, list]
{{- end }}

{{/* The Role rules of a Job that holds the lease of the release $.target. */}}
{{- define "rocketmq@0.8.0.leaseRules" -}}
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.target }}-journal", "{{ $.target }}-operations"{{ with $.ownJournal }}, "{{ . }}"{{ end }}]
  verbs: [get, update]
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.target }}-after"]
  verbs: [get]
# To yield to Helm's hook Jobs.
- apiGroups: [batch]
  resources: [jobs]
  resourceNames: ["{{ $.target }}-before"{{ if not $.restores }}, "{{ $.target }}-after"{{ end }}]
  verbs: [get]
- apiGroups: [""]
  resources: [events]
  verbs: [create]
{{- end }}

{{/* The Role rules for HostPath storage. */}}
{{- define "rocketmq@0.8.0.pinningRules" }}
  {{- if and $.Values.brokers.enabled (eq $.Values.brokers.storage.mode "HostPath") }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "name" $.name) $) }}
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "rocketmq@0.8.0.brokerNames" (merge (dict "isElected" (include "rocketmq@0.8.0.numbersBrokers" $) "suffix" "-0" "name" $.name) $) }}
    verbs: [patch]
  {{- end }}
  {{- if and $.Values.controllers.enabled (eq $.Values.controllers.storage.mode "HostPath") }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      - {{ $.name }}-controller
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 7 "stem" (print $.name "-controller")) $) }}
    verbs: [patch]
  {{- end }}
  {{- if and (eq $.Values.nameServers.source "Own") (eq $.Values.nameServers.storage.mode "HostPath") }}
  # To pin pods to the nodes that hold their HostPath data.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames:
      - {{ $.name }}-name-server
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods]
    resourceNames:
      {{- include "rocketmq@0.8.0.podNames" (merge (dict "count" 9 "stem" (print $.name "-name-server")) $) }}
    verbs: [patch]
  {{- end }}
{{- end }}

{{/* The first $.count pods of a StatefulSet, as a YAML list. */}}
{{- define "rocketmq@0.8.0.podNames" }}
      {{- range $number := until $.count }}
      - {{ $.stem }}-{{ $number }}
      {{- end }}
{{- end }}

{{/* The Role rules of a Job that restores the release $.target. */}}
{{- define "rocketmq@0.8.0.restoreRules" -}}
# The record of a finished restore, which lives as long as the PVCs.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.target }}-restored"]
  verbs: [get, create, patch]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [list]
{{- end }}
