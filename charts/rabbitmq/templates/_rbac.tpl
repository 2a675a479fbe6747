{{/* Binds the Role $.role to the ServiceAccount of the same name. */}}
{{- define "rabbitmq@0.8.0.bindOwnRole" -}}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $.role }}
subjects:
  - kind: ServiceAccount
    name: {{ $.role }}
    namespace: {{ $.Release.Namespace | quote }}
{{- end }}

{{/* The Role rules that the hook program needs in every chart with servers, in $.phase. */}}
{{- define "rabbitmq@0.8.0.hookRules" -}}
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
{{- define "rabbitmq@0.8.0.leaseRules" -}}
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

{{/* The Role rules for removing the Job that has created the password during an install. */}}
{{- define "rabbitmq@0.8.0.passwordJobRules" }}
  {{- if $.midships.initsPassword }}
  # To remove the Job that has created the password, and its permissions.
  {{- range $group, $resources := dict "" "serviceaccounts" "batch" "jobs" "rbac.authorization.k8s.io" "roles, rolebindings" }}
  - apiGroups: [{{ quote $group }}]
    resources: [{{ $resources }}]
    resourceNames: ["{{ $.name }}-init-password"]
    verbs: [{{ if eq $group "batch" }}get, {{ end }}delete]
  {{- end }}
  {{- end }}
{{- end }}

{{/* The Role rules of a Job that restores the release $.target. */}}
{{- define "rabbitmq@0.8.0.restoreRules" -}}
# The record of a finished restore, which lives as long as the PVCs.
- apiGroups: [""]
  resources: [configmaps]
  resourceNames: ["{{ $.target }}-restored"]
  verbs: [get, create, patch]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [list]
{{- end }}
